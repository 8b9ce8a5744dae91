// The modules that continue a login.
#pragma once

#include "../modules.hpp"
#include "../players/sessions.hpp"
#include "../travel/door_changes.hpp"

namespace mesh {

void Modules::add_sessions() {
  add<Sessions>(In::players, *players_, *scripts_, *output_, SessionFights(*ties_, *renumbered_monsters_));
  doors_ = &add<DoorChanges>(In::players);
}

}  // namespace mesh
