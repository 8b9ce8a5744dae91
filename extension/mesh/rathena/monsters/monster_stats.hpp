// The stats and the look of a monster, where they differ from the monster database.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// Calls `visit(field, member, low, high)` for each stat. The limits narrow those of the member's type.
template <typename Status, typename Visit>
void each_monster_stat(Status& status, Visit visit) {
  constexpr std::int64_t least = std::numeric_limits<int32>::min();
  constexpr std::int64_t most = std::numeric_limits<uint32>::max();
  visit(1, status.max_hp, 1, most);
  visit(2, status.max_sp, 0, most);
  visit(3, status.str, 0, most);
  visit(4, status.agi, 0, most);
  visit(5, status.vit, 0, most);
  visit(6, status.int_, 0, most);
  visit(7, status.dex, 0, most);
  visit(8, status.luk, 0, most);
  visit(9, status.batk, 0, most);
  visit(10, status.rhw.atk, 0, most);
  visit(11, status.rhw.atk2, 0, most);
  visit(12, status.rhw.range, 0, most);
  visit(13, status.matk_min, 0, most);
  visit(14, status.matk_max, 0, most);
  visit(15, status.speed, 0, most);
  visit(16, status.amotion, 0, most);
  visit(17, status.adelay, 0, most);
  visit(18, status.dmotion, 0, most);
  visit(19, status.mode, least, most);
  visit(20, status.hit, least, most);
  visit(21, status.flee, least, most);
  visit(22, status.cri, least, most);
  visit(23, status.flee2, least, most);
  visit(24, status.def, least, most);
  visit(25, status.mdef, least, most);
  visit(26, status.def2, least, most);
  visit(27, status.mdef2, least, most);
  visit(28, status.res, least, most);
  visit(29, status.mres, least, most);
  visit(30, status.aspd_rate, least, most);
  visit(31, status.def_ele, 0, ELE_ALL - 1);
  visit(32, status.ele_lv, 1, MAX_ELE_LEVEL);
  visit(33, status.size, 0, SZ_ALL - 1);
  visit(34, status.race, 0, RC_ALL - 1);
}

/// Zero is a valid stat but an absent field, so values from zero upwards are stored plus one.
inline Writer encode_monster_stats(const status_data& status, const status_data& standard) {
  std::array<std::int64_t, 35> standard_values{};
  each_monster_stat(standard, [&](std::uint32_t field, std::int64_t stat, std::int64_t, std::int64_t) {
    standard_values.at(field) = stat;
  });
  Writer value;
  each_monster_stat(status, [&](std::uint32_t field, std::int64_t stat, std::int64_t, std::int64_t) {
    if (stat != standard_values[field]) value.integer(field, stat >= 0 ? stat + 1 : stat);
  });
  return value;
}

inline status_data decode_monster_stats(const Reader& value, status_data status) {
  each_monster_stat(status, [&](std::uint32_t field, auto& member, std::int64_t low, std::int64_t high) {
    const std::int64_t stored = value.integer(field);
    if (stored == 0) return;
    const std::int64_t stat = stored > 0 ? stored - 1 : stored;
    member = static_cast<std::remove_reference_t<decltype(member)>>(stat);
    require(stat >= low && stat <= high && stat == member, "a stat is out of range");
  });
  status.hp = status.max_hp;
  status.sp = status.max_sp;
  return status;
}

/// The sprite, followed by the parts that a monster with a player's sprite shows.
using MonsterLook = std::array<int32, 12>;

template <typename View>
auto look_parts(View& view) {
  if constexpr (has_look_array<View>) {
    return std::tuple_cat(std::tie(view.look[LOOK_BASE]), garments_of(view), std::tie(view.sex));
  } else {
    return std::tuple_cat(std::tie(view.class_), garments_of(view), std::tie(view.sex));
  }
}

inline bool has_own_look(const mob_data& monster) { return monster.vd != nullptr && monster.vd != &monster.db->vd; }

inline MonsterLook look_of(const view_data& view) {
  return std::apply([](auto... parts) { return MonsterLook{static_cast<int32>(parts)...}; }, look_parts(view));
}

inline Writer encode_monster_look(const MonsterLook& look) {
  Writer value;
  for (std::uint32_t part = 0; part < look.size(); ++part) value.integer(part + 1, look[part]);
  return value;
}

inline MonsterLook decode_monster_look(const Reader& value) {
  MonsterLook look{};
  for (std::uint32_t part = 0; part < look.size(); ++part) look[part] = value.integer<int32>(part + 1);
  const int32 sprite = look.front();
  require(sprite >= 0 && sprite <= UINT16_MAX &&
              (mobdb_checkid(sprite) || npcdb_checkid(sprite) || homdb_checkid(sprite) || pcdb_checkid(sprite) ||
               mercenary_db.exists(sprite) || elemental_db.exists(sprite)),
          "the sprite is unknown");
  require(look.back() == SEX_FEMALE || look.back() == SEX_MALE, "the sex is out of range");
  return look;
}

inline void set_look(view_data& view, const MonsterLook& look) {
  const int32* next = look.data();
  std::apply([&](auto&... parts) { ((parts = static_cast<std::remove_reference_t<decltype(parts)>>(*next++)), ...); },
             look_parts(view));
}

}  // namespace mesh
