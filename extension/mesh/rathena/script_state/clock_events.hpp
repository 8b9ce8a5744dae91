// Runs OnClock, OnMinute, OnHour, OnDay and weekday events exactly once, even if the minute turns during a failover.
#pragma once

#include "../../pure/scripts/minutes.hpp"
#include "../access/wrap.hpp"
#include "../scripts/label_filter.hpp"

namespace mesh {

class ClockEvents : public Module {
 public:
  /// Without a bridge that names a leader, NPCs without a map run their clock events here, as on a stock map-server.
  std::function<LabelFilter::Npcs(std::int64_t minute)> npcs_with_clock;
  /// The minute whose events the leader is running for the whole world, or 0.
  std::int64_t world_minute = 0;

  void baseline() override {
    const bool found = wrap_timer("npc_event_do_clock", [this](TimerFunc, int32, t_tick, int32, intptr_t) {
      for (const std::int64_t minute : due_minutes(last_, current_minute())) run(minute);
      return 0;
    });
    if (!found) report("Clock events may repeat after a failover: this rAthena has no timer npc_event_do_clock");
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::variables) return;
    restoration.one(key(), [&](const Key&, const Reader& value) { last_ = value.time(1) / milliseconds_per_minute; });
  }

  /// By the clock of `gettime`, which lags behind the exact one. An event must see its own minute.
  static std::int64_t current_minute() { return time(nullptr) / 60; }

  /// `previous` is the minute whose events ran last, or 0.
  static void run_labels(std::int64_t previous, std::int64_t minute, LabelFilter::Npcs npcs) {
    const auto fire = [npcs](const char* prefix, std::initializer_list<int> numbers) {
      std::string name = prefix;
      for (const int number : numbers) name += (number < 10 ? "0" : "") + std::to_string(number);
      LabelFilter::run(name, npcs);
    };
    const std::tm now = local_time(minute);
    const ClockTurn turn = clock_turn(previous == 0 ? std::nullopt : std::optional(local_time(previous)), now);
    const auto& names = script_config;
    const char* const weekdays[] = {names.timer_sunday_event_name,   names.timer_monday_event_name,
                                    names.timer_tuesday_event_name,  names.timer_wednesday_event_name,
                                    names.timer_thursday_event_name, names.timer_friday_event_name,
                                    names.timer_saturday_event_name};
    if (turn.minute) {
      fire(names.timer_minute_event_name, {now.tm_min});
      fire(names.timer_clock_event_name, {now.tm_hour, now.tm_min});
      fire(weekdays[now.tm_wday], {now.tm_hour, now.tm_min});
    }
    if (turn.hour) fire(names.timer_hour_event_name, {now.tm_hour});
    if (turn.day) fire(names.timer_day_event_name, {now.tm_mon + 1, now.tm_mday});
  }

 private:
  static constexpr std::int64_t milliseconds_per_minute = 60000;

  static Key key() { return {RecordType::world, "", "clock"}; }

  static std::tm local_time(std::int64_t minute) {
    const std::time_t seconds = minute * 60;
    std::tm parts{};
    localtime_r(&seconds, &parts);
    return parts;
  }

  void run(std::int64_t minute) {
    context.records.put(key(), Writer().number(1, minute * milliseconds_per_minute));
    run_labels(std::exchange(last_, minute), minute, npcs_with_clock(minute));
  }

  /// The latest minute whose events have run, counted from 1970.
  std::int64_t last_ = 0;
};

}  // namespace mesh
