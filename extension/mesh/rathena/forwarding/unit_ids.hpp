// Gives scripts ids of monsters and maps that mean the same on all shards.
#pragma once

#include "../../pure/commands/planned_monsters.hpp"
#include "../../pure/commands/promised_ids.hpp"
#include "../access/debug_messages.hpp"
#include "../access/seeded_draw.hpp"
#include "../fights/references.hpp"
#include "../runs/start_up.hpp"
#include "../scripts/call_arguments.hpp"

namespace mesh {

/// Empty for an index that no map has.
inline std::string name_of_map_index(std::int64_t index) {
  if (index <= 0 || index >= MAX_MAPINDEX) return {};
  const WithoutDebugMessages silence;
  const char* name = mapindex_id2name(static_cast<uint16>(index));
  return mapindex_name2idx(name, nullptr) == index ? name : "";
}

/// A monster that a script summons gets its id from the block of its map.
class MonsterIds {
 public:
  /// `renumbered` is that of `MonsterTracker`.
  explicit MonsterIds(std::vector<int32>& renumbered) : renumbered_(renumbered) {}

  /// Call before `Forwarding::install`.
  void install() {
    if (!context.other_shards.are_expected()) return;
    for (const char* name : {"monster", "areamonster", "guardian", "clone", "bg_monster"}) {
      wrap_script_command(
          name, [this, name](ScriptCommand original, script_state* st) { return summon(name, original, st); });
    }
  }

  PromisedIds promised;

  /// Whether every shard runs the script's start-up event.
  static bool runs_everywhere(const script_state& st) {
    const npc_data* caller = map_id2nd(st.oid);
    return caller == nullptr || block(*caller).m < 0 || OtherShards::is_template(block(*caller).m);
  }

  /// The number of monsters that the running command summons.
  static std::uint32_t count_of(std::string_view command, script_state* st) {
    if (command == "guardian" || command == "clone") return 1;
    if (command != "monster" && command != "areamonster") return 0;
    return std::clamp<int64>(script_getnum(st, command == "monster" ? 7 : 9), 0, Argument::most_elements);
  }

  /// For the monsters that the running start-up event summons. Never 0.
  static std::uint32_t start_up_seed(const script_state& st) {
    return static_cast<std::uint32_t>(runs_everywhere(st) ? context.start_up.next_seed(st) : rnd()) | 1;
  }

  static void change_id(mob_data& monster, int32 id) {
    map_deliddb(&block(monster));
    block(monster).id = id;
    map_addiddb(&block(monster));
  }

  /// Runs another shard's call, with the ids that this shard's units have here.
  Outcome run(const LocalCommand& command, Call call, int32 npc) {
    for (Argument& argument : call.arguments) {
      if (argument.is_integer() && is_here(argument.number)) {
        argument.number = UnitId::local(promised.actual(argument.number));
      }
    }
    const ScopedValue serial(first_serial_, call.first_serial);
    const ScopedValue seed(seed_, call.seed);
    Outcome outcome = command.run(call, npc);
    publish(call, outcome);
    return outcome;
  }

  static void localise(script_state* st, std::size_t index, std::int64_t id) {
    if (id != UnitId::local(id) && is_here(id)) replace_argument(st, index, Argument::of(UnitId::local(id)));
  }

  /// Another shard may name only a monster of the map as new. Any other id would aim the script at a wrong unit.
  static void screen(const std::string& command, const std::string& map, Outcome& outcome) {
    const auto check = [&map](Argument& id) {
      if (name_of_map_index(UnitId::map_of(id.number).value_or(0)) != map) id.number = 0;
    };
    if (command == "guardian" || command == "clone") check(outcome.result);
    if (command != "monster" && command != "areamonster") return;
    for (auto& [position, array] : outcome.arrays) std::for_each(array.elements.begin(), array.elements.end(), check);
  }

 private:
  /// Makes the ids that this shard has found for another one valid there.
  static void publish(const Call& call, Outcome& outcome) {
    const bool lists_units = call.command == "getmapunits" || call.command == "getareaunits";
    const map_data* map = lists_units ? map_named(call.arguments[1].text.c_str()) : nullptr;
    if (map == nullptr || map->index >= UnitId::most_maps) return;
    for (auto& [position, array] : outcome.arrays) {
      for (Argument& id : array.elements) {
        if (!id.is_integer() || id.number < START_NPC_NUM || UnitId::map_of(id.number)) continue;
        const npc_data* npc = map_id2nd(static_cast<int32>(id.number));
        const NpcDefinition* definition = npc != nullptr ? context.other_shards.npcs().find(npc->exname) : nullptr;
        id.number = definition != nullptr ? first_foreign_npc_id + context.other_shards.npcs().number_of(*definition)
                                          : UnitId::handle(map->index, static_cast<int32>(id.number));
      }
    }
  }

  static bool is_here(std::int64_t id) {
    return find_map(name_of_map_index(UnitId::map_of(id).value_or(0))) != nullptr;
  }

  static map_data* map_of(std::string_view command, script_state* st) {
    const std::string name = argument_at(st, command == "bg_monster" ? 1 : 0)->text;
    const map_session_data* sd = name == "this" ? map_id2sd(st->rid) : nullptr;
    map_data* map = sd != nullptr ? map_getmapdata(block(*sd).m) : map_named(name.c_str());
    const bool is_own = map != nullptr && map->m < instance_start && !OtherShards::is_template(map->m);
    return is_own && map->index < UnitId::most_maps ? map : nullptr;
  }

