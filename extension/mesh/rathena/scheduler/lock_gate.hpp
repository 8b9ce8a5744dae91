// The module that stops a script before it uses variables that it has not reserved. See docs/design/extension.md.
#pragma once

#include "../dialogues/open_dialogues.hpp"
#include "first_claims.hpp"
#include "run_scheduler.hpp"

namespace mesh {

/// Its wrappers change a script's stack after a command, so they must be the outermost.
class LockGate : public Module {
 public:
  explicit LockGate(RunScheduler& scheduler) : scheduler_(scheduler) {}

  void install() override {
    locks_.install();
    context.suspended_runs.regains_variables = [this](ScriptRun& run) { return has_variables(run); };
    for (const char* name : {"donpcevent", "cmdothernpc", "agitstart", "agitstart2", "agitstart3", "agitend",
                             "agitend2", "agitend3", "instance_create"}) {
      wrap_events(name);
    }
    scheduler_.may_begin = [this](ScriptRun& run) { return !is_watched(*run.st) || passes(run, is_dialogue(run)); };
    scheduler_.begin = [this](ScriptRun& run) -> int32 {
      return scheduler_.may_begin(run) ? SCRIPT_CMD_SUCCESS : wait(run, &do_nothing);
    };
    for (const char* name : {"jump_zero", "goto", "callsub", "callfunc"}) wrap_jump(name, name[0] == 'c');
    for (const char* name : {"menu", "select", "prompt", "input"}) wrap_wait(name, Wait::input);
    for (const char* name : {"sleep", "sleep2", "sleep3", "progressbar_npc"}) wrap_wait(name, Wait::time);
    wrap_wait("attachrid", Wait::move);
    wrap_use("getd", [this](ScriptRun& run) { want_named(run, false); });
    wrap_use("setd", [this](ScriptRun& run) { want_named(run, true); });
    wrap_use("getvariableofnpc", [this](ScriptRun& run) {
      const script_data& variable = argument_data(run.st, 0);
      if (!data_isreference(&variable)) return;
      const std::string owner = VariablePlans::owner_of_npc(argument_at(run.st, 1)->text);
      want(run, VariableUse::name_of(Variable{variable.u.num}.name(), owner), false);
    });
    wrap_use("donpcevent", [this](ScriptRun& run) { want_event(run, argument_at(run.st, 0)->text); });
    wrap_use("cmdothernpc", [this](ScriptRun& run) {
      want_event(run, argument_at(run.st, 0)->text + "::OnCommand" + argument_at(run.st, 1)->text);
    });
    // Locks come before the turn, so that two runs do not each have one and wait for the other.
    for (const char* name : {"query_sql", "query_logsql"}) {
      wrap_use(name, [this](ScriptRun& run) {
        run.variables.use.writes_sql |= !is_harmless_sql(argument_at(run.st, 0)->text);
        plan(run);
      });
    }
  }

  void baseline() override {
    for (const PacketHandler handler :
         {&clif_parse_NpcNextClicked, &clif_parse_NpcCloseClicked, &clif_parse_NpcSelectMenu,
          &clif_parse_NpcAmountInput, &clif_parse_NpcStringInput, &clif_parse_progressbar}) {
      const bool closes = handler == &clif_parse_NpcCloseClicked;
      wrap_client_packet(handler, [this, closes](PacketHandler original, int32 fd, map_session_data* sd) {
        continue_dialogue(original, fd, sd, closes);
      });
    }
  }

  void scan(const Budget&) override { first_claims_.scan(); }
  bool before_commit() override { return playing() && locks_.maintain(); }
  void after_reload() override { plans_.clear(); }

  /// The bridge withdraws the claims of a map-server that has stopped, so the last changes must be there first.
  bool delays_exit() override {
    if (!exit_deadline_) exit_deadline_ = gettick_nocache() + longest_exit_delay;
    context.relay.flush_shared_state();
    const bool has_changes = locks_.has_unshared_counters() || context.shared_values.has_unconfirmed();
    return has_changes && context.other_shards.exist() && !locks_.is_cut_off() && gettick_nocache() < *exit_deadline_;
  }

 private:
  enum class Wait { input, time, move };

