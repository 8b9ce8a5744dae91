// The module that sends scripts' SQL to the node's proxy. docs/design/extension.md describes the design.
#pragma once

#include <random>

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/relay/replication_marks.hpp"
#include "../../pure/sql/sql_marks.hpp"
#include "../dialogues/dialogue_progress.hpp"
#include "../runs/start_up.hpp"
#include "../scheduler/run_scheduler.hpp"
#include "../script_state/clock_events.hpp"
#include "sql_results.hpp"

namespace mesh {

class ScriptSql : public Module {
 public:
  ScriptSql(RunScheduler& scheduler, const ScriptParts& scripts, const ClockEvents& clock, DialogueProgress& dialogues)
      : scheduler_(scheduler), scripts_(scripts), clock_(clock), dialogues_(dialogues) {}

  void install() override {
    for (const bool is_for_logs : {false, true}) {
      const char* name = is_for_logs ? "query_logsql" : "query_sql";
      wrap_script_command(name, [this, is_for_logs](ScriptCommand original, script_state* st) {
        if (context.suspended_runs.contains(*st)) return context.suspended_runs.proceed(*st);
        // A fork on trial has this module from its template.
        if (!SqlLink::is_offered()) return original(st);
        const bool is_mistake = (is_for_logs && !log_config.sql_logs) || !SqlResults::has_valid_targets(st);
        const bool is_local = is_nodes_sql(script_getstr(st, 2)) && !context.volunteer_scripts.may_be_forged(*st);
        return is_mistake || is_local ? original(st) : query(*st, is_for_logs);
      });
    }
    // A successor would draw other numbers, and send other statements.
    before_script_commands(Outlook::drawing_commands, [](script_state* st) {
      if (playing() && st->oid != 0) context.script_runs.of(*st).is_replicated = false;
    });
  }

