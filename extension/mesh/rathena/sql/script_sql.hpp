// The module that sends scripts' SQL to the node's proxy. docs/internals/extension.md describes the design.
#pragma once

#include "../../replication_marks.hpp"
#include "../players/sessions.hpp"
#include "broken_runs.hpp"
#include "script_runs.hpp"
#include "sql_results.hpp"

namespace mesh {

class ScriptSql : public Module {
 public:
  explicit ScriptSql(BrokenRuns& broken) : broken_(broken) {}

  void install() override {
    self_ = this;
    for (const bool is_for_logs : {false, true}) {
      const char* name = is_for_logs ? "query_logsql" : "query_sql";
      wrap_script_command(name, [this, is_for_logs](ScriptCommand original, script_state* st) {
        if (suspended_runs.contains(*st)) return suspended_runs.proceed(*st);
        if (st->state == RERUNLINE) return enqueue(runs_.of(*st));
        const bool is_mistake = (is_for_logs && !log_config.sql_logs) || !SqlResults::has_valid_targets(st);
        return is_mistake || is_nodes_sql(script_getstr(st, 2)) ? original(st) : query(*st, is_for_logs);
      });
    }
    wrap_script_command("donpcevent", [this](ScriptCommand original, script_state* st) {
      return suspended_runs.contains(*st) ? suspended_runs.proceed(*st) : run_event(original, *st);
    });
    for (const char* name : {"sleep", "sleep2"}) {
      wrap_script_command(name, [this](ScriptCommand original, script_state* st) -> int32 {
        return st->state != RERUNLINE || !playing() || wakes(*st) ? original(st) : SCRIPT_CMD_SUCCESS;
      });
    }
    wrap_script_command("attachrid", [this](ScriptCommand original, script_state* st) {
      if (playing() && st->rid != 0) runs_.of(*st).players.insert(st->rid);
      return original(st);
    });
    for (auto* listeners : {&Sessions::on_logout, &Sessions::on_departure}) {
      listeners->push_back([this](map_session_data& sd) { let_leave(sd); });
    }
  }

  void baseline() override {
    observe_scripts();
    runs_.end_stopped();
    ClientHolds::install([](const map_session_data& sd) {
      // Logout events block, so the logouts of a lost door are spread over several rounds.
      if (sql_link.has_delayed_round() && !session_isActive(sd.fd)) return true;
      return sd.st != nullptr ? suspended_runs.bars(*sd.st) : suspended_runs.holds(block(sd).id);
    });
  }

  void before_timers(std::int64_t) override { is_in_timers_ = true; }
  void after_timers() override { is_in_timers_ = false; }

  bool before_commit() override {
    sql_link.begin_round();
    runs_.forget_leavers();
    const bool has_resumed = resume();
    marks_.send(gettick());
    return has_resumed || sql_link.has_unsent() || ClientHolds::has_backlog();
  }

  bool delays_exit() override {
    sql_link.serve(0);
    return suspended_runs.has_unfinished();
  }

  void before_reload() override {
    finish([](const ScriptRun&) { return true; }, [] { return suspended_runs.has_unfinished(); });
  }

  /// A script is about to start.
  static void observe(DBMap*, DBKey, DBData data, DBData*) {
    auto& st = *static_cast<script_state*>(db_data2ptr(&data));
    if (st.oid == 0 || st.state != RUN || other_shards.is_starting() || TravellingScript::is_building()) return;
    if (WaitingScripts::is_building()) return;
    ScriptRun& run = self_->runs_.of(st);
    run.start = st.pos;
    run.is_from_timer = self_->is_in_timers_;
    if (suspended_runs.bars(st) && run.npc() != nullptr && !is_nodes_own(*run.npc())) begin_in_query(st);
  }

  /// A script ends.
  static void observe(DBMap*, DBKey key, DBData*) { self_->runs_.end(key.ui); }