  /// Clients and skills must not learn rAthena's id, so the monster appears and casts only after the change.
  int32 summon(std::string_view command, ScriptCommand original, script_state* st) {
    map_data* map = map_of(command, st);
    if (map == nullptr) return original(st);
    std::uint32_t serial = std::exchange(first_serial_, 0);
    std::uint32_t seed = std::exchange(seed_, 0);
    const bool lists_ids = command == "monster" || command == "areamonster";
    if (serial == 0 && context.other_shards.is_starting()) {
      serial = promised.promise(caller_of(*st), map->index, count_of(command, st));
      if (count_of(command, st) > 0 && lists_ids && runs_everywhere(*st)) seed = start_up_seed(*st);
    }
    const auto users = std::exchange(map->users, 0);
    // The rate also scales the skills of a new clone, which has none for its appearance.
    const auto rate = battle_config.mob_skill_rate;
    if (command != "clone") battle_config.mob_skill_rate = 0;
    const std::vector<int32> residents = ids_on_map(map->m, BL_MOB);
    const int32 before = npc_get_new_npc_id();
    const int32 result = seed != 0 && lists_ids ? summon_singly(command, original, st, seed) : original(st);
    const int32 after = npc_get_new_npc_id();
    battle_config.mob_skill_rate = rate;
    map->users += users;
    std::map<int32, int32> ids;
    for (int32 id = before + 1; id < after; ++id) {
      mob_data* monster = map_id2md(id);
      // rAthena skips the ids that restored monsters have kept, so the range may also hold older monsters.
      if (monster == nullptr || block(*monster).m != map->m || block(*monster).prev == nullptr) continue;
      if (std::find(residents.begin(), residents.end(), id) != residents.end()) continue;
      const int32 wanted = serial != 0 ? UnitId::on_map(map->index, std::uint64_t{serial} + ids.size()) : 0;
      ids[id] = renumber(*monster, *map, wanted);
      if (wanted != 0) promised.note_summoned(wanted, ids[id]);
    }
    if (ids.empty()) return result;
    const auto current = [&ids](int64 id) { return id < INT32_MAX && ids.count(id) > 0 ? ids.at(id) : id; };
    each_timer([&](int32, TimerData& timer) {
      if (timer.id > before && timer.id < after) timer.id = current(timer.id);
    });
    if (st->stack->sp > st->end) script_getdatatop(st, -1)->u.num = current(script_getdatatop(st, -1)->u.num);
    const int32 listed = lists_ids ? number_at(st, PlannedMonsters::amount_position(command)) : 0;
    for (int32 index = 0; index < listed; ++index) {
      const int64 uid = reference_uid(add_str("$@mobid"), index);
      mapreg_setreg(uid, current(mapreg_readreg(uid)));
    }
    for (const auto& [earlier, id] : ids) {
      mob_data* monster = map_id2md(id);
      if (monster == nullptr) continue;
      if (map->users > 0) clif_spawn(&block(*monster));
      mobskill_use(monster, gettick(), MSC_SPAWN);
    }
    return result;
  }

  /// Gives each monster the draws that another shard's copy of it has.
  static int32 summon_singly(std::string_view command, ScriptCommand original, script_state* st, std::uint32_t seed) {
    const std::size_t position = PlannedMonsters::amount_position(command);
    const int32 count = number_at(st, position);
    const int32 array = add_str("$@mobid");
    int32 result = SCRIPT_CMD_SUCCESS;
    std::vector<int64> ids;
    replace_argument(st, position, Argument::of(1));
    for (int32 index = 0; index < count && result == SCRIPT_CMD_SUCCESS; ++index) {
      result = draw_with_seed(PlannedMonsters::seed_of(seed, index), original, st);
      ids.push_back(mapreg_readreg(reference_uid(array, 0)));
    }
    replace_argument(st, position, Argument::of(count));
    for (std::size_t index = 0; index < ids.size(); ++index) mapreg_setreg(reference_uid(array, index), ids[index]);
    return result;
  }

  /// Takes the id `wanted` unless that is 0 or in use.
  int32 renumber(mob_data& monster, const map_data& map, int32 wanted) {
    // A successor begins elsewhere in the block, so that it does not soon repeat the id of a dead monster.
    std::uint64_t& serial = serials_.try_emplace(map.index, unix_now() / 100).first->second;
    const int32 earlier = block(monster).id;
    for (int32 tries = 0; tries <= UnitId::per_map; ++tries) {
      const int32 id = tries == 0 && wanted != 0 ? wanted : UnitId::on_map(map.index, serial++);
      if (map_blid_exists(id)) continue;
      change_id(monster, id);
      renumbered_.push_back(id);
      if (monster.guardian_data != nullptr) tell_castle(*monster.guardian_data->castle, earlier, id);
      return id;
    }
    report(std::string("Other shards cannot name a new monster, because 199,999 live on ") + map.name);
    return earlier;
  }

  static void tell_castle(guild_castle& castle, int32 earlier, int32 id) {
    for (auto& guardian : castle.guardian) {
      if (guardian.id == earlier) guardian.id = id;
    }
    std::replace(castle.temp_guardians, castle.temp_guardians + castle.temp_guardians_max, earlier, id);
  }

  std::vector<int32>& renumbered_;
  std::map<uint16, std::uint64_t> serials_;
  /// Of the call that `run` is running.
  std::uint32_t first_serial_ = 0;
  std::uint32_t seed_ = 0;
};

}  // namespace mesh
