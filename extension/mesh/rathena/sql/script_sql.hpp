// The module that sends scripts' SQL to the node's proxy. docs/internals/extension.md describes the design.
#pragma once

#include <random>

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/relay/replication_marks.hpp"
#include "../../pure/sql/sql_marks.hpp"
#include "../access/seeded_draw.hpp"
#include "../scheduler/run_scheduler.hpp"
#include "../script_state/clock_events.hpp"
#include "sql_results.hpp"

namespace mesh {

class ScriptSql : public Module {
 public:
  ScriptSql(RunScheduler& scheduler, const ScriptParts& scripts, const ClockEvents& clock)
      : scheduler_(scheduler), scripts_(scripts), clock_(clock) {}

  void install() override {
    for (const bool is_for_logs : {false, true}) {
      const char* name = is_for_logs ? "query_logsql" : "query_sql";
      wrap_script_command(name, [this, is_for_logs](ScriptCommand original, script_state* st) {
        if (context.suspended_runs.contains(*st)) return context.suspended_runs.proceed(*st);
        // A fork on trial has this module from its template.
        if (!SqlLink::is_offered()) return original(st);
        const bool is_mistake = (is_for_logs && !log_config.sql_logs) || !SqlResults::has_valid_targets(st);
        return is_mistake || is_nodes_sql(script_getstr(st, 2)) ? original(st) : query(*st, is_for_logs);
      });
    }
    wrap_script_command("donpcevent", [this](ScriptCommand original, script_state* st) {
      return context.suspended_runs.contains(*st) ? context.suspended_runs.proceed(*st) : run_event(original, *st);
    });
    wrap_script_commands(Outlook::drawing_commands, [this](ScriptCommand original, script_state* st) {
      return repeats_draws() ? draw(original, context.script_runs.of(*st)) : original(st);
    });
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::done || !SqlLink::is_offered()) return;
    std::uint64_t restored = 0;
    restoration.one(time_key_, [&](const Key&, const Reader& value) { restored = value.number<std::int64_t>(1); });
    std::random_device random;
    const std::uint64_t author = Fingerprint().add(random(), random()).value();
    statements_.emplace(author, restored, scripts_.may_be_from_volunteer(), microseconds());
  }

  void checkpoint() override {
    if (statements_) context.records.put(time_key_, Writer().number(1, statements_->time()));
  }

  bool before_commit() override {
    marks_.send(gettick());
    return context.sql_link.has_unsent();
  }

  bool delays_exit() override {
    context.sql_link.serve(0);
    return false;
  }

 private:
  static std::uint64_t microseconds() { return unix_now() * 1000; }

  /// Start-up events get none, because a single map-server also runs them again after a crash.
  std::string mark_of(const ScriptRun& run, bool blocks) {
    if (!statements_ || context.other_shards.is_starting()) return {};
    const std::vector<const ScriptRun*> runs = context.script_runs.nesting_of(run);
    // A successor may end the same war for another reason, so the callers of a war's event do not identify it.
    const auto is_of_war = [](const ScriptRun* one) { return one->trigger() == CatchUp::Trigger::war; };
    const ScriptRun& origin = **std::find_if(runs.begin(), runs.end() - 1, is_of_war);
    if (origin.trigger() == CatchUp::Trigger::none) return {};
    Fingerprint source;
    source.add_text(caller_of(*origin.st)).add_text(origin.first_label()).add_text(caller_of(*run.st));
    if (const map_session_data* sd = map_id2sd(run.st->rid)) source.add(sd->status.char_id, sd->login_id1);
    const bool cannot_wait = blocks || context.script_runs.is_hurrying();
    const bool is_overdue = origin.is_overdue() || runs.back()->is_overdue();
    return statements_->next(source.value(), clock_.world_minute, cannot_wait, is_overdue, microseconds());
  }

  /// Other scripts that cannot wait are too frequent for an extra round trip.
  bool repeats_draws() const {
    return statements_ && !context.other_shards.is_starting() && context.script_runs.is_in_war_event();
  }

  int32 draw(ScriptCommand original, ScriptRun& run) {
    if (const std::optional<SqlAnswer> failure = fetch_seed(run)) return fail(run, *failure);
    return run.seed ? draw_with_seed(Fingerprint().add(++*run.seed).value(), original, run.st) : original(run.st);
  }

  /// The answer gets a receipt like any read, so a successor draws the same numbers and sends the same writes.
  /// Returns a failure if it has cost the run its turn.
  std::optional<SqlAnswer> fetch_seed(ScriptRun& run) {
    if (run.seed || (context.outlooks.traits_of(*run.st) & Outlook::writes) == 0 || context.script_runs.can_wait(run)) {
      return {};
    }
    context.script_runs.end_stopped();
    ScriptRun& owner = context.script_runs.owner_of_turn(run);
    const bool had_turn = owner.turn != 0;
    const SqlQuery request{caller_of(*run.st), "SELECT RAND(), UUID()", false, true, false, mark_of(run, true)};
    SqlAnswer answer = context.sql_link.take(context.sql_link.ask(owner.turn, request));
    // A script that does not come to its write must not depend on the database.
    run.seed = answer.kind == SqlAnswer::Kind::rows ? Fingerprint().add_text(answer.text).value() : generator();
    if (!answer.is_failure()) return {};
    if (had_turn) return answer;
    ScriptRuns::release_turn(owner);
    return {};
  }

