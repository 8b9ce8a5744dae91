// Whom a unit attacks, and the hits of its skills that are still to come.
#pragma once

#include "references.hpp"

namespace mesh {

class Targets {
 public:
  static void collect(block_list& unit, std::vector<Tie>& ties) {
    const unit_data& data = *unit_bl2ud(&unit);
    const int32* chosen = chosen_by(unit);
    const int32 target = chosen != nullptr ? *chosen : data.state.attack_continue ? data.target : 0;
    if (target == 0) return;
    Tie tie{{}, {References::to_unit(target)}};
    if (const mob_data* monster = map_id2md(unit.id)) {
      tie.content.flag(provoked, monster->state.provoke_flag == target).flag(angry, monster->state.aggressive);
    }
    ties.push_back(std::move(tie));
  }

  /// rAthena checks at each blow whether the target is an enemy.
  static void resume(block_list& unit, const Reader& value, const Tie::Ids& ids) {
    block_list* target = map_id2bl(ids[0]);
    if (target == nullptr || target->prev == nullptr || status_get_hp(&unit) == 0) return;
    if (mob_data* monster = map_id2md(unit.id)) {
      // In older versions, this also sets how far the monster gives chase.
      mob_target(monster, target, distance_bl(&unit, target));
      monster->state.provoke_flag = value.flag(provoked) ? target->id : 0;
      monster->state.aggressive = value.flag(angry);
      monster->state.skillstate = value.flag(angry) ? MSS_FOLLOW : MSS_RUSH;
    }
    if (int32* chosen = chosen_by(unit)) {
      *chosen = target->id;
    } else if (is_idle(unit)) {
      unit_attack(&unit, target->id, 1);
    }
  }

 private:
  enum Field : std::uint32_t { provoked = 1, angry };

  /// Null for a unit that a client steers.
  static int32* chosen_by(block_list& unit) {
    switch (unit.type) {
      case BL_MOB: return &object_at<mob_data>(unit).target_id;
      case BL_PET: return &object_at<pet_data>(unit).target_id;
      case BL_ELEM: return &object_at<s_elemental_data>(unit).target_id;
      default: return nullptr;
    }
  }

  static bool is_idle(block_list& unit) {
    const unit_data& data = *unit_bl2ud(&unit);
    map_session_data* sd = map_id2sd(unit.id);
    if (sd != nullptr && (pc_cant_act(sd) || pc_issit(sd))) return false;
    return data.target == 0 && data.walktimer == INVALID_TIMER && data.skilltimer == INVALID_TIMER;
  }
};

class DelayedHits {
  /// Newer versions have a function of the same name.
  using Hit = struct skill_timerskill;

  enum Field : std::uint32_t { due = 1, numbers };

  static auto numbers_of(Hit& hit) { return std::tie(hit.skill_id, hit.skill_lv, hit.x, hit.y, hit.type, hit.flag); }

 public:
  static void collect(block_list& unit, std::vector<Tie>& ties) {
    for (Hit* hit : unit_bl2ud(&unit)->skilltimerskill) {
      if (hit == nullptr) continue;
      const Writer target = References::to_unit(hit->target_id);
      if (target.empty() && hit->target_id != 0) continue;
      ties.push_back({Writer().number(due, timer_deadline(hit->timer)).integers(numbers, numbers_of(*hit)), {target}});
    }
  }

  /// An overdue hit may have landed before a crash. Throws `BadRecord`.
  static void resume(block_list& unit, const Reader& value, const Tie::Ids& ids) {
    Hit hit{};
    value.integers(numbers, numbers_of(hit));
    require(skill_db.exists(hit.skill_id), "a skill is not in the skill database");
    const t_tick tick = to_tick(value.time(due));
    if (tick <= gettick()) return;
    skill_addtimerskill(&unit, tick, ids[0], hit.x, hit.y, hit.skill_id, hit.skill_lv, hit.type, hit.flag);
  }
};

}  // namespace mesh
