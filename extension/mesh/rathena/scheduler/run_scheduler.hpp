// The module that follows the runs of scripts, queues them behind suspended ones, and continues those.
#pragma once

#include "../players/session_listeners.hpp"
#include "../runs/script_runs.hpp"
#include "../script_state/travelling_script.hpp"
#include "../scripts/call_arguments.hpp"
#include "../scripts/possessions.hpp"
#include "broken_loops.hpp"

namespace mesh {

class RunScheduler : public Module {
 public:
  /// Asked when a run is about to begin. If the answer is false, `begin` gets the script inside a pause.
  std::function<bool(ScriptRun&)> may_begin;
  std::function<int32(ScriptRun&)> begin;

  BrokenLoops loops;

  explicit RunScheduler(ScriptParts& scripts) : loops(scripts), waiting_(scripts.waiting()) {}

  void install() override {
    wrap_script_command(pause_command, [this](ScriptCommand original, script_state* st) {
      if (context.suspended_runs.contains(*st)) return context.suspended_runs.proceed(*st);
      return st->state == RERUNLINE ? enqueue(context.script_runs.of(*st)) : original(st);
    });
    wrap_script_commands({"sleep", "sleep2"}, [this](ScriptCommand original, script_state* st) -> int32 {
      return st->state != RERUNLINE || !playing() || wakes(*st) ? original(st) : SCRIPT_CMD_SUCCESS;
    });
    before_script_commands({"attachrid"}, [](script_state* st) {
      if (playing() && st->rid != 0) context.script_runs.of(*st).players.insert(st->rid);
    });
    before_script_commands({"stopnpctimer", "initnpctimer"}, [](script_state* st) {
      if (!context.suspended_runs.is_empty() && !script_hasdata(st, 2)) drop_later_labels(context.script_runs.of(*st));
    });
    for (auto* listeners : {&SessionListeners::on_logout, &SessionListeners::on_departure}) {
      listeners->push_back([](map_session_data& sd) { context.script_runs.note_leaver(block(sd).id); });
    }
  }

  void configure() override { context.script_runs.draw_ids(); }

  void baseline() override {
    observe_scripts();
    context.script_runs.end_stopped();
    context.client_holds.install([](const map_session_data& sd) {
      // Logout events block, so the logouts of a lost door are spread over several rounds.
      if (context.sql_link.has_delayed_round() && !session_isActive(sd.fd)) return true;
      return sd.st != nullptr ? context.suspended_runs.bars(*sd.st) : context.suspended_runs.holds(block(sd).id);
    });
  }

  void before_timers(std::int64_t now) override {
    is_in_timers_ = true;
    round_start_ = now;
  }

  void after_timers() override {
    is_in_timers_ = false;
    catch_up_.end_round(round_start_, context.relay.is_ready());
  }

  bool before_commit() override {
    context.sql_link.begin_round();
    context.script_runs.forget_leavers();
    return resume() || context.client_holds.has_backlog();
  }

  /// What a player's script still does may need a timer, as a warp to another shard does.
  bool wants_more_play() override {
    if (!play_deadline_) play_deadline_ = gettick_nocache() + longest_extra_play;
    bool has_player = false;
    context.suspended_runs.each_begun([&](const ScriptRun& run) { has_player |= run.st->rid != 0; });
    return has_player && gettick_nocache() < *play_deadline_;
  }

  /// Class 0 does not continue a volunteer's runs, and no successor may follow soon.
  bool delays_exit() override {
    for (const ScriptRun* run : context.suspended_runs.behind_dialogues()) hand_to_rathena(*run);
    return context.suspended_runs.has_unfinished();
  }

  /// OnInit runs before `baseline`.
  void observe_scripts() {
    if (std::exchange(is_observing_, true)) return;
    on_script_start([this](script_state& st) { started(st); });
    on_script_end([](uint32 id) { context.script_runs.end(id); });
  }

  /// Makes a script that is between two instructions stand in a command without an effect, in which it can wait.
  static void insert_pause(script_state& st) {
    st.start = st.stack->sp;
    push_val2(st.stack, C_NAME, add_str(pause_command), nullptr);
    push_val2(st.stack, C_ARG, pause_mark, nullptr);
    push_value(&st, Argument::of(std::string()));
    st.end = st.stack->sp;
    st.state = RERUNLINE;
  }

  static bool is_in_pause(const script_state& st) {
    const script_data* stack = st.stack->stack_data;
    return st.state == RERUNLINE && stands_at(st, pause_command) && stack[st.start + 1].u.num == pause_mark;
  }

  /// Ends a script inside a command, because it cannot get what it waits for.
  void abandon(ScriptRun& run) {
    loops.continue_loop(run);
    run.end_script();
  }

  /// Call before a run is suspended. Going on instead of waiting could give a prize twice.
  bool ends_for_lack_of_room(ScriptRun& run) {
    if (!context.suspended_runs.is_full()) return false;
    report_limit("50,000 scripts are waiting, so one of '" + caller_of(*run.st) + "' was ended");
    abandon(run);
    return true;
  }

