// An NPC's timer. It keeps running while no map-server does, and overdue labels then fire in order.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../scripts/ambient_timer.hpp"

namespace mesh {

/// A timer or `sleep` that keeps restarting within this time is recorded once, without the time of each round. After a
/// crash the current round starts again, so it can end late but never twice.
inline constexpr std::int64_t longest_unrecorded_round = 2000;

class NpcTimer {
 public:
  /// With `is_exact`, even a short round is recorded with its start.
  std::string encode(const npc_data& npc, bool is_exact) {
    if (npc.subtype != NPCTYPE_SCRIPT) return {};
    const auto& script = npc.u.scr;
    const bool is_short_round = script.timertick != 0 && script.timer == 0 && script.timerid != INVALID_TIMER &&
                                script.timer_event[0].timer <= longest_unrecorded_round;
    is_looping_ = is_short_round && round_start_ != 0 && (is_looping_ || round_start_ != script.timertick);
    round_start_ = is_short_round ? script.timertick : 0;
    if (script.timertick == 0 && script.timer == 0) return {};
    Writer value;
    value.integer(1, script.timer).flag(2, script.timertick != 0).number(4, labels(npc));
    if (script.timertick != 0 && (is_exact || !is_looping_)) value.number(3, to_unix(script.timertick));
    return value.bytes();
  }

  /// Whether the record of a running timer may stay as it is, because nobody could notice a label that fires again.
  bool may_lag(const npc_data& npc) {
    if (npc.subtype != NPCTYPE_SCRIPT) return false;
    const bool is_running = npc.u.scr.timerid != INVALID_TIMER;
    if (!std::exchange(was_running_, is_running) || !is_running) return false;
    if (block(npc).m < 0 || map_getmapdata(block(npc).m)->users > 0) return false;
    if (!is_ambient_) is_ambient_ = AmbientTimer::is_ambient(npc);
    return *is_ambient_;
  }

  /// `was_started` tells whether this process's start-up has used the timer.
  static void apply(npc_data& npc, const Reader& value, bool was_started) {
    require(npc.subtype == NPCTYPE_SCRIPT, "the NPC has no script");
    // The time on the timer when it was stopped or started, or when its last label fired.
    const auto elapsed = value.integer<int64>(1, INT32_MIN, std::int64_t{1} << 48);
    const bool is_running = value.flag(2);
    const t_tick since = value.has(3) ? std::min(to_tick(value.time(3)), gettick()) : gettick();
    require(!was_started || !value.has(4) || value.number(4) == labels(npc), "its OnTimer labels have changed");
    auto& script = npc.u.scr;
    script.rid = 0;
    npc_timerevent_stop(&npc);
    script.timer = elapsed;
    if (!is_running) return;
    npc_timerevent_start(&npc, 0);
    if (script.timerid != INVALID_TIMER) {
      settick_timer(script.timerid, get_timer(script.timerid)->tick - (script.timertick - since));
    }
    script.timertick = since != 0 ? since : 1;
  }

 private:
  static std::uint16_t labels(const npc_data& npc) {
    Fingerprint checksum;
    for (int32 index = 0; index < npc.u.scr.timeramount; ++index) checksum.add(npc.u.scr.timer_event[index].timer);
    return static_cast<std::uint16_t>(checksum.value() | 1);
  }

  t_tick round_start_ = 0;
  bool is_looping_ = false;
  bool was_running_ = false;
  std::optional<bool> is_ambient_;
};

}  // namespace mesh
