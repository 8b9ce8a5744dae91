// The modules that let players on different shards meet.
#pragma once

#include "announcements.hpp"
#include "battleground_queues.hpp"
#include "channels.hpp"
#include "crossings.hpp"
#include "databases_with_maps.hpp"
#include "door_changes.hpp"
#include "forwarded_commands.hpp"
#include "friends.hpp"
#include "invitations.hpp"
#include "name_requests.hpp"
#include "party_roster.hpp"
#include "player_lists.hpp"
#include "presence.hpp"
#include "private_airship.hpp"
#include "recall_skills.hpp"
#include "remote_maps.hpp"
#include "sessions.hpp"
#include "shop_search.hpp"
#include "travel_commands.hpp"
#include "whispers.hpp"

namespace mesh {

inline void add_shard_modules(std::vector<std::unique_ptr<Module>>& modules, Players& players) {
  modules.push_back(std::make_unique<RemoteMaps>());
  modules.push_back(std::make_unique<DatabasesWithMaps>());
  modules.push_back(std::make_unique<Presence>());
  modules.push_back(std::make_unique<Crossings>());
  modules.push_back(std::make_unique<Sessions>(players));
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
