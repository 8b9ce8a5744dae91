// The interface between the extension's main loop and the modules that each keep one kind of state.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "../base/codec.hpp"
#include "../base/reports.hpp"
#include "frame.hpp"
#include "store.hpp"

namespace mesh {

/// The time that a module may spend in one slice of its scan.
class Budget {
 public:
  explicit Budget(std::chrono::microseconds length) : end_(std::chrono::steady_clock::now() + length) {}

  /// Reads the clock, so ask once per few dozen objects.
  bool spent() const { return std::chrono::steady_clock::now() >= end_; }

 private:
  std::chrono::steady_clock::time_point end_;
};

/// Every module sees every phase, in this order.
enum class Phase {
  /// The records have arrived. OnInterIfInit has run; castle data and OnAgitInit may still be outstanding.
  early,
  /// From here on the start-up events have run, and all phases follow without a timer or packet between them.
  variables,
  instances,
  maps,
  npcs,
  monsters,
  items,
  scripts,
  players,
  done,
};

/// Applies the records of an earlier map-server. Records stay in the store until they are dropped or erased.
class Restoration {
 public:
  Restoration(Store& store, Reports& reports, bool has_earlier_state, bool is_partial)
      : store_(store), reports_(reports), has_earlier_state_(has_earlier_state), is_partial_(is_partial) {}

  /// False on the first start of a shard.
  bool has_earlier_state() const { return has_earlier_state_; }
  /// Only bosses and variables were sent, so the absence of another record means nothing.
  bool is_partial() const { return is_partial_; }

  /// Calls `apply(key, reader)` for each record of a type, in key order. If `apply` throws `BadRecord`, the record is
  /// dropped, so validate everything before changing the game. `apply` may change the store.
  template <typename Apply>
  void each(RecordType type, Apply apply) {
    for (const Key& key : store_.keys(type)) one(key, apply);
  }

  /// Like `each`, for one record. Returns whether the record exists and was applied.
  template <typename Apply>
  bool one(const Key& key, Apply apply) {
    const std::string* stored = store_.find(key);
    if (stored == nullptr) return false;
    const std::string value = *stored;
    try {
      require((key.map + key.name).find('\0') == std::string::npos, "the key contains a NUL");
      // The node's mark for a record that it has refused.
      require(value != std::string(1, '\0'), "a class 0 host does not take it over from a volunteer");
      apply(key, Reader(value));
    } catch (const BadRecord& error) {
      drop(key, error.what());
      return false;
    }
    ++applied_;
    return true;
  }

  void drop(const Key& key, const std::string& reason) {
    reports_.add("Dropped " + key.description() + ": " + reason);
    store_.erase(key);
    ++dropped_;
  }

  std::uint32_t applied() const { return applied_; }
  std::uint32_t dropped() const { return dropped_; }

 private:
  Store& store_;
  Reports& reports_;
  bool has_earlier_state_;
  bool is_partial_;
  std::uint32_t applied_ = 0;
  std::uint32_t dropped_ = 0;
};

/// Modules exist only in a map-server that a node started. Except for `install`, `sent_frame` and the reload calls, the
/// methods run between timers and packets, never inside a script or another rAthena function.
class Module {
 public:
  virtual ~Module() = default;

  /// Before databases and scripts are loaded. Wrap script commands and `@` commands here.
  virtual void install() {}

  /// After `install`, and before scripts are loaded. A template skips it, and each of its forks calls it. So read the
  /// environment and use SQL connections from here on only.
  virtual void configure() {}

  /// After `configure`, when rAthena has read the `mapreg` table, and before OnInit.
  virtual void before_start_up() {}

  /// After OnInit and before any timer. Note what the scripts alone produce, and wrap timers here.
  virtual void baseline() {}

  /// A standby's timers were all postponed by this time. Postpone ticks that rAthena stores elsewhere likewise.
  virtual void postpone(std::int64_t /*milliseconds*/) {}

  /// Asked in every round between `Phase::early` and the other phases, once the start-up events have run and a bridge
  /// has said `hello`. The restore waits until all modules have returned true.
  virtual bool prepare(Restoration&) { return true; }

  /// Runs once per process for each phase, also when there is no earlier state.
  virtual void restore(Phase, Restoration&) {}

  /// Every 100 ms after the restore: record a slice of the changes that hold no value, such as places and HP. While the
  /// shard rests, only once a second, so call `keep_awake` if work is left.
  virtual void scan(const Budget&) {}

  /// Record every change of value since the last call. Runs within 100 ms of a round, and before any batch with value.
  virtual void checkpoint() {}

  /// Before a planned exit and after a last `checkpoint`: record everything exactly.
  virtual void seal() {}

  /// In every round of the main loop while playing: before the timers that are due at `now`, and after them, before
  /// rAthena sends what it has written to its clients.
  virtual void before_timers(std::int64_t /*now*/) {}
  virtual void after_timers() {}

  /// In every round at any stage, before its batch ends. Returns whether the next round must follow at once.
  virtual bool before_commit() { return false; }

  /// Asked in every round after the signal to stop. For a limited time, the game goes on while a module says so.
  virtual bool wants_more_play() { return false; }

  /// Asked again and again before a planned exit, for a limited time in which no timer runs and no client is read.
  virtual bool delays_exit() { return false; }

  /// Around `@reloadscript`, which frees all NPCs and monsters and runs OnInit again. No scan runs in between.
  virtual void before_reload() {}
  virtual void after_reload() {}

  /// Around rAthena's handling of a frame from the char-server, at any stage.
  virtual void before_frame(Frame&) {}
  virtual void after_frame(const Frame&) {}

  /// rAthena has just written a frame to the char-link, possibly deep inside another function. Send no frame from here.
  virtual void sent_frame(Frame&) {}

  /// The link was lost, and frames may have been lost with it. A `checkpoint` follows.
  virtual void reconnected() {}
};

}  // namespace mesh