 private:
  static constexpr const char* pause_command = "query_sql";
  /// rAthena's own mark for the start of the arguments has the value 0.
  static constexpr int64 pause_mark = 1;
  static constexpr int32 barred_sleep = 20;
  static constexpr t_tick longest_extra_play = 1000;

  /// A dialogue's record has the events in rAthena's own queue.
  static void hand_to_rathena(const ScriptRun& run) {
    script_state& st = *run.st;
    auto& queue = map_id2sd(st.rid)->eventqueue;
    const std::string event = caller_of(st) + "::" + run.first_label();
    const auto slot =
        std::find_if(std::begin(queue), std::end(queue), [](const auto& name) { return name[0] == '\0'; });
    if (slot != std::end(queue) && !run.first_label().empty()) {
      safestrncpy(*slot, event.c_str(), sizeof *slot);
    } else {
      report("Dropped the event " + event + " at a stop: its player is in a dialogue, and has a full event queue");
    }
    context.suspended_runs.remove(st);
    st.rid = 0;
    cancel_sleep(st);
  }

  static bool is_barred(const ScriptRun& run) {
    return run.start && !run.callers.have_rivals && context.suspended_runs.bars(*run.st) && run.npc() != nullptr &&
           !is_nodes_own(*run.npc());
  }

  /// The timer has gone on while the run waited. Without the wait, it would not have reached those labels.
  static void drop_later_labels(const ScriptRun& run) {
    if (!run.awaited || !run.began_at(EventKind::npc_timer)) return;
    context.suspended_runs.each([&](std::uint64_t, const ScriptRun& other) {
      const bool has_same_timer = other.st->oid == run.st->oid && other.st->rid == run.st->rid;
      if (has_same_timer && other.awaited == ScriptRun::Awaited::earlier_run && other.began_at(EventKind::npc_timer)) {
        context.script_runs.of(*other.st).is_dropped = true;
      }
    });
  }

  int32 enqueue(ScriptRun& run) {
    run.st->state = RUN;
    if (run.awaited == ScriptRun::Awaited::restore) {
      const auto go_on = [this, &run] {
        if (const map_session_data* sd = map_id2sd(run.st->rid)) run.possessions = possessions_fingerprint(*sd);
        return begin(run);
      };
      context.suspended_runs.suspend(run, *run.awaited, run.shares_state(), [] { return true; }, go_on);
      return SCRIPT_CMD_SUCCESS;
    }
    if (!run.is_restored && (!is_barred(run) || !context.script_runs.can_wait(run))) return begin(run);
    if (ends_for_lack_of_room(run)) return SCRIPT_CMD_FAILURE;
    const bool was_hidden = run.npc() != nullptr && run.npc()->is_invisible;
    context.suspended_runs.enqueue(run, [this, &run, was_hidden]() -> int32 {
      // rAthena starts no script of a disabled NPC for a player.
      const npc_data* npc = run.npc();
      if (npc != nullptr && !run.is_dropped && (run.st->rid == 0 || !npc->is_invisible || was_hidden)) {
        return begin(run);
      }
      run.st->state = END;
      return SCRIPT_CMD_SUCCESS;
    });
    return SCRIPT_CMD_SUCCESS;
  }

  /// A script's sleep is over. Returns false if it must sleep a little longer.
  bool wakes(script_state& st) {
    if (st.sleep.tick == 0) return true;
    context.script_runs.end(st.id);
    // The argument of a restored script is not its duration.
    const int32 duration = std::max<int32>(st.sleep.tick, script_getnum(&st, 2));
    if (context.suspended_runs.bars(st)) {
      replace_argument(&st, 0, Argument::of(duration));
      st.sleep.tick = barred_sleep;
      return false;
    }
    ScriptRun& run = context.script_runs.of(st);
    run.is_from_timer = true;
    run.catch_up = catch_up_;
    if (st.stack->defsp == 0) run.sleep = {st.pos, duration, st.rid};
    return true;
  }

  bool resume() {
    context.script_runs.end_stopped();
    if (!context.suspended_runs.resume()) return false;
    begin_queued();
    context.script_runs.end_stopped();
    return true;
  }

  /// A run that has just ended may have opened its NPC. Its player's next click must not overtake the queue.
  static void begin_queued() {
    std::vector<uint32> queued;
    context.suspended_runs.each([&](std::uint64_t, const ScriptRun& run) {
      if (run.awaited == ScriptRun::Awaited::earlier_run) queued.push_back(run.st->id);
    });
    for (const uint32 id : queued) context.suspended_runs.resume(id);
  }

  void started(script_state& st) {
    if (st.oid == 0 || st.state != RUN || context.other_shards.is_starting() || TravellingScript::is_building()) return;
    if (waiting_.is_building()) return;
    ScriptRun& run = context.script_runs.of(st);
    run.start = st.pos;
    run.is_from_timer = is_in_timers_;
    run.catch_up = catch_up_;
    context.script_runs.link(run);
    if (is_barred(run) || !may_begin(run)) insert_pause(st);
  }

  const WaitingScripts& waiting_;
  std::optional<t_tick> play_deadline_;
  CatchUp catch_up_;
  std::int64_t round_start_ = 0;
  bool is_observing_ = false;
  bool is_in_timers_ = false;
};

}  // namespace mesh
