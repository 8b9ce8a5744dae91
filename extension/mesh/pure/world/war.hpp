// Decides what becomes of a War of Emperium when another map-server takes over.
#pragma once

#include "../base/codec.hpp"

namespace mesh {

/// One kind of war. Times are Unix milliseconds.
struct War {
  /// What the start-up scripts asked for after consulting their schedule.
  enum class Request { none, start, end };
  enum class Outcome { peace, resume, start, end };

  /// A running war is recorded this often, so that a successor can tell how long it was interrupted.
  static constexpr std::int64_t heartbeat = 60000;
  /// After a longer interruption, the war goes on only if the schedule says so.
  static constexpr std::int64_t longest_interruption = 10 * heartbeat;
  /// A war that was ended early is not started again within this time, the longest war of the stock schedules.
  static constexpr std::int64_t longest_war = 3 * 3600000;

  bool is_running = false;
  /// When the war started or ended.
  std::int64_t changed = 0;
  std::int64_t last_seen = 0;

  static War decode(const Reader& value) { return {value.flag(1), value.time(2), value.time(3)}; }
  Writer encode() const { return Writer().flag(1, is_running).number(2, changed).number(3, last_seen); }

  /// Returns whether the record has changed.
  bool observe(bool runs_now, std::int64_t now) {
    if (runs_now == is_running && (!is_running || now - last_seen < heartbeat)) return false;
    if (runs_now != is_running) changed = now;
    is_running = runs_now;
    last_seen = now;
    return true;
  }

  /// Whether start-up scripts should see a running war.
  bool continues(std::int64_t now) const { return is_running && now - last_seen <= longest_interruption; }

  /// The stock schedules end a war at any start-up during the hour after its end, which began at `hour_start`.
  Outcome outcome(Request request, std::int64_t now, std::int64_t hour_start) const {
    if (continues(now)) return request == Request::end && changed < hour_start ? Outcome::end : Outcome::resume;
    if (is_running) return request == Request::start ? Outcome::resume : Outcome::end;
    return request == Request::start && now - changed > longest_war ? Outcome::start : Outcome::peace;
  }
};

}  // namespace mesh
