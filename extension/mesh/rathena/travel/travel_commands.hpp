// `@` commands that run where they are typed, and need only facts about another shard.
#pragma once

#include "departures.hpp"
#include "proxy_player.hpp"
#include "warp_trial.hpp"

namespace mesh {

class TravelCommands : public Module {
 public:
  void install() override {
    // The name depends on rAthena's version.
    for (const char* name : {"mapmove", "warp"}) wrap_at_command(name, &warp);
    wrap_at_command("jumpto", &jump_to);
    wrap_travel("go", 0, 247);
    wrap_travel("load", 7, 249);
  }

 private:
  using Player = map_session_data*;

  static int32 warp(AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
    std::string words = text;
    std::replace(words.begin(), words.end(), ',', ' ');
    char name[MAP_NAME_LENGTH_EXT] = "";
    int16 x = 0;
    int16 y = 0;
    sscanf(words.c_str(), "%15s %6hd %6hd", name, &x, &y);
    const uint16 index = remote_map_index(name);
    std::optional<StandInMaps> for_suggestions;
    if (battle_config.warp_suggestions_enabled && mapindex_name2idx(name, nullptr) == 0) for_suggestions.emplace();
    if (index == 0 || map_id2sd(block(*sd).id) != sd) return original(fd, sd, command, text);
    const std::string destination = mapindex_id2name(index);
    const auto answer = [&](int32 message, int32 result) {
      return clif_displaymessage(fd, msg_txt(sd, message)), result;
    };
    const MapRules rules = RemoteMaps::rules_of(destination);
    const bool is_free = pc_has_permission(sd, PC_PERM_WARP_ANYWHERE);
    if ((rules.forbids_warp_to && !is_free) || !rules.admits(*sd)) return answer(247, -1);
    if (map_getmapflag(block(*sd).m, MF_NOWARP) && !is_free) return answer(248, -1);
    if (!move_player(*sd, destination, x, y)) return answer(1, -1);
    Departures::ask_for_free_cell(*sd);
    return answer(0, 0);
  }

  /// rAthena does not know the flags of another shard's map. It would also end the running script of the player, so
  /// the rest of it would neither charge nor pay.
  /// `success` and `refusal` are numbers of messages.
  static void wrap_travel(const char* name, int32 success, int32 refusal) {
    wrap_at_command(name, [=](AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
      const bool can_cross = context.other_shards.exist() && map_id2sd(block(*sd).id) == sd;
      const auto to = can_cross ? try_warp(original, *sd, command, text) : std::nullopt;
      if (!to) return original(fd, sd, command, text);
      const std::string destination = mapindex_id2name(to->map);
      const bool is_barred =
          RemoteMaps::rules_of(destination).forbids_warp_to && !pc_has_permission(sd, PC_PERM_WARP_ANYWHERE);
      const bool is_busy = Departures::busy_players().count(sd) > 0;
      if (!is_barred && !(is_busy && move_player(*sd, destination, to->x, to->y)))
        return original(fd, sd, command, text);
      clif_displaymessage(fd, msg_txt(sd, is_barred ? refusal : success));
      return is_barred ? -1 : 0;
    });
  }

  static int32 jump_to(AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
    const RemotePlayer* remote = find_remote_operand(text, true);
    if (remote == nullptr) return original(fd, sd, command, text);
    const map_data* local = find_map(remote->map);
    if (remote_map_index(remote->map) == 0 && (local == nullptr || local->instance_id != 0)) {
      context.relay.miss("@jumpto", "", mapindex_id2name(sd->mapindex), remote->name);
      clif_displaymessage(fd, msg_txt(sd, 247));
      return -1;
    }
    // rAthena makes the checks and answers. It cannot warp a shop without a client, which leaves the warp to this code.
    const RemotePlayer target = *remote;
    const auto shop = std::make_pair(unsigned{sd->state.autotrade}, sd->vender_id);
    sd->state.autotrade = sd->vender_id = 1;
    forbid_shop_warp(*sd, true);
    const int32 result = with_listed(&target, [&] { return original(fd, sd, command, text); });
    forbid_shop_warp(*sd, false);
    sd->state.autotrade = shop.first;
    sd->vender_id = shop.second;
    if (result == 0 && map_id2sd(block(*sd).id) == sd) move_player(*sd, target.map, target.x, target.y);
    return result;
  }
};

/// rAthena warps a player to the jail before it gives the status change, which a crossing would leave behind. With the
/// player seemingly in the jail already, it only gives the status change.
template <typename Command>
int32 jail_across_shards(map_session_data* prisoner, Command command) {
  const uint16 jail = remote_map_index(MAP_JAIL);
  if (prisoner == nullptr || jail == 0 || prisoner->sc.getSCE(SC_JAILED) != nullptr) return command();
  const uint16 home = std::exchange(prisoner->mapindex, jail);
  const int32 result = command();
  prisoner->mapindex = home;
  if (status_change_entry* sentence = prisoner->sc.getSCE(SC_JAILED)) {
    sentence->val3 = home;
    sentence->val4 = block(*prisoner).x | block(*prisoner).y << 16;
    Departures::imprison(*prisoner, rnd() % 2 == 0 ? 24 : 49, 75);
  }
  return result;
}

}  // namespace mesh
