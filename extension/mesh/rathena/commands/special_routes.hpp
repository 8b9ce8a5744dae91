// Forwarded commands whose target depends on more than one argument.
#pragma once

#include "../forwarding/forwarding.hpp"
#include "../npcs/split_duplicates.hpp"

namespace mesh {

class SpecialRoutes {
 public:
  static void install(Forwarding& forwarding) {
    forwarding.route("getmapxy", &getmapxy, [](const Call& call) {
      if (call.arguments.size() != 5) return false;
      const Argument& unit = call.arguments[4];
      const Operand operand = call.arguments[3].number == BL_NPC ? Operand::npc : Operand::player;
      const npc_data* caller = npc_name2id(call.npc.c_str());
      return Whereabouts::of(operand, unit, caller).kind == Kind::here;
    });
    forwarding.route("emotion", &emotion);
    forwarding.route("set", &set);
    forwarding.route("awake", &awake,
                     [](const Call& call) { return npc_name2id(call.arguments[0].text.c_str()) != nullptr; });
    forwarding.route("setd", [](script_state* st) {
      const bool is_players = argument_count(st) == 3 && argument_at(st, 0)->text.find_first_of(".$'") != 0;
      return is_players ? Whereabouts{} : Whereabouts::here();
    });
    forwarding.route("globalmes", [](script_state*) { return Whereabouts{Kind::everywhere}; });
    forwarding.route("unitwarp", &warp_unit);
    for (const char* name : {"unloadnpc", "npcshopupdate"}) {
      forwarding.route(name, &original, [](const Call& call) { return npc_name2id(call.arguments[0].text.c_str()); });
    }
    forwarding.route("opendressroom", &dressing_room, [](const Call& call) {
      return !call.arguments.empty() && map_charid2sd(static_cast<int32>(call.arguments.back().number)) != nullptr;
    });
    forwarding.route("recovery", &recovery, [](const Call&) { return true; });
    forwarding.route("warpparty", &warp_group);
    forwarding.route("warpguild", &warp_group);
    forwarding.route("getpartymember", [](script_state* st) { return members(st, Operand::party, "$@partymember"); });
    forwarding.route("getguildmember", [](script_state* st) { return members(st, Operand::guild, "$@guildmember"); });
    for (const char* name : {"delwall", "checkwall"}) {
      forwarding.route(name, &wall, [](const Call& call) { return map_iwall_exist(call.arguments[0].text.c_str()); });
    }
  }

 private:
  using Kind = Whereabouts::Kind;
  using Operand = CommandRow::Operand;

  static std::int64_t number_at(script_state* st, std::size_t index) {
    return argument_at(st, index).value_or(Argument{}).number;
  }

  static Whereabouts only_elsewhere(const Whereabouts& found) {
    return found.kind == Kind::elsewhere ? found : Whereabouts::here();
  }

  static void append(script_state* st, const Argument& value) {
    push_value(st, value);
    ++st->end;
  }

  static Whereabouts getmapxy(script_state* st) {
    std::optional<Argument> unit = argument_at(st, 4);
    if (number_at(st, 3) != BL_NPC) return only_elsewhere(Whereabouts::of(Operand::player, unit, nullptr));
    if (unit) return only_elsewhere(Whereabouts::of(unit->is_text() ? Operand::npc : Operand::unit, unit, nullptr));
    const npc_data* npc = map_id2nd(st->oid);
    if (npc == nullptr || !is_guest(*npc)) return Whereabouts::here();
    append(st, Argument::of(npc->exname));
    return Whereabouts::of_npc(npc->exname);
  }

  static Whereabouts emotion(script_state* st) {
    if (argument_count(st) == 1 && context.guest_ids.count(st->oid) > 0) append(st, Argument::of(st->oid));
    return {};
  }

  /// The NPC's scripts may sleep on any shard that has a guest.
  static Whereabouts awake(script_state* st) {
    const std::string name = argument_at(st, 0)->text;
    const npc_data* npc = npc_name2id(name.c_str());
    const bool has_guests = npc != nullptr && (is_guest(*npc) || context.shared_variables->is_exported(name));
    return has_guests && !context.other_shards.is_starting() ? Whereabouts{Kind::everywhere, {}, name} : Whereabouts{};
  }

  static Whereabouts set(script_state* st) {
    const script_data& target = argument_data(st, 0);
    const bool is_players = argument_count(st) == 3 && data_isreference(&target) &&
                            strchr(".$'", Variable{target.u.num}.name()[0]) == nullptr;
    return is_players ? Whereabouts{} : Whereabouts::here();
  }

  /// `FarPartners` deals with the destination.
  static Whereabouts warp_unit(script_state* st) {
    const Argument unit = *argument_at(st, 0);
    const Whereabouts found = Whereabouts::of(Operand::unit, unit, nullptr);
    return found.kind == Kind::elsewhere || unit.number < START_NPC_NUM ? only_elsewhere(found) : Whereabouts{};
  }

