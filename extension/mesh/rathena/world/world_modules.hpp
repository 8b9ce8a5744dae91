// The modules that give all shards one world.
#pragma once

#include "common_npcs.hpp"
#include "data_commands.hpp"
#include "instance_crossings.hpp"
#include "shared_daylight.hpp"
#include "shared_instances.hpp"
#include "start_up_draws.hpp"

namespace mesh {

/// Call before the modules that forward commands and that make players cross.
inline void add_world_modules(std::vector<std::unique_ptr<Module>>& modules, Scripts& scripts) {
  modules.push_back(std::make_unique<StartUpDraws>());
  modules.push_back(std::make_unique<DataCommands>());
  modules.push_back(std::make_unique<CommonNpcs>(scripts));
  modules.push_back(std::make_unique<SharedDaylight>());
  modules.push_back(std::make_unique<SharedInstances>(scripts));
  modules.push_back(std::make_unique<InstanceCrossings>());
}

}  // namespace mesh