  static constexpr t_tick longest_exit_delay = 500;
  /// A run that waits for more while it or its callers have variables may be part of a deadlock.
  static constexpr t_tick longest_wait_with_locks = 2000;

  static int32 do_nothing() { return SCRIPT_CMD_SUCCESS; }

  static bool is_watched(const script_state& st) {
    return st.oid != 0 && st.script->script_size > 0 && !context.other_shards.is_starting();
  }

  /// A player has clicked the NPC, or answered it.
  static bool is_dialogue(const ScriptRun& run) {
    return !run.start || (*run.start == 0 && run.st->rid != 0 && run.npc() != nullptr && run.first_label().empty());
  }

  void wrap_jump(const char* name, bool is_call) {
    wrap_script_command(name, [this, is_call](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      if (result != SCRIPT_CMD_SUCCESS || (st->state != RUN && st->state != GOTO) || !is_watched(*st)) return result;
      ScriptRun& run = context.script_runs.of(*st);
      if (is_call && run.variables.use.calls_computed) run.variables.is_planned = false;
      if (run.variables.is_planned || !plans_.is_use_near(*st, *st->script, st->pos)) return result;
      plan(run);
      return has_variables(run) ? result : wait_after_command(run);
    });
  }

  void wrap_wait(const char* name, Wait kind) {
    wrap_script_command(name, [this, kind](ScriptCommand original, script_state* st) {
      const bool wakes = st->state == RERUNLINE && is_watched(*st);
      if (wakes && kind == Wait::input) context.script_runs.end(st->id);
      const int32 result = original(st);
      if (!wakes || result != SCRIPT_CMD_SUCCESS || (st->state != RUN && st->state != GOTO)) return result;
      ScriptRun& run = context.script_runs.of(*st);
      return passes(run, kind != Wait::time) ? result : wait_after_command(run);
    });
  }

  /// rAthena runs an event to its end before the caller goes on, so the caller waits for those that are suspended.
  void wrap_events(const char* name) {
    wrap_script_command(name, [this](ScriptCommand original, script_state* st) {
      if (!is_watched(*st)) return original(st);
      ScriptRun& run = context.script_runs.of(*st);
      const int32 result = context.script_runs.call_events(run, [&] { return original(st); });
      return st->state == RUN && context.suspended_runs.has_event_of(run.id) ? wait_after_command(run) : result;
    });
  }

  /// For commands that say only when they run which variables they use.
  void wrap_use(const char* name, std::function<void(ScriptRun&)> note) {
    wrap_script_command(name, [this, note = std::move(note)](ScriptCommand original, script_state* st) {
      if (!is_watched(*st)) return original(st);
      ScriptRun& run = context.script_runs.of(*st);
      if (st->state == RERUNLINE) {
        const bool is_own_wait = run.awaited == ScriptRun::Awaited::lock && context.suspended_runs.contains(*st);
        return is_own_wait ? context.suspended_runs.proceed(*st) : original(st);
      }
      note(run);
      return has_variables(run) ? original(st) : wait(run, [original, st] { return original(st); });
    });
  }

  /// rAthena runs no command when a script continues after `next`, `close2` or `progressbar`.
  void continue_dialogue(PacketHandler original, int32 fd, map_session_data* sd, bool closes) {
    script_state* st = sd != nullptr ? sd->st : nullptr;
    if (st == nullptr || st->state != STOP || !is_watched(*st)) return original(fd, sd);
    const uint32 id = st->id;
    context.script_runs.end(id);
    if (passes(context.script_runs.of(*st), true)) return original(fd, sd);
    const auto command = std::make_pair(st->start, st->end);
    RunScheduler::insert_pause(*st);
    // rAthena would end a script that stands in a command when its window closes.
    closes ? void(npc_scriptcont(sd, sd->npc_id, false)) : original(fd, sd);
    if (idb_get(st_db, id) != st || context.suspended_runs.contains(*st) || !RunScheduler::is_in_pause(*st)) return;
    // rAthena has refused the packet.
    script_removetop(st, -3, 0);
    std::tie(st->start, st->end) = command;
    st->state = STOP;
  }

