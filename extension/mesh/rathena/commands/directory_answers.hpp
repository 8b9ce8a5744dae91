// Script commands that this shard can answer from its directories, without suspending the script.
#pragma once

#include "../forwarding/forwarding.hpp"

namespace mesh {

class DirectoryAnswers {
 public:
  static void install() {
    answer("isloggedin", &is_logged_in);
    answer("getcharid", &character_id);
    answer("strcharinfo", &character_text);
    answer("rid2name", &unit_name);
    answer("convertpcinfo", &convert);
    answer("ispartneron", &is_partner_on);
    answer("warppartner", &warp_partner);
    answer("getusers", &users);
    answer("getmapusers", &map_users);
    answer("getmapguildusers", &map_users);
    wrap_script_commands({"getmapusers", "getmapguildusers"}, &users_at_start_up);
    answer("getnpcid", &npc_id);
    answer("strnpcinfo", &guest_map);
    wrap_script_command("getunits", &units);
  }

 private:
  /// Nothing leaves the answer to rAthena.
  using Result = std::optional<Argument>;

  static void answer(const char* name, Result (*find)(script_state*)) {
    wrap_script_command(name, [find](ScriptCommand original, script_state* st) -> int32 {
      const Result result = context.other_shards.exist() && st->state != RERUNLINE ? find(st) : std::nullopt;
      if (!result) return original(st);
      return push_value(st, *result);
    });
  }

  static Argument at(script_state* st, std::size_t index) { return argument_at(st, index).value_or(Argument{}); }

  static const RemotePlayer* with_account(std::int64_t id) {
    return map_id2sd(id) == nullptr ? context.directory.find_account(id) : nullptr;
  }

  static const RemotePlayer* with_name(const std::string& name) {
    return map_nick2sd(name.c_str(), false) == nullptr ? context.directory.find_name(name) : nullptr;
  }

  static Result is_logged_in(script_state* st) {
    const RemotePlayer* player = with_account(at(st, 0).number);
    if (player == nullptr) return std::nullopt;
    return Argument::of(argument_count(st) == 1 || at(st, 1).number == player->character);
  }

  static Result character_id(script_state* st) {
    const RemotePlayer* player = argument_count(st) > 1 ? with_name(at(st, 1).text) : nullptr;
    if (player == nullptr) return std::nullopt;
    const std::int64_t ids[] = {player->character, player->party,        player->guild,
                                player->account,   player->battleground, player->clan};
    const auto type = static_cast<std::size_t>(at(st, 0).number);
    return Argument::of(type < std::size(ids) ? ids[type] : 0);
  }

  static Result character_text(script_state* st) {
    const RemotePlayer* player = argument_count(st) > 1 ? find_remote_character(at(st, 1).number) : nullptr;
    if (player == nullptr) return std::nullopt;
    const std::string texts[] = {player->name, player->party_name, player->guild_name, player->map};
    const auto type = static_cast<std::size_t>(at(st, 0).number);
    return Argument::of(type < std::size(texts) ? texts[type] : std::string());
  }

  static Result unit_name(script_state* st) {
    if (const auto npc = Whereabouts::npc_with_id(at(st, 0).number)) return Argument::of(*npc);
    const RemotePlayer* player = with_account(at(st, 0).number);
    return player != nullptr ? Result(Argument::of(player->name)) : std::nullopt;
  }

  static Result convert(script_state* st) {
    const Argument known = at(st, 0);
    const RemotePlayer* player = known.is_text() ? with_name(known.text) : with_account(known.number);
    if (player == nullptr && !known.is_text()) player = find_remote_character(known.number);
    if (player == nullptr) return std::nullopt;
    switch (at(st, 1).number) {
      case CPC_NAME: return Argument::of(player->name);
      case CPC_CHAR: return Argument::of(player->character);
      case CPC_ACCOUNT: return Argument::of(player->account);
      default: return std::nullopt;
    }
  }

