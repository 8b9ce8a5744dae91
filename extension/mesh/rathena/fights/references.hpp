// Names for units and ground skills that mean the same in the next process.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// The player or one of its companions, or null.
inline block_list* unit_of(map_session_data& sd, int type) {
  const auto found = [](auto* unit) { return unit != nullptr ? &block(*unit) : nullptr; };
  switch (type) {
    case BL_PC: return &block(sd);
    case BL_PET: return found(sd.pd);
    case BL_HOM: return found(sd.hd);
    case BL_MER: return found(sd.md);
    case BL_ELEM: return found(sd.ed);
    default: return nullptr;
  }
}

inline constexpr bl_type types_of_player_units[] = {BL_PC, BL_PET, BL_HOM, BL_MER, BL_ELEM};

/// The ids of all objects of these types on a map.
inline std::vector<int32> ids_on_map(int16 map, int32 types) {
  std::vector<int32> ids;
  const auto collect = [](block_list* object, va_list arguments) -> int32 {
    va_arg(arguments, std::vector<int32>*)->push_back(object->id);
    return 0;
  };
  map_foreachinmap(collect, map, types, &ids);
  return ids;
}

/// A companion is named by its master, and a ground skill by its caster, skill and start.
class References {
 public:
  /// Empty for an id of anything but a player, a companion or a monster.
  static Writer to_unit(int32 unit_id) {
    block_list* unit = unit_id != 0 ? map_id2bl(unit_id) : nullptr;
    Writer value;
    if (unit == nullptr || (unit->type & (BL_CHAR | BL_PET)) == 0) return value;
    value.number(type, unit->type);
    if (unit->type == BL_MOB) return value.number(id, unit_id).number(identity, object_at<mob_data>(*unit).mob_id);
    const map_session_data* master = map_id2sd(battle_get_master(unit)->id);
    if (master == nullptr) return {};
    return value.number(id, master->status.account_id).number(identity, master->status.char_id);
  }

  static Writer to_ground_skill(int32 group_id) {
    const auto group = skill_id2group(group_id);
    Writer value = to_unit(group != nullptr ? group->src_id : 0);
    return value.empty() ? value : value.number(skill, group->skill_id).number(start, to_unix(group->tick));
  }

  static bool is_to_player(const Reader& reference, const map_session_data& sd) {
    return reference.number(id) == sd.status.account_id;
  }

  static s_skill_unit_group* find_ground_skill(block_list& caster, uint16 skill_id, std::int64_t start_time) {
    // Two records may have converted the same tick with slightly different offsets.
    constexpr std::int64_t tolerance = 5;
    for (const auto& group : unit_bl2ud(&caster)->skillunits) {
      if (group->skill_id == skill_id && std::abs(to_unix(group->tick) - start_time) <= tolerance) return group.get();
    }
    return nullptr;
  }

  /// For a restored monster whose id was taken.
  void renumber(int32 earlier, int32 present) { renumbered_[earlier] = present; }

  /// The id in this process, 0 for an empty reference, or nothing while the object is absent from this map.
  std::optional<int32> resolve(const Reader& reference, int16 map) const {
    if (!reference.has(type)) return 0;
    block_list* unit = reference.number(type) == BL_MOB ? find_monster(reference) : find_player_unit(reference);
    if (unit == nullptr || unit->m != map) return std::nullopt;
    if (!reference.has(skill)) return unit->id;
    const auto* group = find_ground_skill(*unit, reference.number<uint16>(skill), reference.time(start));
    return group != nullptr ? std::optional(group->group_id) : std::nullopt;
  }

 private:
  enum Field : std::uint32_t { type = 1, id, identity, skill, start };

  block_list* find_monster(const Reader& reference) const {
    const auto recorded = reference.number<int32>(id);
    const auto other = renumbered_.find(recorded);
    for (mob_data* monster : {other != renumbered_.end() ? map_id2md(other->second) : nullptr, map_id2md(recorded)}) {
      if (monster != nullptr && monster->mob_id == reference.number<int32>(identity)) return &block(*monster);
    }
    return nullptr;
  }

  static block_list* find_player_unit(const Reader& reference) {
    map_session_data* sd = map_charid2sd(reference.number<int32>(identity));
    block_list* unit = sd != nullptr ? unit_of(*sd, reference.number<int>(type)) : nullptr;
    return unit != nullptr && unit->prev != nullptr ? unit : nullptr;
  }

  std::unordered_map<int32, int32> renumbered_;
};

/// A part of a unit's state that can return only when the objects that it names are back.
struct Tie {
  static constexpr std::size_t most_references = 4;
  /// What the references have resolved to.
  using Ids = std::array<int32, most_references>;

  Writer content;
  std::array<Writer, most_references> references = {};
};

}  // namespace mesh
