// Which monsters need a record, and what counts as a change of it. Wandering never does.
#pragma once

#include "../fights/ties.hpp"
#include "monster_record.hpp"

namespace mesh {

/// A monster that is back within this time needs no record of its death, except in a planned move.
inline constexpr std::int64_t short_respawn_delay = 10000;
/// A monster with at least this delay is as valuable as a boss.
inline constexpr std::int64_t rare_respawn_delay = 600000;

inline std::int64_t longest_delay(const spawn_data& line) { return std::int64_t{line.delay1} + line.delay2; }

inline bool was_robbed(const mob_data& monster) {
  return monster.state.steal_flag != 0 || monster.state.steal_coin_flag;
}

inline bool is_in_fight(const mob_data& monster) {
  // A looter's target is an item.
  return status_count(monster.sc) != 0 || monster.target_id >= MAX_FLOORITEM || !monster.ud.skillunits.empty();
}

/// Whether the monster of a spawn line differs from a fresh one in more than its place.
inline bool differs_from_line(const mob_data& monster) {
  const spawn_data& line = *monster.spawn;
  if (!is_alive(monster)) return longest_delay(line) > short_respawn_delay;
  return monster.status.hp != monster.status.max_hp || monster.mob_id != line.id || monster.lootitem_count != 0 ||
         was_robbed(monster) || is_in_fight(monster) || monster.state.rebirth || block(monster).m != line.m ||
         has_own_look(monster) || (monster.base_status != nullptr && line.state.size == 0 && line.level == 0);
}

/// Covers what must be in the same batch as the saves around it.
inline std::uint64_t value_fingerprint(const mob_data& monster) {
  Fingerprint print;
  print.add(is_alive(monster), block(monster).m, monster.mob_id, monster.state.steal_flag,
            monster.state.steal_coin_flag, monster.state.rebirth, reinterpret_cast<std::uintptr_t>(monster.spawn));
  Ties::add_signs(monster.ud, monster.sc, print);
  if (const TimerData* respawn = get_timer(monster.spawn_timer)) print.add(respawn->tick);
  if (monster.lootitems != nullptr && monster.lootitem_count > 0) {
    print.add_bytes(monster.lootitems, monster.lootitem_count * sizeof(s_mob_lootitem));
  }
  return print.value();
}

inline std::uint64_t state_fingerprint(mob_data& monster) {
  // Idle monsters keep using skills with shorter delays, such as emotions.
  constexpr int32 notable_delay = 10000;
  Fingerprint print;
  print.add(value_fingerprint(monster), monster.status.hp, monster.level, monster.master_id, monster.deletetimer,
            monster.special_state.ai, monster.bg_id, monster.damagetaken, monster.ud.group_id, monster.tomb_nid,
            flags_of(monster), own_options(monster), monster.target_id, monster.state.provoke_flag);
  each_status(block(monster), [&](sc_type type, const status_change_entry& entry) {
    print.add(type, entry.val1, entry.val2, entry.val3, entry.val4, timer_deadline(entry.timer));
  });
  print.add_text(SkillDelays::encode(monster, notable_delay).bytes());
  print.add_text(monster.npc_event).add_text(monster.idle_event).add_text(monster.ud.title);
  print.add_bytes(monster.name, sizeof monster.name);
  if (monster.base_status != nullptr) print.add_bytes(monster.base_status, sizeof(status_data));
  if (has_own_look(monster)) print.add_bytes(look_of(*monster.vd).data(), sizeof(MonsterLook));
  print.add_text(MonsterExtras::encode(monster).bytes())
      .add_text(encode_fork_fields<carried::Monster>(monster).bytes());
  if (monster.guardian_data != nullptr) print.add(monster.guardian_data->guild_id);
  if (is_on_scripted_walk(monster)) print.add(monster.ud.to_x, monster.ud.to_y);
  return print.value();
}

}  // namespace mesh