  static Result is_partner_on(script_state* st) {
    const bool is_named = argument_count(st) > 0;
    const map_session_data* sd = is_named ? map_charid2sd(at(st, 0).number) : map_id2sd(st->rid);
    const RemotePlayer* remote = is_named ? find_remote_character(at(st, 0).number) : nullptr;
    const std::uint32_t partner = sd != nullptr ? sd->status.partner_id : remote != nullptr ? remote->partner : 0;
    const bool is_on = map_charid2sd(partner) != nullptr || context.directory.find_character(partner) != nullptr;
    return is_on ? Result(Argument::of(1)) : std::nullopt;
  }

  static Result warp_partner(script_state* st) {
    const map_session_data* sd = map_id2sd(st->rid);
    const RemotePlayer* partner = sd != nullptr ? find_remote_character(sd->status.partner_id) : nullptr;
    if (partner == nullptr || Whereabouts::of_map(at(st, 0).text).kind == Whereabouts::Kind::unknown) {
      return std::nullopt;
    }
    Forwarding::send({"warpchar", {}, {at(st, 0), at(st, 1), at(st, 2), Argument::of(partner->character)}},
                     Destination::character(partner->character), sd->status.char_id);
    return Argument::of(1);
  }

  static Result users(script_state* st) {
    if ((at(st, 0).number & 7) != 1) return std::nullopt;
    return Argument::of(map_usercount() + static_cast<std::int64_t>(context.directory.size()));
  }

  static int32 units(ScriptCommand original, script_state* st) {
    const npc_data* npc = map_id2nd(st->oid);
    const std::int64_t types = at(st, 0).number;
    if ((types & BL_PC) == 0 || context.directory.size() == 0 || (npc != nullptr && is_nodes_own(*npc))) {
      return original(st);
    }
    if (const int32 result = original(st); result != SCRIPT_CMD_SUCCESS || st->stack->sp == st->end) return result;
    int64& count = script_getdatatop(st, -1)->u.num;
    const bool has_array = argument_count(st) > 1 && data_isreference(&argument_data(st, 1));
    const bool wants_names = has_array && Variable{argument_data(st, 1).u.num}.is_text();
    Argument more;
    context.directory.each([&](const RemotePlayer& player) {
      more.elements.push_back(wants_names ? Argument::of(player.name) : Argument::of(player.account));
      more.elements.back().offset = count++;
    });
    if (has_array) ScriptArray(st, argument_data(st, 1)).write(more);
    return SCRIPT_CMD_SUCCESS;
  }

  static Result map_users(script_state* st) {
    const std::optional<std::string> name = OtherShards::foreign_map(at(st, 0).text);
    if (!name || !address_of_map(mapindex_name2id(name->c_str()))) return std::nullopt;
    const std::optional<Argument> guild = argument_at(st, 1);
    return Argument::of(context.directory.count([&](const RemotePlayer& player) {
      return player.map == *name && (!guild || (guild->number != 0 && player.guild == guild->number));
    }));
  }

  /// Until the char-server has announced a map, rAthena would answer that it does not exist.
  static int32 users_at_start_up(ScriptCommand original, script_state* st) {
    return !playing() && StartUpAnswers::is_elsewhere(at(st, 0).text) ? push_result(st, 0) : original(st);
  }

  static Result npc_id(script_state* st) {
    if (argument_count(st) < 2 || at(st, 0).number != 0) return std::nullopt;
    const std::string name = at(st, 1).text;
    if (Whereabouts::of_npc(name).kind != Whereabouts::Kind::elsewhere) return std::nullopt;
    const NpcIndex& index = context.other_shards.npcs();
    return Argument::of(first_foreign_npc_id + index.number_of(*index.find(name)));
  }

  static Result guest_map(script_state* st) {
    constexpr std::int64_t map_name = 4;
    if (context.guest_ids.count(st->oid) == 0 || argument_count(st) != 1 || at(st, 0).number != map_name) {
      return std::nullopt;
    }
    const NpcDefinition* definition = context.other_shards.foreign_npc(map_id2nd(st->oid)->exname);
    return definition != nullptr ? Result(Argument::of(definition->map)) : std::nullopt;
  }
};

}  // namespace mesh
