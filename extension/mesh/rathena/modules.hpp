// The list of modules. Within a phase or a checkpoint they run in this order.
#pragma once

#include "context.hpp"

// Scripts and the world

// Monsters and ground items
#include "monsters.hpp"
#include "wars.hpp"

// Players and shops

namespace mesh {

inline std::vector<std::unique_ptr<Module>> make_modules() {
  std::vector<std::unique_ptr<Module>> modules;
  // Scripts and the world

  // Monsters and ground items
  modules.push_back(std::make_unique<Monsters>());
  modules.push_back(std::make_unique<Wars>());

  // Players and shops

  return modules;
}

}  // namespace mesh