  /// The command also acts on the NPC's duplicates, so each shard runs it on its own copy.
  static Whereabouts original(script_state* st) {
    const std::string name = argument_at(st, 0)->text;
    if (!context.other_shards.are_expected() || !SplitDuplicates::has_duplicates(name)) return {};
    return {npc_name2id(name.c_str()) != nullptr ? Kind::everywhere : Kind::elsewhere, Destination::all(), name};
  }

  /// Older versions take a flag before the character.
  static Whereabouts dressing_room(script_state* st) {
    if (argument_count(st) < 2) return {};
    return only_elsewhere(Whereabouts::of(Operand::character, argument_at(st, 1), nullptr));
  }

  static Whereabouts recovery(script_state* st) {
    enum Type { character, party, guild, map, all };
    const std::int64_t type = number_at(st, 0);
    const map_session_data* sd = map_id2sd(st->rid);
    if (type == character || type == map) {
      return only_elsewhere(
          Whereabouts::of(type == map ? Operand::map : Operand::character, argument_at(st, 1), nullptr));
    }
    if (type != all && argument_count(st) == 1) {
      if (sd == nullptr) return Whereabouts::here();
      append(st, Argument::of(type == party ? sd->status.party_id : sd->status.guild_id));
    }
    if (argument_count(st) > 3) return only_elsewhere(Whereabouts::of(Operand::map, argument_at(st, 3), nullptr));
    return {Kind::everywhere};
  }

  /// Other shards know neither the caller's save point nor, exactly, where the leader stands.
  static Whereabouts warp_group(script_state* st) {
    const bool is_party = strcmpi(st->funcname, "warpparty") == 0;
    const auto id = static_cast<int32>(number_at(st, 3));
    const Whereabouts member = Whereabouts::of_member(is_party ? &RemotePlayer::party : &RemotePlayer::guild, id);
    if (member.kind != Kind::elsewhere) return Whereabouts::here();
    const auto aim = [st](const std::string& map, std::int64_t x, std::int64_t y) {
      replace_argument(st, 0, Argument::of(map));
      replace_argument(st, 1, Argument::of(x));
      replace_argument(st, 2, Argument::of(y));
      return Whereabouts{};
    };
    const std::string destination = argument_at(st, 0)->text;
    const map_session_data* sd = map_id2sd(st->rid);
    if (destination == "SavePoint" && sd != nullptr) {
      return aim(sd->status.save_point.map, sd->status.save_point.x, sd->status.save_point.y);
    }
    if (destination == "RandomAll" && is_party && sd != nullptr) {
      const int16 map_id = block(*sd).m;
      int16 x = 0, y = 0;
      const bool is_barred = map_getmapflag(map_id, MF_NOWARP) || map_getmapflag(map_id, MF_NOTELEPORT);
      if (!is_barred && map_search_freecell(nullptr, map_id, &x, &y, -1, -1, 1)) {
        return aim(map_getmapdata(map_id)->name, x, y);
      }
    }
    if (destination == "RandomAll" || destination == "SavePoint") return Whereabouts::here();
    const party_data* party = is_party && destination == "Leader" ? party_search(id) : nullptr;
    for (int32 index = 0; party != nullptr && index < MAX_PARTY; ++index) {
      if (!party->party.member[index].leader) continue;
      if (const map_session_data* leader = party->data[index].sd) {
        return aim(map_getmapdata(block(*leader).m)->name, block(*leader).x, block(*leader).y);
      }
      const RemotePlayer* leader = context.directory.find_character(party->party.member[index].char_id);
      if (leader != nullptr) return aim(leader->map, leader->x, leader->y);
    }
    return {};
  }

  /// Names the array that rAthena would fill by default, so that the answer fills it here.
  static Whereabouts members(script_state* st, Operand group, const std::string& prefix) {
    const Whereabouts found = Whereabouts::of(group, argument_at(st, 0), nullptr);
    if (found.kind != Kind::elsewhere || argument_count(st) > 2) return {};
    if (argument_count(st) == 1) append(st, Argument::of(0));
    const std::int64_t type = number_at(st, 1);
    const std::string array = prefix + (type == 2 ? "aid" : type == 1 ? "cid" : "name$");
    push_val2(st->stack, C_NAME, add_str(array.c_str()), nullptr);
    ++st->end;
    return found;
  }

  static Whereabouts wall(script_state* st) {
    const std::string name = argument_at(st, 0)->text;
    if (map_iwall_exist(name.c_str())) return Whereabouts::here();
    return {Kind::elsewhere, Destination::all(), name};
  }
};

}  // namespace mesh