 private:
  static constexpr int32 barred_sleep = 20;

  /// OnInit runs before `baseline`.
  void observe_scripts() {
    if (std::exchange(is_observing_, true)) return;
    TableObserver<ScriptSql, &DBMap::put>::attach(st_db);
    TableObserver<ScriptSql, &DBMap::remove>::attach(st_db);
  }

  int32 query(script_state& st, bool is_for_logs) {
    observe_scripts();
    runs_.end_stopped();
    ScriptRun& run = runs_.of(st);
    SqlQuery request{caller_of(st), script_getstr(&st, 2), is_for_logs, !runs_.can_wait(run)};
    if (request.blocks || is_harmless_sql(request.statement) || !run.may_be_replayed()) return send(run, request);
    return replicate(run, [this, &run, request] { return send(run, request); });
  }

  /// A nested event cannot wait for the replicas, so its caller does.
  int32 run_event(ScriptCommand original, script_state& st) {
    if (other_shards.is_starting()) return original(&st);
    ScriptRun& run = runs_.of(st);
    if (!run.may_be_replayed() || !outlooks.event_writes(script_getstr(&st, 2)) || !runs_.can_wait(run)) {
      return original(&st);
    }
    return replicate(run, [original, &st] { return original(&st); });
  }

  /// Waits until no successor would begin the run again.
  int32 replicate(ScriptRun& run, SuspendedRuns::Continuation write) {
    const auto is_over = [this, &run, mark = marks_.mark()] {
      return marks_.has_reached(mark) || (is_urgent_ && is_urgent_(run));
    };
    const bool had_written = std::exchange(run.has_written, true);
    return wait(run, is_over, [this, &run, is_over, had_written, write = std::move(write)] {
      run.is_replicated = is_over();
      run.has_written = had_written;
      return run.is_replicated ? write() : fail(run, {SqlAnswer::Kind::lost, "the bridge or the replicas do not answer"});
    });
  }

