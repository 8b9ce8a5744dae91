// Whether it is night, and when day and night next begin.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class Daylight {
 public:
  void collect() {
    const Writer value = encode();
    if (value.bytes() != recorded_) context.records.put(key_, recorded_.emplace(value.bytes()));
  }

  void restore(Restoration& restoration) const {
    restoration.one(key_, [](const Key&, const Reader& value) { apply(value); });
  }

  static Writer encode() {
    Writer value;
    value.flag(1, night_flag != 0);
    if (has_cycle()) value.number(2, timer_deadline(day_timer_tid)).number(3, timer_deadline(night_timer_tid));
    return value;
  }

  /// Throws `BadRecord`.
  static void apply(const Reader& value) {
    const t_tick dawn = to_tick(value.time(2));
    const t_tick dusk = to_tick(value.time(3));
    night_flag = value.flag(1);
    if (!has_cycle() || !value.has(2) || !value.has(3)) return;
    const t_tick next_dawn = reschedule(day_timer_tid, dawn);
    const t_tick next_dusk = reschedule(night_timer_tid, dusk);
    if (next_dawn != dawn || next_dusk != dusk) night_flag = next_dawn < next_dusk;
  }

 private:
  static bool has_cycle() { return day_timer_tid != INVALID_TIMER && night_timer_tid != INVALID_TIMER; }

  /// Keeps the phase of the cycle, however long no map-server has run.
  static t_tick reschedule(int32 timer, t_tick recorded) {
    const t_tick cycle = std::max<t_tick>(get_timer(timer)->interval, 1);
    const t_tick now = gettick();
    return settick_timer(timer, now + ((recorded - now) % cycle + cycle) % cycle);
  }

  const Key key_{RecordType::world, {}, "daylight"};
  std::optional<std::string> recorded_;
};

}  // namespace mesh
