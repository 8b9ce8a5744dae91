// The modules that give all shards the same data.
#pragma once

#include "../modules.hpp"
#include "../world/common_npcs.hpp"
#include "../world/data_commands.hpp"
#include "../world/shared_daylight.hpp"
#include "../world/start_up_draws.hpp"
#include "../world/world_spawns.hpp"

namespace mesh {

void Modules::add_world() {
  add<StartUpDraws>(In::world);
  changed_data_ = &add<DataCommands>(In::world);
  add<CommonNpcs>(In::world, *scripts_);
  add<WorldSpawns>(In::world);
  add<SharedDaylight>(In::world);
}

}  // namespace mesh
