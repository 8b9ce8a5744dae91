// Commands that warp several players to another shard. rAthena would end the running script of any of them.
#pragma once

#include "../maps/instances.hpp"
#include "../scripts/script_values.hpp"
#include "departures.hpp"

namespace mesh {

/// Players who have a running script or await an answer are hidden from rAthena's command, and cross as with `warp`.
class GroupWarps : public Module {
 public:
  void install() override {
    wrap("warpparty", &in_party);
    wrap("warpguild", &in_guild);
    wrap("warppartner", &as_partner);
    wrap("areawarp", &in_area);
    wrap("mapwarp", &on_map);
    wrap("maprespawnguildid", &in_castle);
    wrap("instance_destroy", &in_instance);
    wrap_script_command("warpwaitingpc", &from_waiting_room);
  }

 private:
  struct Target {
    std::string map;
    int32 x;
    int32 y;
  };

  /// Where the command sends the player, if anywhere.
  using Rule = std::optional<Target> (*)(script_state*, map_session_data&);

  /// `pc_setpos` leaves an autotrader alone. `warpparty` would take that for an error, but skips who is in no party.
  class Hiding {
   public:
    Hiding(map_session_data& sd, bool from_party)
        : sd_(sd), party_(sd.status.party_id), shop_(sd.vender_id), autotrade_(sd.state.autotrade) {
      if (from_party) {
        sd.status.party_id = 0;
      } else {
        sd.vender_id = 1;
        sd.state.autotrade = 1;
      }
    }
    Hiding(const Hiding&) = delete;
    Hiding& operator=(const Hiding&) = delete;

    ~Hiding() {
      sd_.status.party_id = party_;
      sd_.vender_id = shop_;
      sd_.state.autotrade = autotrade_;
    }

   private:
    map_session_data& sd_;
    int32 party_;
    int32 shop_;
    unsigned autotrade_;
  };

  static void wrap(const char* name, Rule rule) {
    wrap_script_command(name, [rule](ScriptCommand original, script_state* st) {
      std::deque<Hiding> hidden;
      for (map_session_data* sd : Departures::busy_players()) {
        const std::optional<Target> target = rule(st, *sd);
        if (!target || remote_map_index(target->map) == 0) continue;
        if (move_player(*sd, target->map, target->x, target->y)) hidden.emplace_back(*sd, rule == &in_party);
      }
      return original(st);
    });
  }

  /// rAthena takes the room's first player in each round, so hiding that player would stop the others.
  static int32 from_waiting_room(ScriptCommand original, script_state* st) {
    const npc_data* npc = map_id2nd(st->oid);
    const chat_data* room = npc != nullptr ? map_id2cd(npc->chat_id) : nullptr;
    const Target named = target_at(st, 2);
    const bool is_return = named.map == "SavePoint";
    if (room == nullptr || (!is_return && remote_map_index(named.map) == 0)) return original(st);
    constexpr int32 count_bits = 0x7f;
    const int32 wanted = script_hasdata(st, 5) ? script_getnum(st, 5) : room->trigger & count_bits;
    const auto fee = static_cast<int32>(room->zeny);
    int32 sent = 0;
    while (sent < wanted && room->users > 0) {
      map_session_data& first = *room->usersd[0];
      if (first.status.zeny < fee || (is_return && map_getmapflag(block(first).m, MF_NOTELEPORT))) break;
      if (fee > 0) pc_payzeny(&first, fee, LOG_TYPE_NPC, {});
      mapreg_setreg(reference_uid(add_str("$@warpwaitingpc"), sent++), block(first).id);
      const Target target = is_return ? save_point(first) : named;
      move_player(first, target.map, target.x, target.y, is_return ? CLR_TELEPORT : CLR_OUTSIGHT);
    }
    mapreg_setreg(add_str("$@warpwaitingpcnum"), sent);
    return SCRIPT_CMD_SUCCESS;
  }

  static bool stands_on(const map_session_data& sd, const char* map) {
    return strcmp(map_getmapdata(block(sd).m)->name, map) == 0;
  }

  static Target target_at(script_state* st, int32 index) {
    return {script_getstr(st, index), script_getnum(st, index + 1), script_getnum(st, index + 2)};
  }

  static Target save_point(const map_session_data& sd) {
    return {sd.status.save_point.map, sd.status.save_point.x, sd.status.save_point.y};
  }