  /// At the start of a run. A dialogue gets its variables before it does anything. Other scripts often end after a few
  /// conditions, so they get them just before the first use.
  bool passes(ScriptRun& run, bool is_early) {
    const script_state& st = *run.st;
    const auto needs_plan = [&](const ScriptFrame& frame) {
      return is_early || plans_.is_use_near(st, *frame.code, frame.position);
    };
    if (!run.variables.is_planned) {
      const std::vector<ScriptFrame> frames = frames_of(st);
      if (std::any_of(frames.begin(), frames.end(), needs_plan)) plan(run);
    }
    return !context.suspended_runs.has_event_of(run.id) && has_variables(run);
  }

  bool has_variables(ScriptRun& run) { return run.variables.wanted.empty() || locks_.reserve(run); }

  void plan(ScriptRun& run) {
    if (!std::exchange(run.variables.is_planned, true)) want(run, plans_.of_run(*run.st));
  }

  static void want(ScriptRun& run, const VariableUse& use) {
    run.variables.use.add(use);
    for (const auto& [name, is_written] : run.variables.use.names.names()) {
      if (!run.variables.reserved.covers(name, is_written)) run.variables.wanted.add(name, is_written);
    }
  }

  void want(ScriptRun& run, const std::string& name, bool is_written) {
    if (name.empty()) return;
    plan(run);
    is_written |= run.variables.use.writes_computed;
    if (!run.variables.reserved.covers(name, is_written)) run.variables.wanted.add(name, is_written);
    run.variables.use.note_computed(name, is_written);
  }

  void want_named(ScriptRun& run, bool is_written) {
    const std::string name = argument_at(run.st, 0)->text;
    if (is_shared_variable(name)) {
      want(run, VariableUse::name_of(name, plans_.owner_of_running_code(*run.st)), is_written);
    }
  }

  /// The caller takes the variables of its events too, so that it has all at once.
  void want_event(ScriptRun& run, const std::string& event) {
    const VariableUse use = plans_.of_event(event);
    if (!use.names.empty()) plan(run);
    want(run, use);
    // The event may write what this run has only read.
    if (use.calls_far && run.variables.locked.has_reads()) run.variables.wanted.add(run.variables.locked);
  }

  int32 wait_after_command(ScriptRun& run) {
    if (!context.script_runs.can_wait(run)) return locks_.go_without(run), SCRIPT_CMD_SUCCESS;
    pop_stack(run.st, run.st->start, run.st->end);
    RunScheduler::insert_pause(*run.st);
    run.st->state = RUN;
    return wait(run, &do_nothing);
  }

  int32 wait(ScriptRun& run, SuspendedRuns::Continuation rest) {
    if (!context.script_runs.can_wait(run)) return locks_.go_without(run), rest();
    if (scheduler_.ends_for_lack_of_room(run)) return SCRIPT_CMD_SUCCESS;
    if (context.suspended_runs.has_event_of(run.id)) {
      const auto have_ended = [&run] { return !context.suspended_runs.has_event_of(run.id); };
      context.suspended_runs.suspend(run, ScriptRun::Awaited::event, run.shares_state(), have_ended, std::move(rest));
      return SCRIPT_CMD_SUCCESS;
    }
    const auto is_over = [this, &run, patience = gettick_nocache() + longest_wait_with_locks]() mutable {
      if (locks_.reserve(run)) return true;
      if (locks_.can_count_alone(run)) return locks_.go_without(run), true;
      if (gettick_nocache() < patience) return false;
      patience = gettick_nocache() + longest_wait_with_locks;
      ScriptRuns::lose_turn(run);
      if (locks_.may_be_deadlocked(run)) let_go(run);
      return false;
    };
    context.suspended_runs.suspend(run, ScriptRun::Awaited::lock, true, is_over, std::move(rest));
    return SCRIPT_CMD_SUCCESS;
  }

  static void let_go(ScriptRun& run) {
    if (run.variables.reserved.empty() && !run.callers.have_rivals) return;
    report("A script of '" + caller_of(*run.st) +
           "' and another one needed each other's variables. Other scripts may have run in its middle");
    run.variables.let_go();
    context.suspended_runs.release_callers(run);
  }

  RunScheduler& scheduler_;
  VariablePlans plans_;
  RunLocks locks_;
  FirstClaims first_claims_{locks_, plans_};
  std::optional<t_tick> exit_deadline_;
};

}  // namespace mesh
