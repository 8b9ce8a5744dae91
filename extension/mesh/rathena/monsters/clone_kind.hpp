// A player's clone has an entry of its own in the monster database.
#pragma once

#include "monster_stats.hpp"

namespace mesh {

class CloneKind {
  enum Field : std::uint32_t { name = 1, stats, look, skill, element, numbers };

  static auto numbers_of(s_mob_db& kind) {
    return std::tie(kind.lv, kind.option, kind.status.lhw.atk, kind.status.lhw.atk2);
  }

  static auto numbers_of(s_mob_skill& use) {
    return std::tie(use.skill_id, use.skill_lv, use.permillage, use.casttime, use.delay, use.cond1, use.cond2,
                    use.target);
  }

  /// rAthena keeps the range private, and answers only for an entry that exists.
  static bool is_for_clones(int16 number) {
    if (mob_db.exists(number)) return mob_is_clone(number) != 0;
    mob_db.put(number, std::make_shared<s_mob_db>());
    const bool answer = mob_is_clone(number) != 0;
    mob_db.erase(number);
    return answer;
  }

 public:
  static Writer encode(s_mob_db& kind) {
    Writer value;
    value.text(name, kind.jname).message(stats, encode_monster_stats(kind.status, {}));
    value.message(look, encode_monster_look(look_of(kind.vd))).number(element, kind.status.rhw.ele);
    for (const auto& use : kind.skill)
      value.message(skill, Writer().integer(1, use->state).integers(2, numbers_of(*use)));
    return value.integers(numbers, numbers_of(kind));
  }

  /// Throws `BadRecord`.
  static std::shared_ptr<s_mob_db> decode(const Reader& value, int16 number) {
    require(is_for_clones(number), "a clone has the number of a monster");
    auto kind = std::make_shared<s_mob_db>();
    kind->id = number;
    kind->sprite = kind->name = kind->jname = value.text(name, NAME_LENGTH - 1);
    kind->status = decode_monster_stats(value.message(stats), {});
    const status_data& status = kind->status;
    require(status.max_hp > 0 && status.ele_lv > 0 && status.adelay > 0 && status.speed > 0, "a clone lacks stats");
    kind->status.rhw.ele = value.number<uint8>(element, 0, ELE_ALL - 1);
    set_look(kind->vd, decode_monster_look(value.message(look)));
    value.integers(numbers, numbers_of(*kind));
    kind->base_exp = kind->job_exp = 1;
    kind->range2 = kind->range3 = AREA_SIZE;
    // rAthena may add one entry too many.
    for (const Reader& entry : value.messages(skill, MAX_MOBSKILL + 1)) {
      const auto use = std::make_shared<s_mob_skill>();
      use->state = static_cast<MobSkillState>(entry.integer(1, MSS_ANY, MSS_ANYTARGET));
      use->emotion = -1;
      entry.integers(2, numbers_of(*use));
      require(skill_db.exists(use->skill_id) && use->skill_lv >= 1 && use->skill_lv <= MAX_SKILL_LEVEL,
              "a skill is not in the skill database");
      if (kind->skill.size() < MAX_MOBSKILL) kind->skill.push_back(use);
    }
    return kind;
  }

  /// Enters the kind under the recorded number or the next free one. rAthena removes it with the clone.
  static void enter(const std::shared_ptr<s_mob_db>& kind) {
    while (mob_db.exists(kind->id)) ++kind->id;
    mob_db.put(kind->id, kind);
  }
};

}  // namespace mesh
