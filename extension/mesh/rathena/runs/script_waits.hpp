// Suspends a script inside a command until another shard has answered.
#pragma once

#include "../../pure/relay/sent_calls.hpp"
#include "../scripts/other_shards.hpp"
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
  using Replies = std::vector<std::string>;

  static bool is_waiting(script_state* st) {
    return st->state == RERUNLINE && context.suspended_runs.contains(*st) &&
           context.script_runs.of(*st).awaited == ScriptRun::Awaited::answer;
  }

  /// Whether an earlier map-server has made the call of the running command.
  static bool has_called(script_state* st) {
    const std::optional<Ticket>& ticket = context.script_runs.of(*st).call;
    return ticket && context.calls.find(*ticket) != nullptr;
  }

  /// Makes the call and suspends the script. `rest` gets what `SentCalls::take` returns.
  static int32 await_replies(script_state* st, SentCall call,
                             std::function<int32(script_state*, const Replies&)> rest) {
    ScriptRun& run = context.script_runs.of(*st);
    call.actor = actor_in(*st);
    call.is_awaited = true;
    if (call.npc.empty()) call.npc = caller_of(*st);
    if (!has_called(st)) run.call = context.calls.add(std::move(call));
    const auto is_over = [&run] { return context.calls.is_answered(*run.call); };
    return suspend(run, run.shares_state(), is_over,
                   [&run, rest] { return rest(run.st, context.calls.take(*std::exchange(run.call, std::nullopt))); });
  }

  /// The caller must call the result from the main loop.
  static Waker wait(script_state* st, const char* cause = "another shard") {
    context.script_runs.of(*st).cause = cause;
    const auto rest = std::make_shared<Continuation>();
    suspend(context.script_runs.of(*st), false, [rest] { return bool(*rest); }, [rest, st] { return (*rest)(st); });
    return [rest, id = st->id](Continuation given) {
      *rest = std::move(given);
      context.suspended_runs.resume(id);
    };
  }

  static int32 proceed(script_state* st) { return context.suspended_runs.proceed(*st); }

 private:
  static int32 suspend(ScriptRun& run, bool locks_npc, std::function<bool()> is_over,
                       SuspendedRuns::Continuation rest) {
    // The other shard may need the database for its answer.
    ScriptRuns::release_turn(run);
    context.suspended_runs.suspend(run, ScriptRun::Awaited::answer, locks_npc, std::move(is_over), std::move(rest));
    return SCRIPT_CMD_SUCCESS;
  }
};

}  // namespace mesh
