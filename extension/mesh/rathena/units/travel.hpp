// The modules that let players cross.
#pragma once

#include "../modules.hpp"
#include "../social/party_bookings.hpp"
#include "../social/presence.hpp"
#include "../travel/carried_scripts_code.hpp"
#include "../travel/databases_with_maps.hpp"
#include "../travel/departures.hpp"
#include "../travel/group_warps.hpp"
#include "../travel/quest_markers.hpp"
#include "../travel/remote_maps.hpp"
#include "../travel/script_warps.hpp"
#include "../travel/warp_output.hpp"

namespace mesh {

void Modules::add_travel() {
  add<RemoteMaps>(In::players);
  add<DatabasesWithMaps>(In::players);
  auto& bookings = add<PartyBookings>(In::players);
  add<Presence>(In::players, bookings);
  add<Departures>(In::players);
  output_ = &add<WarpOutput>(In::players);
  add<QuestMarkers>(In::players);
  add<ScriptWarps>(In::players);
  add<GroupWarps>(In::players);
}

}  // namespace mesh
