// What recent play has left on a player: delays, idle times, the last kill, and triggered bonuses of equipment.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../access/context.hpp"

namespace mesh {

class PlayerTraces {
 public:
  static Writer encode(map_session_data& sd) {
    Writer value;
    const t_tick now = gettick();
    std::uint32_t field = first_delay;
    for (const t_tick* end : delays_of(sd)) value.number(field++, *end > now ? to_unix(*end) : 0);
    field = first_idle_time;
    for (const time_t* since : idle_times_of(sd)) value.number(field++, std::max<time_t>(*since, 0));
    const bool has_fought = sd.canlog_tick != 0 && now - sd.canlog_tick <= battle_config.prevent_logout;
    value.number(fight, has_fought ? to_unix(sd.canlog_tick) : 0);
    value.integer(killer, sd.killerrid).integer(victim, sd.killedrid).integer(victim_unit, sd.killedgid);
    value.number(direction, sd.ud.dir).number(head, sd.head_dir).number(potions, sd.potion_success_counter);
    value.flag(was_spared, sd.state.snovice_dead_flag);
    value.number(dance, sd.skill_id_dance).number(dance_level, sd.skill_lv_dance);
    value.number(song, sd.skill_id_song).number(song_level, sd.skill_lv_song);
    each_bonus(sd, [&](auto&, s_autobonus& entry, std::uint64_t name) {
      const std::int64_t deadline = timer_deadline(entry.active);
      if (deadline != 0) value.message(bonus, Writer().number(1, name).number(2, deadline));
    });
    return value;
  }

  /// Throws `BadRecord`.
  explicit PlayerTraces(const Reader& value)
      : fight_(value.time(fight)),
        kills_{value.integer<int32>(killer), value.integer<int32>(victim), value.integer<int32>(victim_unit)},
        direction_(value.number<uint8>(direction, 0, DIR_MAX - 1)),
        head_(value.number<uint8>(head)),
        potions_(value.number<uint8>(potions, 0, 10)),
        was_spared_(value.flag(was_spared)),
        dance_{value.number<uint16>(dance), value.number<uint16>(dance_level)},
        song_{value.number<uint16>(song), value.number<uint16>(song_level)} {
    for (std::uint32_t index = 0; index < delays_.size(); ++index) delays_[index] = value.time(first_delay + index);
    for (std::uint32_t index = 0; index < idle_times_.size(); ++index) {
      idle_times_[index] = value.number<std::uint32_t>(first_idle_time + index);
    }
    for (const Reader& entry : value.messages(bonus, 3 * MAX_PC_BONUS)) bonuses_[entry.number(1)] = entry.time(2);
  }

  /// After the equipment's scripts have run. The caller calculates the player's stats again.
  void apply(map_session_data& sd) const {
    const t_tick now = gettick();
    for (std::size_t index = 0; index < delays_.size(); ++index) {
      if (delays_[index] != 0) *delays_of(sd)[index] = std::min(to_tick(delays_[index]), now + longest_delay);
    }
    for (std::size_t index = 0; index < idle_times_.size(); ++index) {
      if (idle_times_[index] != 0) *idle_times_of(sd)[index] = std::min(idle_times_[index], time(nullptr));
    }
    sd.canlog_tick = fight_ != 0 ? std::min(to_tick(fight_), now) : 0;
    std::tie(sd.killerrid, sd.killedrid, sd.killedgid) = kills_;
    sd.ud.dir = direction_;
    sd.head_dir = head_;
    sd.potion_success_counter = potions_;
    sd.state.snovice_dead_flag = was_spared_;
    if (has_learnt(sd, dance_)) std::tie(sd.skill_id_dance, sd.skill_lv_dance) = dance_;
    if (has_learnt(sd, song_)) std::tie(sd.skill_id_song, sd.skill_lv_song) = song_;
    each_bonus(sd, [&](auto& list, s_autobonus& entry, std::uint64_t name) {
      const auto found = bonuses_.find(name);
      if (found == bonuses_.end() || to_tick(found->second) <= now || entry.active != INVALID_TIMER) return;
      const t_tick end = std::min<t_tick>(to_tick(found->second), now + entry.duration);
      entry.active = add_timer(end, pc_endautobonus, block(sd).id, reinterpret_cast<intptr_t>(&list));
    });
  }

 private:
  enum Field : std::uint32_t {
    fight = 1,
    killer,
    victim,
    victim_unit,
    direction,
    head,
    potions,
    was_spared,
    dance,
    dance_level,
    song,
    song_level,
    bonus,
    first_idle_time = 20,
    first_delay = 30,
  };

  /// With its level.
  using Skill = std::pair<uint16, uint16>;

  static constexpr t_tick longest_delay = 60 * 60 * 1000;

  static std::array<t_tick*, 7> delays_of(map_session_data& sd) {
    return {&sd.canuseitem_tick,  &sd.canusecashfood_tick, &sd.canequip_tick, &sd.cantalk_tick,
            &sd.cansendmail_tick, &sd.equipswitch_tick,    &sd.ud.canact_tick};
  }

  static std::array<time_t*, 3> idle_times_of(map_session_data& sd) {
    return {&sd.idletime, &sd.idletime_hom, &sd.idletime_mer};
  }

  static bool has_learnt(map_session_data& sd, Skill skill) {
    return skill.second > 0 && skill_db.exists(skill.first) && pc_checkskill(&sd, skill.first) >= skill.second;
  }

  /// Calls `visit(list, entry, name)`. A name stands for the entry's script, so that no script text travels.
  template <typename Visit>
  static void each_bonus(map_session_data& sd, Visit visit) {
    int kind = 0;
    for (auto* list : {&sd.autobonus, &sd.autobonus2, &sd.autobonus3}) {
      ++kind;
      for (const auto& entry : *list) {
        if (entry->bonus_script == nullptr) continue;
        visit(*list, *entry, Fingerprint().add(kind, entry->pos).add_text(entry->bonus_script).value());
      }
    }
  }

  std::int64_t fight_;
  std::tuple<int32, int32, int32> kills_;
  uint8 direction_;
  uint8 head_;
  uint8 potions_;
  bool was_spared_;
  Skill dance_;
  Skill song_;
  std::array<std::int64_t, 7> delays_{};
  std::array<time_t, 3> idle_times_{};
  std::map<std::uint64_t, std::int64_t> bonuses_;
};

}  // namespace mesh
