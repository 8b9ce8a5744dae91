// The table of modules. `ModuleStage` orders their hooks and wrappers; within a stage, the rows do.
#pragma once

#include "../module_list.hpp"
#include "battlegrounds/battle_pauses.hpp"
#include "battlegrounds/battleground_queues.hpp"
#include "battlegrounds/battleground_teams.hpp"
#include "commands/forwarded_commands.hpp"
#include "commands/named_players.hpp"
#include "commands/script_calls.hpp"
#include "commands/weddings.hpp"
#include "crashes/containment.hpp"
#include "crashes/suspects.hpp"
#include "dialogues/dialogues.hpp"
#include "guild_storage/bound_items.hpp"
#include "guild_storage/guild_storage_commands.hpp"
#include "guild_storage/guild_storage_log.hpp"
#include "guild_storage/guild_storages.hpp"
#include "instances/instance_crossings.hpp"
#include "instances/shared_instances.hpp"
#include "maps/castle_owners.hpp"
#include "maps/wars.hpp"
#include "monsters/monsters.hpp"
#include "optional.hpp"
#include "players/addresses.hpp"
#include "players/character_saves.hpp"
#include "players/early_clients.hpp"
#include "players/following_answers.hpp"
#include "players/mail_receipts.hpp"
#include "players/players.hpp"
#include "players/sessions.hpp"
#include "reloads/deployed_scripts.hpp"
#include "reloads/reload_commands.hpp"
#include "scheduler/broken_runs.hpp"
#include "scheduler/lock_gate.hpp"
#include "scheduler/run_scheduler.hpp"
#include "script_state/clock_events.hpp"
#include "script_state/promotion_events.hpp"
#include "script_state/scripts.hpp"
#include "shops/shared_sales.hpp"
#include "shops/shops.hpp"
#include "social/captcha_uploads.hpp"
#include "social/clans.hpp"
#include "social/far_packets.hpp"
#include "social/party_roster.hpp"
#include "social/presence.hpp"
#include "social/stray_members.hpp"
#include "sql/script_sql.hpp"
#include "sql/standby_sql.hpp"
#include "travel/databases_with_maps.hpp"
#include "travel/departures.hpp"
#include "travel/door_changes.hpp"
#include "travel/followers.hpp"
#include "travel/group_warps.hpp"
#include "travel/quest_markers.hpp"
#include "travel/remote_maps.hpp"
#include "travel/script_warps.hpp"
#include "travel/travel_commands.hpp"
#include "travel/warp_output.hpp"
#include "variables/shared_variables.hpp"
#include "world/common_npcs.hpp"
#include "world/data_commands.hpp"
#include "world/shared_daylight.hpp"
#include "world/start_up_draws.hpp"
#include "world/world_spawns.hpp"

