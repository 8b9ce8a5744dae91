// Answers a start-up event's questions about the maps and monsters of other shards, which may not even run yet.
#pragma once

#include "../../pure/commands/command_table.hpp"
#include "../travel/remote_maps.hpp"
#include "map_copy.hpp"
#include "unit_ids.hpp"

namespace mesh {

/// rAthena's own command answers on a copy of the map, where the calls for the monsters in question are repeated.
class StartUpAnswers {
 public:
  using Rows = std::vector<const CommandRow*>;

  /// Call before the commands are forwarded.
  void install() {
    summons_ = local_commands({"monster", "areamonster"});
    edits_ = local_commands(
        {"setunitdata", "setunitname", "setunittitle", "sc_start", "sc_start2", "sc_start4", "sc_end", "hateffect"});
  }

  /// False for a map that no shard loads, about which rAthena is right to complain.
  static bool is_elsewhere(const std::string& map) { return is_listed_elsewhere(index_of(map)); }

  /// The id of the unit that the running command names, if that id names a map.
  static std::optional<std::int64_t> unit_of(const Rows& rows, script_state* st) {
    for (const CommandRow* row : rows) {
      const auto id = row->operand == CommandRow::Operand::unit ? argument_at(st, row->argument) : std::nullopt;
      if (id && UnitId::map_of(id->number)) return id->number;
    }
    return std::nullopt;
  }

  void note_summons(const Call& call, int32 map, std::uint32_t count) { monsters_.add(call, map, count); }

  /// For a command that `map`'s shard is to run.
  void note(const LocalCommand& command, const Rows& rows, const std::string& map, script_state* st) {
    if (command.name == "killmonster" || command.name == "killmonsterall") {
      const std::optional<std::string> event = command.name == "killmonster" ? event_of(st, "All") : std::nullopt;
      for (const std::int64_t id : monsters_.living_on(index_of(map), event)) monsters_.kill(id);
    }
    const std::optional<std::int64_t> id = unit_of(rows, st);
    if (!id) return;
    if (command.name == "unitkill") {
      monsters_.kill(*id);
    } else if (command.name == "unitwarp" || (command.name == "setunitdata" && number_at(st, 1) == UMOB_MAPID)) {
      monsters_.forget(*id);
    } else if (edits_.count(command.name) > 0) {
      monsters_.edit(*id, command.read_call(st));
    }
  }

  /// Runs a command that asks about `map` or one of its monsters. Nothing if a copy would not give its shard's answer.
  std::optional<int32> answer(const LocalCommand& command, const Rows& rows, const std::string& map, script_state* st) {
    if (!is_elsewhere(map)) return std::nullopt;
    const uint16 index = index_of(map);
    if (command.name == "mobcount") {
      return push_result(st, static_cast<int64>(monsters_.living_on(index, event_of(st, "all")).size()));
    }
    const std::optional<std::vector<std::int64_t>> ids = monsters_needed(command.name, rows, index, st);
    MapTerrains::Terrain* terrain = ids && MapCopy::has_room() ? terrains_.find(map) : nullptr;
    if (terrain == nullptr) return std::nullopt;
    const MapCopy copy(*terrain);
    try_or_report("Gave '" + caller_of(*st) + "' no answer about its monsters", [&] { copy_monsters(*ids, st->oid); });
    return command.function(st);
  }

  /// After the start-up events.
  void clear() { monsters_.clear(), terrains_.clear(); }

 private:
  static uint16 index_of(const std::string& map) {
    const std::optional<std::string> name = OtherShards::foreign_map(map);
    return name ? mapindex_name2id(name->c_str()) : 0;
  }

  /// The second argument, unless it is the command's word for every event.
  static std::optional<std::string> event_of(script_state* st, std::string_view any) {
    const std::string event = argument_at(st, 1)->text;
    return event != any ? std::optional(event) : std::nullopt;
  }

  std::optional<std::vector<std::int64_t>> monsters_needed(const std::string& command, const Rows& rows, uint16 map,
                                                           script_state* st) const {
    if (const std::optional<std::int64_t> id = unit_of(rows, st)) {
      return monsters_.find(*id) != nullptr ? std::optional(std::vector{*id}) : std::nullopt;
    }
    const bool lists_units = command == "getmapunits" || command == "getareaunits";
    if (lists_units && (number_at(st, 0) & BL_NPC) == 0) return monsters_.living_on(map);
    for (const char* name : {"checkcell", "getfreecell", "getareausers", "getareadropitem"}) {
      if (command == name) return std::vector<std::int64_t>();
    }
    return std::nullopt;
  }

  void copy_monsters(const std::vector<std::int64_t>& ids, int32 npc) const {
    const ScopedValue no_skills(battle_config.mob_skill_rate, 0);
    for (const std::int64_t id : ids) {
      if (!summon(id, npc)) continue;
      for (const Call& edit : monsters_.find(id)->edits) {
        // An edit may name a master or a target.
        for (const Argument& argument : edit.arguments) summon(argument.number, npc);
        edits_.at(edit.command).run(edit, npc);
      }
    }
  }

  /// Returns whether the monster is on the copy.
  bool summon(std::int64_t id, int32 npc) const {
    const PlannedMonsters::Monster* planned = monsters_.find(id);
    const map_data* map = planned != nullptr && planned->is_alive ? map_named(map_of(*planned).c_str()) : nullptr;
    if (map == nullptr) return false;
    if (const block_list* unit = map_id2bl(static_cast<int32>(id))) return unit->m == map->m;
    const int64 result = reference_uid(add_str("$@mobid"), 0);
    const int64 scripts_own = mapreg_readreg(result);
    mapreg_setreg(result, 0);
    {
      const SeededDraws draws(planned->summon.seed);
      summons_.at(planned->summon.command).run(planned->summon, npc);
    }
    mob_data* monster = map_id2md(static_cast<int32>(mapreg_readreg(result)));
    mapreg_setreg(result, scripts_own);
    if (monster == nullptr) return false;
    monster->npc_event[0] = '\0';
    MonsterIds::change_id(*monster, static_cast<int32>(id));
    return true;
  }

  static const std::string& map_of(const PlannedMonsters::Monster& monster) { return monster.summon.arguments[0].text; }

  PlannedMonsters monsters_;
  MapTerrains terrains_;
  std::map<std::string, LocalCommand> summons_;
  std::map<std::string, LocalCommand> edits_;
};

}  // namespace mesh
