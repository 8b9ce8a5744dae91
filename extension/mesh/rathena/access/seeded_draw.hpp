// Runs a script command with chosen random numbers, and leaves those of the game as they were.
#pragma once

#include <random>

#include "wrap.hpp"

/// Older versions export this from random.cpp without a declaration.
extern std::mt19937 generator;

namespace mesh {

class SeededDraws {
 public:
  explicit SeededDraws(std::uint64_t seed) : seeded_(generator, std::mt19937(static_cast<uint32>(seed))) {}

 private:
  const ScopedValue<std::mt19937> seeded_;
};

inline int32 draw_with_seed(std::uint64_t seed, ScriptCommand command, script_state* st) {
  const SeededDraws draws(seed);
  return command(st);
}

}  // namespace mesh
