// The module that suspends start-up events until the map-server knows the start of the game.
#pragma once

#include "../../pure/sql/sql_statement.hpp"
#include "../runs/start_up.hpp"
#include "../scheduler/run_scheduler.hpp"

namespace mesh {

/// An event waits at its first SQL write or seeded draw. So do its callers, and the events of later stages, such as
/// OnAgitInit. They go on at the promotion, in their order.
class StartUpRuns : public Module {
 public:
  explicit StartUpRuns(RunScheduler& scheduler) : scheduler_(scheduler) {}

  void install() override {
    for (const char* name : Outlook::drawing_commands) wrap(name, &StartUpRuns::draw);
    wrap("getfreecell", &StartUpRuns::draw);
    for (const char* name : {"monster", "areamonster"}) wrap(name, &StartUpRuns::summon);
    // Pandas has the last two.
    for (const char* name : {"query_sql", "query_logsql", "query_sql_async", "query_logsql_async"}) {
      wrap(name, &StartUpRuns::query);
    }
    for (const char* name : {"donpcevent", "cmdothernpc"}) wrap(name, &StartUpRuns::call);
    context.relay.on(Topic::ready, [](const RelayMessage&) {
      if (context.shared_values.find(StartUp::reload_key) == nullptr) StartUp::renew_reloads();
    });
  }

  /// Later than `install`, so that the wrapper goes around the one that begins a reload.
  void baseline() override {
    wrap_at_commands({"reload", "reloadscript", "loadnpc", "reloadnpcfile"}, [](const AtCall& call) {
      if (context.other_shards.is_starting()) return call.run();
      const ScopedValue forced(context.start_up.is_forced, true);
      const int32 result = call.run();
      context.start_up.finish();
      StartUp::renew_reloads();
      return result;
    });
    on_script_start([](script_state& st) {
      if (context.start_up.is_known() || context.suspended_runs.is_empty() || st.state != RUN) return;
      const npc_data* npc = ScriptRun::npc_of(st);
      if (npc != nullptr && !is_nodes_own(*npc)) RunScheduler::insert_pause(st);
    });
  }

  void scan(const Budget&) override { context.start_up.finish(); }

 private:
  using Rest = SuspendedRuns::Continuation;

  void wrap(const char* name, int32 (StartUpRuns::*command)(ScriptCommand, script_state*)) {
    wrap_script_command(name, [this, command](ScriptCommand original, script_state* st) {
      if (!context.other_shards.is_starting() || st->oid == 0) return original(st);
      if (st->state != RERUNLINE) return (this->*command)(original, st);
      if (context.suspended_runs.contains(*st)) {
        return context.script_runs.of(*st).awaited == ScriptRun::Awaited::start ? context.suspended_runs.proceed(*st)
                                                                                : original(st);
      }
      if (context.start_up.is_known() || !RunScheduler::is_in_pause(*st)) return original(st);
      return when_known(st, [] { return SCRIPT_CMD_SUCCESS; });
    });
  }

  /// A trial has no start, and its events run to their end.
  int32 draw(ScriptCommand original, script_state* st) {
    if (context.start_up.is_known() || !SqlLink::is_offered() || !StartUp::is_seeded(*st)) return original(st);
    return when_known(st, [original, st] { return original(st); });
  }

  int32 summon(ScriptCommand original, script_state* st) {
    context.start_up.note_summons(*st);
    return StartUp::is_common(*st) ? draw(original, st) : original(st);
  }

  int32 query(ScriptCommand original, script_state* st) {
    const char* statement = script_getstr(st, 2);
    if (is_nodes_sql(statement)) return original(st);
    const bool is_repeated = context.start_up.is_sql_repeated(*st);
    if (is_harmless_sql(statement)) return original(st);
    if (!context.start_up.is_known()) return when_known(st, [this, original, st] { return query(original, st); });
    return is_repeated ? push_result(st, 0) : original(st);
  }

  int32 call(ScriptCommand original, script_state* st) {
    if (playing()) return original(st);
    const std::uint64_t before = context.suspended_runs.last_wait();
    const int32 status = original(st);
    std::set<std::uint64_t> events;
    if (context.suspended_runs.last_wait() == before) return status;
    context.suspended_runs.each([&](std::uint64_t wait, const ScriptRun& run) {
      if (wait > before) events.insert(run.id);
    });
    const int64 result = st->stack->sp > st->end ? script_getdatatop(st, -1)->u.num : 0;
    pop_stack(st, st->end, st->stack->sp);
    const auto have_ended = [events] {
      return context.start_up.is_known() && !any_run([&](const ScriptRun& run) { return events.count(run.id) > 0; });
    };
    return suspend(st, have_ended, [st, result] { return push_result(st, result); });
  }

  template <typename Test>
  static bool any_run(Test test) {
    bool found = false;
    context.suspended_runs.each_begun([&](const ScriptRun& run) { found |= test(run); });
    return found;
  }

  /// An earlier event goes first, also if its query has failed.
  int32 when_known(script_state* st, Rest rest) {
    const auto is_due = [] {
      return context.start_up.is_known() && !any_run([](auto& run) { return run.awaited == ScriptRun::Awaited::sql; });
    };
    return suspend(st, is_due, std::move(rest));
  }

  int32 suspend(script_state* st, std::function<bool()> is_over, Rest rest) {
    scheduler_.observe_scripts();
    ScriptRun& run = context.script_runs.of(*st);
    ScriptRuns::release_turn(run);
    context.suspended_runs.suspend(run, ScriptRun::Awaited::start, false, std::move(is_over), std::move(rest));
    return SCRIPT_CMD_SUCCESS;
  }

  RunScheduler& scheduler_;
};

}  // namespace mesh
