// Suspends a script inside a command until another shard has answered.
#pragma once

#include "script_runs.hpp"

namespace mesh {

/// The character of the script's player, or 0.
inline std::uint32_t actor_in(const script_state& st) {
  const map_session_data* sd = map_id2sd(st.rid);
  return sd != nullptr ? sd->status.char_id : 0;
}

/// rAthena runs the command again when the script wakes. The command's wrapper then calls `proceed`.
class ScriptWaits {
 public:
  using Continuation = std::function<int32(script_state*)>;
  /// Wakes the script, if it still exists, and makes the continuation the rest of its command.
  using Waker = std::function<void(Continuation)>;

  bool is_waiting(const script_state* st) const { return st->state == RERUNLINE && waits_.count(st->id) > 0; }

  /// Sends a request and suspends the script. If it cannot be sent, `rest` runs at once, without answers.
  int32 await_answers(script_state* st, Topic topic, const Destination& to, std::string_view body,
                      std::function<int32(script_state*, const Answers&)> rest) {
    const uint32 id = st->id;
    const std::uint64_t serial = ++last_serial_;
    const bool is_sent = context.relay.ask(
        topic, to, body, actor_in(*st),
        [this, id, serial, rest](const Answers& answers) {
          wake(id, serial, [rest, answers](script_state* woken) { return rest(woken, answers); });
        },
        longest_crossing);
    if (!is_sent) return rest(st, {});
    suspend(st, serial);
    return SCRIPT_CMD_SUCCESS;
  }

  /// The caller must call the result from the main loop within a second.
  Waker wait(script_state* st) {
    suspend(st, ++last_serial_);
    return [this, id = st->id, serial = last_serial_](Continuation rest) { wake(id, serial, std::move(rest)); };
  }

  int32 proceed(script_state* st) { return context.suspended_runs.proceed(*st); }
  void ended(uint32 id) { waits_.erase(id); }

 private:
  /// How long a script waits for a player who is between two map-servers. Its own player and its locks wait too.
  static constexpr std::int64_t longest_crossing = 3000;

  struct Wait {
    std::uint64_t serial;
    Continuation rest = nullptr;
  };

  void suspend(script_state* st, std::uint64_t serial) {
    waits_[st->id] = {serial};
    ScriptRun& run = context.script_runs.of(*st);
    // The other shard may need the database for its answer.
    ScriptRuns::release_turn(run);
    run.locks_npc = false;
    const auto is_over = [this, &run] { return waits_.at(run.st->id).rest || context.script_runs.must_finish(run); };
    context.suspended_runs.suspend(run, ScriptRun::Awaited::answer, is_over, [this, &run]() -> int32 {
      if (const Continuation rest = std::move(waits_.extract(run.st->id).mapped().rest)) return rest(run.st);
      report("Ended a script of '" + caller_of(*run.st) + "', which could not wait for another shard's answer");
      run.end_script();
      return SCRIPT_CMD_SUCCESS;
    });
  }

  void wake(uint32 id, std::uint64_t serial, Continuation rest) {
    const auto wait = waits_.find(id);
    if (wait == waits_.end() || wait->second.serial != serial) return;
    wait->second.rest = std::move(rest);
    context.suspended_runs.resume(id);
  }

  std::unordered_map<uint32, Wait> waits_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace mesh