namespace mesh {

struct Modules : ModuleList {
  /// `deliver` gives a frame to the modules and to rAthena. A row follows the rows of the modules that it is given.
  explicit Modules(std::function<void(Frame&)> deliver) {
    using In = ModuleStage;

    add<Suspects>(In::guards);
    add<Containment>(In::guards);
    add<StandbySql>(In::guards);

    auto& clock = add<ClockEvents>(In::state);
    add<PromotionEvents>(In::state);
    auto& scripts = add<Scripts>(In::state);
    auto& broken_runs = add<BrokenRuns>(In::state, scripts);

    auto& scheduler = add<RunScheduler>(In::scheduler, broken_runs, scripts.waiting());
    if (SqlLink::is_offered()) add<ScriptSql>(In::sql, scheduler, scripts, clock);

    auto& ties = add<Ties>(In::state);
    auto& monsters = add<Monsters>(In::state, ties);
    add<Wars>(In::state);
    add<CastleOwners>(In::state);
    add<CharacterSaves>(In::state);
    auto& players = add<Players>(In::state);
    add<Shops>(In::state);
    add<EarlyClients>(In::state);
    add<MailReceipts>(In::state);

    auto& storages = add<GuildStorages>(In::guild_storage);
    add<GuildStorageCommands>(In::guild_storage, storages);
    add<BoundItems>(In::guild_storage, storages);
    add<GuildStorageLog>(In::guild_storage);
    add<StrayMembers>(In::guild_storage);

    add<StartUpDraws>(In::world);
    add<DataCommands>(In::world);
    add<CommonNpcs>(In::world, scripts);
    add<WorldSpawns>(In::world);
    add<SharedDaylight>(In::world);
    add<SharedInstances>(In::world, scripts);
    add<InstanceCrossings>(In::world);

    add<RemoteMaps>(In::players);
    add<DatabasesWithMaps>(In::players);
    auto& bookings = add<PartyBookings>(In::players);
    add<Presence>(In::players, bookings);
    add<Departures>(In::players);
    auto& output = add<WarpOutput>(In::players);
    add<QuestMarkers>(In::players);
    add<ScriptWarps>(In::players);
    add<GroupWarps>(In::players);
    add<Sessions>(In::players, players, scripts, output, SessionFights(ties, monsters.tracker()));
    auto& doors = add<DoorChanges>(In::players);
    add<FarPackets>(In::players);
    add_optional<class Invitations>("INVITATIONS", In::players);
    add<PartyRoster>(In::players);
    add_optional<class GuildLogins>("GUILD_LOGINS", In::players);
    add<Clans>(In::players);
    add_optional<class Divorces>("DIVORCES", In::players);
    add_optional<class ItemAnnouncements>("ITEM_ANNOUNCEMENTS", In::players);
    add_optional<class ChannelNotices>("CHANNEL_NOTICES", In::players);
    add<CaptchaUploads>(In::players);
    add_optional<class Friends>("FRIENDS", In::players);
    add_optional<class Whispers>("WHISPERS", In::players);
    add_optional<class NameRequests>("NAME_REQUESTS", In::players);
    add_optional<class Announcements>("ANNOUNCEMENTS", In::players);
    add_optional<class Channels>("CHANNELS", In::players);
    add_optional<class RecallSkills>("RECALL_SKILLS", In::players);
    add_optional<class PrivateAirship>("PRIVATE_AIRSHIP", In::players);
    add_optional<class ShopSearch>("SHOP_SEARCH", In::players);
    auto& teams = add<BattlegroundTeams>(In::players, scripts);
    add<BattlegroundQueues>(In::players, scripts, teams.exits());
    add<BattlePauses>(In::players, teams.seats());
    add_optional<class PlayerLists>("PLAYER_LISTS", In::players);
    add<TravelCommands>(In::players);
    add<Followers>(In::players);
    add_optional<class Duels>("DUELS", In::players);
    add_optional<class Spies>("SPIES", In::players);
    add_optional<class NpcDisguises>("NPC_DISGUISES", In::players);
    auto& command_answers = add<CommandAnswers>(In::players);
    add_optional<class ChannelCounts>("CHANNEL_COUNTS", In::players, command_answers);
    add<Weddings>(In::players, command_answers);
    add<ForwardedCommands>(In::players, command_answers);
    add<NamedPlayers>(In::players);
    auto& dialogues = add<Dialogues>(In::players, scripts, doors);

    add<SharedSales>(In::forwarding);
    auto& calls = add<ScriptCalls>(In::forwarding, clock, monsters.tracker());
    context.shared_variables =
        &add<SharedVariables>(In::forwarding, scripts.globals(), scripts.variables(), scripts.loaded_world());

    add<DeployedScripts>(In::reloads, scripts, calls, monsters, dialogues);
    add<ReloadCommands>(In::reloads);
    add<LockGate>(In::locks, scheduler);

    addresses = &add<Addresses>(In::node);
    answers = &add<FollowingAnswers>(In::node, std::move(deliver));
  }

  Addresses* addresses = nullptr;
  FollowingAnswers* answers = nullptr;

 private:
  /// `class Kind` in a row is an incomplete type if optional.hpp has left its header out.
  template <typename Kind, typename... Arguments>
  void add_optional(const char* feature, [[maybe_unused]] Arguments&&... arguments) {
    if constexpr (std::is_convertible_v<Kind*, Module*>) {
      add<Kind>(std::forward<Arguments>(arguments)...);
    } else {
      report(std::string("Built without the feature ") + feature + ", as src/custom/mesh_adapter.inc asks");
    }
  }
};

}  // namespace mesh
