// Gives an event on another shard what it would have from its caller on one map-server.
#pragma once

#include "../runs/script_runs.hpp"

namespace mesh {

class EventCallers {
 public:
  /// The fields for the call of a run that awaits the event. A volunteer cannot lend its locks, and lets them go.
  static std::string encode(ScriptRun& run) {
    if (context.relay.trust_class() != 0) run.variables.let_go();
    Writer fields;
    fields.message(callers_field, run.as_caller().encode());
    return fields.text(locks_field, run.variables.locked.within_limit().encoded()).bytes();
  }

  /// The reply to the call waits for the runs that `execute` starts. Throws `BadRecord`.
  template <typename Execute>
  static auto serve(const RelayMessage& call, Execute execute) {
    const Reader fields(call.body);
    const std::optional<Ticket> ticket = Ticket::in(fields);
    if (!ticket || !fields.has(callers_field)) return execute();
    ScriptRun caller;
    caller.id = ticket->id();
    if (call.trust_class == 0) {
      caller.callers = ScriptRun::Callers::decode(fields.message(callers_field));
      caller.variables.locked = VariableSet::decode(fields.message(locks_field));
    }
    // The caller's NPC may be locked, and an earlier run here may be waiting for it.
    caller.callers.have_rivals |= fields.message(callers_field).flag(2);
    return context.script_runs.call_events(caller, execute);
  }

 private:
  /// They follow those of `Ticket`.
  enum Field : std::uint32_t { callers_field = 18, locks_field };
};

}  // namespace mesh