  static std::optional<Target> in_castle(script_state* st, map_session_data& sd) {
    enum Flag { members = 1, others = 2 };
    const int32 guild = sd.status.guild_id;
    const int32 groups = (guild == script_getnum(st, 3) ? members : others) | (guild == 0 ? others : 0);
    const bool is_there = !Departures::is_pending(sd) && stands_on(sd, script_getstr(st, 2));
    return is_there && (script_getnum(st, 4) & groups) != 0 ? std::optional(save_point(sd)) : std::nullopt;
  }

  static std::optional<Target> in_instance(script_state* st, map_session_data& sd) {
    const int32 own = map_getmapdata(block(sd).m)->instance_id;
    if (own == 0 || block(sd).prev == nullptr) return std::nullopt;
    const int32 named = script_hasdata(st, 2) ? script_getnum(st, 2) : script_instancegetid(st, IM_NONE);
    return own == named ? std::optional(save_point(sd)) : std::nullopt;
  }

  static std::optional<Target> for_member(script_state* st, map_session_data& sd) {
    if (map_getmapflag(block(sd).m, MF_NORETURN)) return std::nullopt;
    const Target named = target_at(st, 2);
    if (named.map == "SavePointAll" || named.map == "SavePoint") {
      const map_session_data* owner = named.map == "SavePoint" ? map_id2sd(st->rid) : &sd;
      if (owner == nullptr) return std::nullopt;
      return save_point(*owner);
    }
    if (map_getmapflag(block(sd).m, MF_NOWARP) || !RemoteMaps::rules_of(named.map).admits(sd)) return std::nullopt;
    return named;
  }

  static std::optional<Target> in_party(script_state* st, map_session_data& sd) {
    const bool is_member = sd.status.party_id != 0 && sd.status.party_id == script_getnum(st, 5);
    const bool is_there = !script_hasdata(st, 6) || stands_on(sd, script_getstr(st, 6));
    return is_member && is_there && !pc_isdead(&sd) ? for_member(st, sd) : std::nullopt;
  }

  static std::optional<Target> in_guild(script_state* st, map_session_data& sd) {
    return sd.status.guild_id != 0 && sd.status.guild_id == script_getnum(st, 5) ? for_member(st, sd) : std::nullopt;
  }

  static std::optional<Target> as_partner(script_state* st, map_session_data& sd) {
    const map_session_data* own = map_id2sd(st->rid);
    const bool is_partner = own != nullptr && own->status.partner_id == sd.status.char_id;
    return is_partner ? std::optional(target_at(st, 2)) : std::nullopt;
  }

  static std::optional<Target> in_area(script_state* st, map_session_data& sd) {
    const auto is_between = [st](int32 value, int32 first, int32 second) {
      const int32 one = script_getnum(st, first);
      const int32 other = script_getnum(st, second);
      return value >= std::min(one, other) && value <= std::max(one, other);
    };
    const block_list& place = block(sd);
    if (place.prev == nullptr || !stands_on(sd, script_getstr(st, 2))) return std::nullopt;
    if (!is_between(place.x, 3, 5) || !is_between(place.y, 4, 6)) return std::nullopt;
    Target target = target_at(st, 7);
    if (script_hasdata(st, 11) && script_getnum(st, 10) > 0 && script_getnum(st, 11) > 0) {
      const auto draw = [](int32 one, int32 other) {
        return std::min(one, other) + rnd() % (std::abs(one - other) + 1);
      };
      target.x = draw(target.x, script_getnum(st, 10));
      target.y = draw(target.y, script_getnum(st, 11));
    }
    return target;
  }

  static std::optional<Target> on_map(script_state* st, map_session_data& sd) {
    enum Group { guild = 1, party = 2 };
    const int32 group = script_hasdata(st, 7) ? script_getnum(st, 6) : 0;
    if (group == guild || group == party) {
      const int32 own = group == guild ? sd.status.guild_id : sd.status.party_id;
      if (own == 0 || own != script_getnum(st, 7)) return std::nullopt;
    } else if (block(sd).prev == nullptr) {
      return std::nullopt;
    }
    return stands_on(sd, script_getstr(st, 2)) ? std::optional(target_at(st, 3)) : std::nullopt;
  }
};

}  // namespace mesh
