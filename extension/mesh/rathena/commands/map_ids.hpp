// Numbers maps for scripts by rAthena's map index, which all shards share, instead of by the order of loading.
#pragma once

#include "../forwarding/unit_ids.hpp"

namespace mesh {

/// A script's id is one less than the index, so that it begins at 0.
class MapIds {
 public:
  /// Call before `Forwarding::install`.
  static void install() {
    if (!context.other_shards.are_expected()) return;
    wrap_script_command("mapname2id", [](ScriptCommand original, script_state* st) -> int32 {
      const std::string name = argument_at(st, 0)->text;
      if (map_named(name.c_str()) == nullptr && !OtherShards::foreign_map(name)) return original(st);
      return push_result(st, mapindex_name2id(name.c_str()) - 1);
    });
    wrap_script_command("mapid2name", [](ScriptCommand, script_state* st) -> int32 {
      return push_value(st, Argument::of(name_of_map_index(std::int64_t{script_getnum(st, 2)} + 1)));
    });
    wrap_script_command("getunitdata", &read_unit);
    wrap_script_command("setunitdata", &change_unit);
  }

 private:
  /// Like rAthena, takes 0 for the script's player.
  static const block_list* unit_in(script_state* st) {
    const int32 id = script_getnum(st, 2);
    return map_id2bl(id != 0 ? id : st->rid);
  }

  /// Which of a unit's data is its map.
  static std::optional<std::uint32_t> map_field(const block_list* unit) {
    switch (unit != nullptr ? unit->type : BL_NUL) {
      case BL_MOB: return UMOB_MAPID;
      case BL_HOM: return UHOM_MAPID;
      case BL_PET: return UPET_MAPID;
      case BL_MER: return UMER_MAPID;
      case BL_ELEM: return UELE_MAPID;
      case BL_NPC: return UNPC_MAPID;
      default: return std::nullopt;
    }
  }

  static int32 read_unit(ScriptCommand original, script_state* st) {
    const block_list* unit = unit_in(st);
    script_data array = argument_data(st, 1);
    const int32 result = original(st);
    const std::optional<std::uint32_t> field = map_field(unit);
    if (result != SCRIPT_CMD_SUCCESS || !field || unit->m < 0 || !data_isreference(&array)) return result;
    Argument values{Argument::Kind::integer_array};
    values.elements.emplace_back(Argument::of(map_getmapdata(unit->m)->index - 1)).offset = *field;
    // rAthena fills the array from its start, whichever element the script names.
    array.u.num = reference_getid(&array);
    ScriptArray(st, array).write(values);
    return result;
  }

  static int32 change_unit(ScriptCommand original, script_state* st) {
    if (map_field(unit_in(st)) != static_cast<std::uint32_t>(script_getnum(st, 3))) return original(st);
    const Argument value = *argument_at(st, 2);
    const std::string name = value.is_text() ? value.text : name_of_map_index(std::int64_t{script_getnum(st, 4)} + 1);
    if (OtherShards::foreign_map(name)) return report_miss(*st, "setunitdata", name), SCRIPT_CMD_SUCCESS;
    const map_data* map = map_named(name.c_str());
    replace_argument(st, 2, Argument::of(map != nullptr ? map->m : -1));
    return original(st);
  }
};

}  // namespace mesh