  int32 send(ScriptRun& run, SqlQuery request) {
    ScriptRun& owner = request.blocks ? runs_.owner_of_turn(run) : run;
    request.is_last = &owner == &run && !other_shards.is_starting() &&
                      (outlooks.traits_of(*run.st) & (Outlook::queries | Outlook::runs_scripts)) == 0;
    const bool had_written = run.has_written;
    owner.has_written |= run.has_written |= !is_harmless_sql(request.statement);
    run.has_queried = true;
    run.query = sql_link.ask(owner.turn, request);
    const auto is_over = [&run] { return sql_link.is_answered(run.query); };
    const auto rest = [this, &run, had_written] {
      const SqlAnswer answer = sql_link.take(std::exchange(run.query, 0));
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
    run.locks_npc = (outlooks.traits_of(*run.st) & Outlook::shares_state) != 0 || stands_at(*run.st, "donpcevent");
    is_checkpoint_wanted |= run.has_written;
    suspended_runs.suspend(run, std::move(is_over), std::move(rest));
    return SCRIPT_CMD_SUCCESS;
  }

  /// A result of -1 would pass many checks, so the script ends. rAthena then prints its source.
  int32 fail(ScriptRun& run, const SqlAnswer& answer) {
    const std::string text = "Ended a script of '" + caller_of(*run.st) + "', whose SQL " +
                             (answer.may_have_run ? "may have run: " : "did not run: ") + answer.text;
    ShowError("athena-mesh: %s\n", text.c_str());
    if (answer.kind == SqlAnswer::Kind::lost) report(text);
    broken_.continue_loop(run);
    map_session_data* sd = map_id2sd(run.st->rid);
    if (sd != nullptr && run.st->oid != 0 && !interrupts_script(*run.st, *sd)) {
      clif_cutin(either(*sd), "", UINT8_MAX);
      clif_scriptclose(either(*sd), run.st->oid);
    }
    run.st->state = END;
    return SCRIPT_CMD_FAILURE;
  }

  /// Makes the script call `enqueue` before its first instruction, as if it woke in a query.
  static void begin_in_query(script_state& st) {
    push_val2(st.stack, C_NAME, add_str("query_sql"), nullptr);
    push_val2(st.stack, C_ARG, 0, nullptr);
    push_value(&st, Argument::of(std::string()));
    st.state = RERUNLINE;
  }

  int32 enqueue(ScriptRun& run) {
    run.st->state = RUN;
    if (!runs_.can_wait(run)) return SCRIPT_CMD_SUCCESS;
    if (suspended_runs.is_full()) return fail(run, {SqlAnswer::Kind::lost, "10,000 scripts are waiting"});
    suspended_runs.enqueue(run, [&run, was_hidden = run.npc()->is_invisible]() -> int32 {
      // rAthena starts no script of a disabled NPC for a player.
      const npc_data* npc = run.npc();
      if (npc == nullptr || (run.st->rid != 0 && npc->is_invisible && !was_hidden)) run.st->state = END;
      return SCRIPT_CMD_SUCCESS;
    });
    return SCRIPT_CMD_SUCCESS;
  }

  /// A script's sleep is over. Returns false if it must sleep a little longer.
  bool wakes(script_state& st) {
    if (st.sleep.tick == 0) return true;
    runs_.end(st.id);
    // The argument of a restored script is not its duration.
    const int32 duration = std::max<int32>(st.sleep.tick, script_getnum(&st, 2));
    if (suspended_runs.bars(st)) {
      replace_argument(&st, 0, Argument::of(duration));
      st.sleep.tick = barred_sleep;
      return false;
    }
    ScriptRun& run = runs_.of(st);
    run.is_from_timer = true;
    if (st.stack->defsp == 0) run.sleep = {st.pos, duration, st.rid};
    return true;
  }

  bool resume() {
    runs_.end_stopped();
    const bool has_resumed = suspended_runs.resume();
    if (has_resumed) runs_.end_stopped();
    return has_resumed;
  }

  /// Serves only the waiting scripts while `is_needed`, for at most a second per round. No batch can be sent meanwhile,
  /// so urgent runs do not wait for the replicas.
  void finish(std::function<bool(const ScriptRun&)> is_urgent, const std::function<bool()>& is_needed) {
    if (!is_needed()) return;
    std::swap(is_urgent_, is_urgent);
    runs_.apart([&] {
      const Budget budget(std::chrono::seconds(1));
      do {
        sql_link.serve(resume() || sql_link.has_exhausted_round() ? 0 : 10);
      } while (is_needed() && !sql_link.has_exhausted_round() && !budget.spent());
    });
    std::swap(is_urgent_, is_urgent);
  }

  /// rAthena is removing a player without asking, for example at a portal.
  void let_leave(map_session_data& sd) {
    const int32 account = block(sd).id;
    // This is inside the script of the logout gate.
    script_state* const gate = std::exchange(sd.st, nullptr);
    const int32 gate_npc = std::exchange(sd.npc_id, 0);
    const auto is_urgent = [account](const ScriptRun& run) {
      return run.turn != 0 || run.locks_npc || run.players.count(account) > 0;
    };
    finish(is_urgent, [account] { return suspended_runs.holds(account); });
    suspended_runs.cancel(account);
    if (map_id2sd(account) != &sd) return;
    if (sd.st != nullptr) script_free_state(sd.st);
    sd.st = gate;
    sd.npc_id = gate_npc;
    runs_.note_leaver(account);
  }

  static inline ScriptSql* self_ = nullptr;

  BrokenRuns& broken_;
  ScriptRuns runs_;
  ReplicationMarks marks_{relay};
  /// Set during `finish`.
  std::function<bool(const ScriptRun&)> is_urgent_;
  bool is_observing_ = false;
  bool is_in_timers_ = false;
};

}  // namespace mesh
