// Tells the events that a successor makes up for from new ones. Only the former can have run before the crash.
#pragma once

#include <strings.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <optional>

namespace mesh {

class CatchUp {
 public:
  /// What can start a run for the second time, in the order in which a successor is done with them.
  enum class Trigger { timer, clock, war, none };

  static bool is_war_label(const char* label) { return has_stem(label, {"OnAgitStart", "OnAgitEnd"}); }

  static bool is_clock_label(const char* label) {
    return has_stem(label, {"OnMinute", "OnClock", "OnHour", "OnDay", "OnSun", "OnMon", "OnTue", "OnWed", "OnThu",
                            "OnFri", "OnSat"});
  }

  /// Call after each round of timers, with the tick of its start.
  void end_round(std::int64_t tick, bool knows_shared_wars) {
    if (!first_round_) first_round_ = tick;
    // The first round has run all overdue timers.
    if (first_open_ == Trigger::timer) first_open_ = Trigger::clock;
    if (first_open_ == Trigger::clock && tick - *first_round_ >= slowest_poll) first_open_ = Trigger::war;
    if (first_open_ == Trigger::war && knows_shared_wars) first_open_ = Trigger::none;
  }

  /// Whether a run that begins now may have been due before the promotion.
  bool includes(Trigger trigger) const { return trigger != Trigger::none && trigger >= first_open_; }

 private:
  /// rAthena reads the clock every second, and a restored loop that ends a war can be two seconds late.
  static constexpr std::int64_t slowest_poll = 2000;

  static bool has_stem(const char* label, std::initializer_list<const char*> stems) {
    const std::size_t size = std::strcspn(label, "0123456789");
    return std::any_of(stems.begin(), stems.end(), [&](const char* stem) {
      return std::strlen(stem) == size && strncasecmp(label, stem, size) == 0;
    });
  }

  std::optional<std::int64_t> first_round_;
  Trigger first_open_ = Trigger::timer;
};

}  // namespace mesh