  int32 query(script_state& st, bool is_for_logs) {
    scheduler_.observe_scripts();
    context.script_runs.end_stopped();
    ScriptRun& run = context.script_runs.of(st);
    // Between two of the script's statements, the seed's query would change `ROW_COUNT()`.
    if (repeats_draws() && (context.outlooks.traits_of(st) & Outlook::draws) != 0) {
      if (const std::optional<SqlAnswer> failure = fetch_seed(run)) return fail(run, *failure);
    }
    SqlQuery request{caller_of(st), script_getstr(&st, 2), is_for_logs, !context.script_runs.can_wait(run)};
    if (request.blocks || is_harmless_sql(request.statement) || !run.may_be_replayed()) return send(run, request);
    return replicate(run, [this, &run, request] { return send(run, request); });
  }

  /// A nested event cannot wait for the replicas, so its caller does.
  int32 run_event(ScriptCommand original, script_state& st) {
    if (context.other_shards.is_starting()) return original(&st);
    ScriptRun& run = context.script_runs.of(st);
    if (!run.may_be_replayed() || !context.outlooks.event_writes(script_getstr(&st, 2)) ||
        !context.script_runs.can_wait(run)) {
      return original(&st);
    }
    return replicate(run, [original, &st] { return original(&st); });
  }

  /// Waits until no successor would begin the run again.
  int32 replicate(ScriptRun& run, SuspendedRuns::Continuation write) {
    const auto is_over = [this, &run, mark = marks_.mark()] {
      return marks_.has_reached(mark) || context.script_runs.must_finish(run) ||
             (context.script_runs.is_hurrying() && (run.turn != 0 || run.locks_npc));
    };
    const bool had_written = std::exchange(run.has_written, true);
    return wait(run, is_over, [this, &run, is_over, had_written, write = std::move(write)] {
      run.is_replicated = is_over();
      run.has_written = had_written;
      return run.is_replicated ? write()
                               : fail(run, {SqlAnswer::Kind::lost, "the bridge or the replicas do not answer"});
    });
  }

  int32 send(ScriptRun& run, SqlQuery request) {
    ScriptRun& owner = request.blocks ? context.script_runs.owner_of_turn(run) : run;
    request.is_last = &owner == &run && !context.other_shards.is_starting() &&
                      (context.outlooks.traits_of(*run.st) & (Outlook::queries | Outlook::runs_scripts)) == 0;
    const bool had_written = run.has_written;
    owner.has_written |= run.has_written |= !is_harmless_sql(request.statement);
    run.has_queried = true;
    request.mark = mark_of(run, request.blocks);
    run.query = context.sql_link.ask(owner.turn, request);
    const auto is_over = [&run] { return context.sql_link.is_answered(run.query); };
    const auto rest = [this, &run, had_written] {
      const SqlAnswer answer = context.sql_link.take(std::exchange(run.query, 0));
      if (!answer.is_failure()) return SqlResults::deliver(run.st, answer);
      if (!answer.may_have_run) run.has_written = had_written;
      return fail(run, answer);
    };
    return is_over() ? rest() : wait(run, is_over, rest);
  }

  int32 wait(ScriptRun& run, std::function<bool()> is_over, SuspendedRuns::Continuation rest) {
    // rAthena's own count of jumps starts again after each wait.
    if (++run.waits > script_config.check_gotocount && script_config.check_gotocount > 0 && !run.st->freeloop) {
      return fail(run, {SqlAnswer::Kind::lost, "it is in an endless loop", true});
    }
    run.locks_npc =
        (context.outlooks.traits_of(*run.st) & Outlook::shares_state) != 0 || stands_at(*run.st, "donpcevent");
    context.is_checkpoint_wanted |= run.has_written;
    context.suspended_runs.suspend(run, ScriptRun::Awaited::sql, std::move(is_over), std::move(rest));
    return SCRIPT_CMD_SUCCESS;
  }

  /// A result of -1 would pass many checks, so the script ends. rAthena then prints its source.
  int32 fail(ScriptRun& run, const SqlAnswer& answer) {
    const std::string text = "Ended a script of '" + caller_of(*run.st) + "', whose SQL " +
                             (answer.may_have_run ? "may have run: " : "did not run: ") + answer.text;
    ShowError("athena-mesh: %s\n", text.c_str());
    if (answer.kind == SqlAnswer::Kind::lost) report(text);
    run.awaited = ScriptRun::Awaited::sql;
    scheduler_.abandon(run);
    return SCRIPT_CMD_FAILURE;
  }

  RunScheduler& scheduler_;
  const ScriptParts& scripts_;
  const ClockEvents& clock_;
  ReplicationMarks marks_{context.relay};
  const Key time_key_{RecordType::world, {}, "sql time"};
  std::optional<SqlMarks> statements_;
};

}  // namespace mesh
