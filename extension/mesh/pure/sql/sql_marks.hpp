// Lets home recognise a statement that it has already run, for this map-server or for one that has crashed.
#pragma once

#include <algorithm>
#include <initializer_list>

#include "../records/message.hpp"

namespace mesh {

/// RunMark.swift specifies the marks. Times are Unix microseconds.
class SqlMarks {
 public:
  /// Ends the catching up of a map-server that never hears from a bridge.
  static constexpr std::uint64_t catch_up_time = 300'000'000;

  /// `restored` is `time()` at the earlier map-server's checkpoint, or 0. With `is_doubtful`, a volunteer may have chosen it.
  SqlMarks(std::uint64_t author, std::uint64_t restored, bool is_doubtful, std::uint64_t now)
      : author_(author),
        restored_(restored),
        caught_up_at_(now + catch_up_time),
        time_(is_doubtful ? now : std::max(restored, now)),
        is_doubtful_(is_doubtful) {}

  /// No earlier statement has a later time. Belongs in each checkpoint.
  std::uint64_t time() const { return time_; }

  /// For a script that cannot wait. Only a run that `is_overdue` may get the answers of a lost run.
  std::string next(std::uint64_t source, std::uint64_t minute, bool is_overdue, std::uint64_t now) {
    if (now >= caught_up_at_) restored_ = 0;
    const std::uint64_t restored = is_overdue ? restored_ : 0;
    time_ = std::max(time_ + 1, now);
    return encode({source, author_, time_, restored, minute}, needs_receipt | is_doubtful_ << 1);
  }

  /// For a statement that may be sent again, by this map-server or a successor. `source` is unique in the game.
  std::string ticket(std::uint64_t source, bool is_repeated, std::uint64_t now) {
    time_ = std::max(time_ + 1, now);
    return encode({source, author_ + time_, time_, is_repeated, 0}, needs_receipt | is_ticket);
  }

 private:
  enum Flag { needs_receipt = 1, is_ticket = 4 };

  static std::string encode(std::initializer_list<std::uint64_t> numbers, int flags) {
    std::string mark;
    for (const std::uint64_t number : numbers) {
      mark +=
          little_endian(static_cast<std::uint32_t>(number)) + little_endian(static_cast<std::uint32_t>(number >> 32));
    }
    return mark + static_cast<char>(flags);
  }

  std::uint64_t author_;
  std::uint64_t restored_;
  std::uint64_t caught_up_at_;
  std::uint64_t time_;
  bool is_doubtful_;
};

}  // namespace mesh
