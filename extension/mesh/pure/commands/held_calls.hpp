// Keeps calls for maps whose shard has no map-server, because it is starting, moving or failing over.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace mesh {

/// Calls for one map are sent in the order in which they were made, and each is sent once.
class HeldCalls {
 public:
  using Send = std::function<void()>;
  using IsServed = std::function<bool(const std::string& map)>;

  /// In milliseconds. A call is then sent anyway, and counts as missed if nobody receives it.
  static constexpr std::int64_t longest_wait = 5 * 60 * 1000;
  /// Fits into a volunteer's burst on the relay. Further calls are not held.
  static constexpr std::size_t most_calls = 4000;

  explicit HeldCalls(IsServed is_served) : is_served_(std::move(is_served)) {}

  void send_or_hold(const std::string& map, std::int64_t now, Send send) {
    if (is_served_(map) || held_.size() == most_calls) return send();
    held_.push_back({map, now + longest_wait, std::move(send)});
  }

  /// Call whenever a map may have become served, before any script runs, and regularly for the deadlines.
  void release(std::int64_t now) {
    for (Held& call : std::exchange(held_, {})) {
      if (now >= call.deadline || is_served_(call.map)) {
        call.send();
      } else {
        held_.push_back(std::move(call));
      }
    }
  }

 private:
  struct Held {
    std::string map;
    std::int64_t deadline;
    Send send;
  };

  IsServed is_served_;
  std::vector<Held> held_;
};

}  // namespace mesh
