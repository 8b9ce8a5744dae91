// When a monster may use each of its skills again.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// Older versions keep the time of the use, and newer ones the end of the delay. The record has the same time.
class SkillDelays {
 public:
  static Writer encode(const mob_data& monster, int32 shortest = 0) {
    Writer value;
    const auto& skills = monster.db->skill;
    for (std::size_t index = 0; index < std::min<std::size_t>(skills.size(), MAX_MOBSKILL); ++index) {
      const t_tick tick = monster.skilldelay[index];
      if (tick == 0 || skills[index]->delay < shortest || tick + skills[index]->delay <= gettick()) continue;
      value.message(1, Writer().number(1, index).number(2, skills[index]->skill_id).number(3, to_unix(tick)));
    }
    return value;
  }

  SkillDelays() = default;

  /// Throws `BadRecord`.
  explicit SkillDelays(const Reader& value) {
    for (const Reader& entry : value.messages(1, MAX_MOBSKILL)) {
      delays_.push_back({entry.number(1, 0, MAX_MOBSKILL - 1), entry.number<uint16>(2), entry.time(3)});
    }
  }

  /// A deploy may have changed the list of skills.
  void apply(mob_data& monster) const {
    const auto& skills = monster.db->skill;
    for (const auto& [index, skill, time] : delays_) {
      if (index < skills.size() && skills[index]->skill_id == skill) monster.skilldelay[index] = to_tick(time);
    }
  }

 private:
  struct Delay {
    std::size_t index;
    uint16 skill;
    std::int64_t time;
  };

  std::vector<Delay> delays_;
};

}  // namespace mesh
