// Finds the shard of the map, NPC or player that a command names.
#pragma once

#include "../../pure/commands/call.hpp"
#include "../../pure/commands/command_table.hpp"
#include "../maps/far_instances.hpp"
#include "../npcs/guest_npcs.hpp"
#include "unit_ids.hpp"

namespace mesh {

struct Whereabouts {
  enum class Kind { unknown, here, everywhere, elsewhere };

  Kind kind = Kind::unknown;
  Destination shard = {};
  /// For the operator.
  std::string name = {};

  bool is_entering_player() const { return kind == Kind::here && shard.route == Route::character; }

  static Whereabouts here() { return {Kind::here}; }
  static Whereabouts on_map(const std::string& map, const std::string& name) {
    return {Kind::elsewhere, Destination::map(map), name};
  }

  static Whereabouts of_map(const std::string& name) {
    if (const auto gate = gate_to_instance(name)) return on_map(*gate, name);
    if (map_named(name.c_str()) != nullptr) return here();
    const std::optional<std::string> map = OtherShards::foreign_map(name);
    return map ? on_map(*map, *map) : Whereabouts{};
  }

  static Whereabouts of_npc(const std::string& name) {
    const npc_data* npc = npc_name2id(name.c_str());
    if (npc != nullptr && !is_guest(*npc)) return {is_mapless(*npc) ? Kind::everywhere : Kind::here, {}, name};
    if (const auto gate = gate_to_instance(name)) return on_map(*gate, name);
    const NpcDefinition* definition = context.other_shards.foreign_npc(name);
    return definition != nullptr ? on_map(definition->map, name) : Whereabouts{};
  }

  static Whereabouts of_player(const map_session_data* local, const RemotePlayer* remote) {
    if (local != nullptr && needs_relay(*local))
      return {Kind::here, Destination::character(local->status.char_id), local->status.name};
    if (local != nullptr) return here();
    if (remote == nullptr) return {};
    return {Kind::elsewhere, Destination::character(remote->character), remote->name};
  }

  /// The NPC that an id from `getnpcid` stands for, unless it is an ordinary id.
  static std::optional<std::string> npc_with_id(std::int64_t id) {
    if (context.guest_ids.count(static_cast<int32>(id)) > 0 && map_id2nd(id) != nullptr) return map_id2nd(id)->exname;
    if (id < first_foreign_npc_id || id > INT32_MAX) return std::nullopt;
    const NpcDefinition* definition = context.other_shards.npcs().at(id - first_foreign_npc_id);
    return definition != nullptr ? std::optional(definition->name) : std::nullopt;
  }

  /// `value` is absent if the script left the argument out. `caller` is the running NPC, or null.
  static Whereabouts of(CommandRow::Operand operand, const std::optional<Argument>& value, const npc_data* caller) {
    using Operand = CommandRow::Operand;
    if (operand == Operand::world) return {Kind::everywhere};
    if (operand == Operand::npc && (!value || value->text.empty())) {
      return caller != nullptr && caller != fake_nd ? of_npc(caller->exname) : Whereabouts{};
    }
    if (!value) return {};
    const std::string& text = value->text;
    const auto id = static_cast<int32>(value->number);
    switch (operand) {
      case Operand::map:
      case Operand::castle: return of_map(text);
      case Operand::npc: return of_npc(text);
      case Operand::event: return begins_with(text, "::") ? Whereabouts{Kind::everywhere} : of_npc(npc_of_event(text));
      case Operand::name: return of_player(map_nick2sd(text.c_str(), false), context.directory.find_name(text));
      case Operand::character: return of_player(map_charid2sd(id), context.directory.find_character(id));
      case Operand::account: return of_player(map_id2sd(id), context.directory.find_account(id));
      case Operand::player: {
        if (value->is_text()) return of(Operand::name, value, caller);
        const Whereabouts account = of(Operand::account, value, caller);
        return account.kind != Kind::unknown ? account : of(Operand::character, value, caller);
      }
      case Operand::unit:
        if (value->kind == Argument::Kind::npc) return of_npc(text);
        if (const auto map = UnitId::map_of(value->number)) return of_map(name_of_map_index(*map));
        if (const auto npc = npc_with_id(value->number)) return of_npc(*npc);
        if (id >= START_NPC_NUM && map_id2bl(id) != nullptr) return here();
        return of(Operand::account, value, caller);
      case Operand::party: return party_search(id) != nullptr ? here() : of_member(&RemotePlayer::party, id);
      case Operand::guild: return guild_search(id) != nullptr ? here() : of_member(&RemotePlayer::guild, id);
      default: return {};
    }
  }

  /// Some member of a party or guild on another shard.
  static Whereabouts of_member(std::int32_t RemotePlayer::* group, std::int32_t id) {
    const RemotePlayer* member = nullptr;
    context.directory.each([&](const RemotePlayer& player) {
      if (id != 0 && player.*group == id) member = &player;
    });
    return of_player(nullptr, member);
  }
};

}  // namespace mesh