  void configure() override { begin_marks(0, false); }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::done || !SqlLink::is_offered()) return;
    std::uint64_t restored = 0;
    restoration.one(time_key_, [&](const Key&, const Reader& value) { restored = value.number<std::int64_t>(1); });
    begin_marks(restored, scripts_.may_be_from_volunteer());
  }

  void checkpoint() override {
    if (SqlLink::is_offered()) context.records.put(time_key_, Writer().number(1, statements_->time()));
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
  static constexpr t_tick retry_pause = 500;

  /// One of the script's statements, on its way.
  struct Query {
    SqlStep step;
    bool is_repeated;
  };

  static std::uint64_t microseconds() { return unix_now() * 1000; }

  void begin_marks(std::uint64_t restored, bool is_doubtful) {
    std::random_device random;
    statements_.emplace(Fingerprint().add(random(), random()).value(), restored, is_doubtful, microseconds());
  }

  /// For a script that cannot wait for the replicas. Empty unless a successor may begin its run again.
  std::string mark_of(const ScriptRun& run) {
    const std::vector<const ScriptRun*> runs = context.script_runs.nesting_of(run);
    // A successor may end the same war for another reason, so the callers of a war's event do not identify it.
    const auto is_of_war = [](const ScriptRun* one) { return one->trigger() == CatchUp::Trigger::war; };
    const ScriptRun& origin = **std::find_if(runs.begin(), runs.end() - 1, is_of_war);
    if (origin.trigger() == CatchUp::Trigger::none) return {};
    Fingerprint source;
    source.add_text(caller_of(*origin.st)).add_text(origin.first_label()).add_text(caller_of(*run.st));
    if (const map_session_data* sd = map_id2sd(run.st->rid)) source.add(sd->status.char_id, sd->login_id1);
    const bool is_overdue = origin.is_overdue() || runs.back()->is_overdue();
    return statements_->next(source.value(), clock_.world_minute, is_overdue, microseconds());
  }

  int32 query(script_state& st, bool is_for_logs) {
    scheduler_.observe_scripts();
    context.script_runs.end_stopped();
    ScriptRun& run = context.script_runs.of(st);
    // rAthena's own count of jumps starts again after each wait.
    if (!st.freeloop && ++run.guarded_queries > script_config.check_gotocount && script_config.check_gotocount > 0 &&
        run.awaited) {
      return fail(run, {SqlAnswer::Kind::lost, "it is in an endless loop"});
    }
    const bool is_starting = context.other_shards.is_starting();
    const std::uint64_t ticket =
        is_starting ? context.start_up.next_ticket(st) : Fingerprint().add(run.id, run.statements).value();
    const Query next{{script_getstr(&st, 2), is_for_logs, ticket}, run.is_restored || is_starting};
    const bool blocks = !context.script_runs.can_wait(run);
    context.script_runs.borrow_turn(run, blocks);
    // A crash undoes such an event together with its cause.
    const bool needs_record = !run.is_replicated && (run.awaited || !run.began_at(EventKind::player_action));
    if (blocks || !needs_record || is_harmless_sql(next.step.statement)) return send(run, next, blocks);
    const bool had_written = std::exchange(run.has_written, true);
    const auto has_reached = [this, mark = marks_.mark()] { return marks_.has_reached(mark); };
    return wait(run, ScriptRun::Awaited::replicas, has_reached, [this, &run, next, had_written] {
      run.is_replicated = true;
      run.has_written = had_written;
      return send(run, next, false);
    });
  }

  static bool needs_approval(const script_state& st, const std::string& statement) {
    if (!context.volunteer_scripts.may_be_forged(st)) return false;
    return !reads_no_table(statement) || context.outlooks.running_call(st).text != statement;
  }

  /// After a lost turn, its statements go first.
  int32 send(ScriptRun& run, Query next, bool blocks) {
    const SqlStep* earlier = run.turn.next_repetition();
    if (earlier == nullptr && std::exchange(run.turn.is_outdated, false) && !goes_on_outdated(run)) {
      return SCRIPT_CMD_SUCCESS;
    }
    const SqlStep& step = earlier != nullptr ? *earlier : next.step;
    SqlQuery request{caller_of(*run.st), step.statement, step.is_for_logs, blocks};
    if (needs_approval(*run.st, step.statement)) request.statement.insert(0, volunteer_sql_mark);
    const bool is_starting = context.other_shards.is_starting();
    if (!is_starting && blocks && earlier == nullptr) request.mark = mark_of(run);
    const bool has_ticket = request.mark.empty() && step.ticket != 0;
    if (has_ticket) request.mark = statements_->ticket(step.ticket, earlier || next.is_repeated, microseconds());
    request.is_last = !is_starting && earlier == nullptr && !run.outer &&
                      (context.outlooks.traits_of(*run.st) & (Outlook::queries | Outlook::runs_scripts)) == 0;
    const bool had_written = run.has_written;
    run.has_written |= !is_harmless_sql(step.statement);
    run.query = context.sql_link.ask(run.turn.number, request);
    const auto is_over = [&run] { return context.sql_link.is_answered(run.query); };
    const auto rest = [this, &run, next, blocks, earlier, has_ticket, had_written, is_last = request.is_last] {
      const SqlAnswer answer = context.sql_link.take(std::exchange(run.query, 0));
      if (answer.is_failure()) {
        if (!answer.may_have_run) run.has_written = had_written;
        return retry(run, next.step, answer, has_ticket);
      }
      if (earlier != nullptr) return run.turn.confirm(answer), send(run, next, blocks && !run.awaited);
      ++run.statements;
      run.has_taken |= !is_harmless_sql(next.step.statement);
      if (is_last) run.turn = {};
      if (!is_last && has_ticket) run.turn.add(next.step, answer);
      return SqlResults::deliver(run.st, answer);
    };
    return is_over() ? rest() : wait(run, ScriptRun::Awaited::sql, is_over, rest);
  }

  /// Even a script that should not wait does so rather than end.
  int32 retry(ScriptRun& run, const SqlStep& step, const SqlAnswer& failure, bool has_ticket) {
    const bool is_safe = has_ticket || !failure.may_have_run || is_harmless_sql(step.statement);
    if (!failure.is_passing || !is_safe || !context.script_runs.can_suspend(run)) return fail(run, failure);
    ScriptRuns::lose_turn(run);
    const auto is_due = [time = gettick() + retry_pause] { return gettick() >= time; };
    return wait(run, ScriptRun::Awaited::sql, is_due, [this, &run, step] { return send(run, {step, true}, false); });
  }

  /// Another script has changed what this one had read before it lost its turn. It ends if that costs nothing.
  bool goes_on_outdated(ScriptRun& run) {
    const bool goes_on = dialogues_.may_have_taken(run);
    report("A script of '" + caller_of(*run.st) +
           "' lost its turn in the database, and rows that it had read have changed. " +
           (goes_on ? "It goes on" : "It has been ended before it took anything"));
    if (goes_on) return true;
    clif_displaymessage(map_id2sd(run.st->rid)->fd, "That did not work, and nothing was taken. Please try again.");
    run.end_script();
    return false;
  }

  int32 wait(ScriptRun& run, ScriptRun::Awaited awaited, std::function<bool()> is_over,
             SuspendedRuns::Continuation rest) {
    context.is_checkpoint_wanted |= run.has_written;
    context.suspended_runs.suspend(run, awaited, run.shares_state(), std::move(is_over), std::move(rest));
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
  DialogueProgress& dialogues_;
  ReplicationMarks marks_{context.relay};
  const Key time_key_{RecordType::world, {}, "sql time"};
  std::optional<SqlMarks> statements_;
};

}  // namespace mesh
