// Decides which minutes still need their clock events.
#pragma once

#include <cstdint>
#include <ctime>
#include <optional>
#include <vector>

namespace mesh {

/// A longer gap is an outage, after which only the current minute counts, as after a restart.
inline constexpr std::int64_t longest_catch_up = 5;

/// Both arguments count minutes since 1970. `last` is the latest one whose events have run, or 0.
inline std::vector<std::int64_t> due_minutes(std::int64_t last, std::int64_t now) {
  if (now - last > longest_catch_up || last - now > longest_catch_up) return {now};
  std::vector<std::int64_t> due;
  for (std::int64_t minute = last + 1; minute <= now; ++minute) due.push_back(minute);
  return due;
}

/// Which kinds of clock events a minute has.
struct ClockTurn {
  bool minute;
  bool hour;
  bool day;
};

/// `before` is the minute whose events ran last. At its start, rAthena takes that to be 00:00 of no day.
inline ClockTurn clock_turn(const std::optional<std::tm>& before, const std::tm& now) {
  if (!before) return {now.tm_min != 0, now.tm_hour != 0, true};
  const bool day = now.tm_yday != before->tm_yday || now.tm_year != before->tm_year;
  return {true, day || now.tm_hour != before->tm_hour, day};
}

}  // namespace mesh
