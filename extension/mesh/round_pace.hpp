// Limits how often the main loop writes to a whole crowd.
#pragma once

#include <algorithm>
#include <chrono>

namespace mesh {

/// A round costs time for each player who gets output, however many have acted. A single map-server's `send` calls
/// make its rounds longer and fewer. Without them, each step in a street would get a round of its own.
class RoundPace {
 public:
  using Clock = std::chrono::steady_clock;

  /// How long to rest after a round with output for so many players.
  Clock::duration rest_after(int players, Clock::time_point now) {
    Clock::duration rest = began_ + std::min<Clock::duration>(players * per_player, longest_round) - now;
    if (rest < shortest_rest) rest = {};
    began_ = now + rest;
    return rest;
  }

 private:
  /// About the time of one `send`.
  static constexpr std::chrono::microseconds per_player{15};
  /// rAthena's timers are no finer than this.
  static constexpr std::chrono::milliseconds longest_round{20};
  static constexpr std::chrono::milliseconds shortest_rest{1};

  Clock::time_point began_;
};

}  // namespace mesh
