// The modules that give all shards one world.
#pragma once

#include "world/common_npcs.hpp"
#include "world/data_commands.hpp"
#include "instances/instance_crossings.hpp"
#include "world/shared_daylight.hpp"
#include "instances/shared_instances.hpp"
#include "world/start_up_draws.hpp"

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
