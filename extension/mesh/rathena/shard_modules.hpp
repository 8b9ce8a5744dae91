// The modules that let players on different shards meet.
#pragma once

#include "social/announcements.hpp"
#include "battlegrounds/battleground_queues.hpp"
#include "social/channels.hpp"
#include "travel/departures.hpp"
#include "travel/databases_with_maps.hpp"
#include "travel/door_changes.hpp"
#include "commands/forwarded_commands.hpp"
#include "social/friends.hpp"
#include "travel/group_warps.hpp"
#include "social/invitations.hpp"
#include "social/name_requests.hpp"
#include "social/party_roster.hpp"
#include "social/player_lists.hpp"
#include "social/presence.hpp"
#include "travel/private_airship.hpp"
#include "travel/recall_skills.hpp"
#include "travel/remote_maps.hpp"
#include "travel/script_warps.hpp"
#include "players/sessions.hpp"
#include "shops/shop_search.hpp"
#include "travel/travel_commands.hpp"
#include "social/whispers.hpp"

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
