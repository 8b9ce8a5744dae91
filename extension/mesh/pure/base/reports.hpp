// Warnings that wait to be sent to the node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace mesh {

/// The node knows reports about limits and waits by their first words, and shows them in `status`, `setup` and `deploy`.
class Reports {
 public:
  static constexpr std::size_t longest = 300;
  /// A new world can invalidate thousands of records, and a few examples are enough for the operator.
  static constexpr std::size_t most_waiting = 20;
  /// How often a lasting use of most of a limit is reported, in milliseconds.
  static constexpr std::int64_t near_interval = 600000;

  void add(std::string_view text) {
    if (waiting_.size() == most_waiting) {
      ++omitted_;
      return;
    }
    waiting_.push_back(printable(text));
  }

  /// Something was refused because of a limit. The text names the variable, script or player. Of several, the first counts.
  void exceeded(const std::string& text) {
    if (exceeded_.empty()) exceeded_ = printable("Beyond a limit: " + text);
  }

  /// Scripts have been waiting for long. Of several, the last counts.
  void note_wait(const std::string& text) { wait_ = printable("Waiting: " + text); }

  /// From 80% on, reports `subject()` with the figures. Of several, the nearest to its limit counts.
  template <typename Subject>
  void measure(std::size_t used, std::size_t limit, const char* unit, Subject subject) {
    const std::size_t percent = 100 * used / limit;
    if (percent < 80 || percent <= nearest_percent_ || used > limit) return;
    nearest_percent_ = percent;
    nearest_ = printable("Near a limit: " + std::to_string(used) + " of " + std::to_string(limit) + " " + unit +
                         " for " + subject());
  }

  std::vector<std::string> take(std::int64_t now = 0) {
    if (omitted_ > 0) waiting_.push_back(std::to_string(std::exchange(omitted_, 0)) + " more warnings were omitted");
    if (!exceeded_.empty()) waiting_.push_back(std::exchange(exceeded_, {}));
    if (!wait_.empty()) waiting_.push_back(std::exchange(wait_, {}));
    if (nearest_percent_ > 0 && now >= next_near_) {
      waiting_.push_back(nearest_);
      nearest_percent_ = 0;
      next_near_ = now + near_interval;
    }
    return std::exchange(waiting_, {});
  }

 private:
  /// Names come from other hosts, so anything but printable ASCII is replaced before it reaches a terminal.
  static std::string printable(std::string_view text) {
    std::string line(text.substr(0, longest));
    for (char& character : line) {
      if (character == '\t') character = ' ';
      if (character < ' ' || character > '~') character = '?';
    }
    return line;
  }

  std::vector<std::string> waiting_;
  std::size_t omitted_ = 0;
  std::string exceeded_;
  std::string wait_;
  std::string nearest_;
  std::size_t nearest_percent_ = 0;
  std::int64_t next_near_ = 0;
};

}  // namespace mesh
