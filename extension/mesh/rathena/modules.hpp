// The list of modules. Within a phase or a checkpoint they run in this order.
#pragma once

#include "context.hpp"

// Scripts and the world

// Monsters and ground items

// Players and shops

namespace mesh {

inline std::vector<std::unique_ptr<Module>> make_modules() {
  std::vector<std::unique_ptr<Module>> modules;
  // Scripts and the world

  // Monsters and ground items

  // Players and shops

  return modules;
}

}  // namespace mesh
