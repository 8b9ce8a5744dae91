// The modules that let players on different shards meet.
#pragma once

#include "scripts/announcements.hpp"
#include "players/battleground_queues.hpp"
#include "players/channels.hpp"
#include "players/departures.hpp"
#include "hooks/databases_with_maps.hpp"
#include "players/door_changes.hpp"
#include "scripts/forwarded_commands.hpp"
#include "players/friends.hpp"
#include "players/group_warps.hpp"
#include "players/invitations.hpp"
#include "players/name_requests.hpp"
#include "players/party_roster.hpp"
#include "players/player_lists.hpp"
#include "players/presence.hpp"
#include "players/private_airship.hpp"
#include "players/recall_skills.hpp"
#include "players/remote_maps.hpp"
#include "players/script_warps.hpp"
#include "players/sessions.hpp"
#include "players/shop_search.hpp"
#include "players/travel_commands.hpp"
#include "players/whispers.hpp"

namespace mesh {

inline void add_shard_modules(std::vector<std::unique_ptr<Module>>& modules, Players& players, const Scripts& scripts) {
  modules.push_back(std::make_unique<RemoteMaps>());
  modules.push_back(std::make_unique<DatabasesWithMaps>());
  modules.push_back(std::make_unique<Presence>());
  modules.push_back(std::make_unique<Departures>());
  modules.push_back(std::make_unique<ScriptWarps>());
  modules.push_back(std::make_unique<GroupWarps>());
  modules.push_back(std::make_unique<Sessions>(players, scripts));
  modules.push_back(std::make_unique<DoorChanges>());
  modules.push_back(std::make_unique<Invitations>());
  modules.push_back(std::make_unique<PartyRoster>());
  modules.push_back(std::make_unique<Friends>());
  modules.push_back(std::make_unique<Whispers>());
  modules.push_back(std::make_unique<NameRequests>());
  modules.push_back(std::make_unique<Announcements>());
  modules.push_back(std::make_unique<Channels>());
  modules.push_back(std::make_unique<RecallSkills>());
  modules.push_back(std::make_unique<PrivateAirship>());
  modules.push_back(std::make_unique<ShopSearch>());
  modules.push_back(std::make_unique<BattlegroundQueues>());
  modules.push_back(std::make_unique<PlayerLists>());
  modules.push_back(std::make_unique<TravelCommands>());
  modules.push_back(std::make_unique<ForwardedCommands>());
}

}  // namespace mesh
