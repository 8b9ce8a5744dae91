// Lets the timers that look at all players, monsters or ground skills share their wake-ups with the checkpoints.
#pragma once

#include "wrap.hpp"

namespace mesh {

class RoutineTimers {
 public:
  /// How often these timers and the modules' scans run in a shard that rests.
  static constexpr t_tick rest_interval = 1000;

  /// All shards follow the wall clock, so that their batches share the nodes' wake-ups and disk writes.
  static t_tick next_beat(t_tick now, t_tick interval) { return now + interval - (to_unix(now) - lag) % interval; }

  /// Call after start-up. A fork's own timers keep their pace, because they may count their runs.
  void find() {
    for (const char* name : {"mob_ai_hard", "mob_ai_lazy", "pet_ai_hard", "elemental_ai_timer", "skill_unit_timer",
                             "status_natural_heal_timer", "party_send_xy_timer", "bg_send_xy_timer",
                             "npc_event_do_clock", "mesh_world_clock"}) {
      const TimerFunc function = running_timer_function(name);
      each_timer([&](int32 id, const TimerData& timer) {
        const bool fits = timer.type == TIMER_INTERVAL && rest_interval % timer.interval == 0;
        if (fits && timer.func == function) timers_.emplace_back(id, function);
      });
    }
  }

  /// Call when the timers up to `now` have run. Only a rest makes a timer late.
  void align(t_tick now, bool rests) const {
    for (const auto& [id, function] : timers_) {
      const TimerData& timer = *get_timer(id);
      if (timer.func != function || timer.type != TIMER_INTERVAL) continue;
      const t_tick beat = next_beat(now, rests ? rest_interval : timer.interval);
      if (rests ? beat != timer.tick : beat < timer.tick) settick_timer(id, beat);
    }
  }

 private:
  /// Behind the full second. Clock events read `time`, which is a few milliseconds late.
  static constexpr t_tick lag = 100;

  std::vector<std::pair<int32, TimerFunc>> timers_;
};

}  // namespace mesh
