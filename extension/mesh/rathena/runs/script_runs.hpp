// Follows the runs of scripts, ends their turns, and decides which of them can wait.
#pragma once

#include <random>

#include "sql_link.hpp"
#include "suspended_runs.hpp"

namespace mesh {

class ScriptRuns {
 public:
  /// Valid until the run is over.
  ScriptRun& of(script_state& st) {
    const auto [entry, is_new] = runs_.try_emplace(st.id, ScriptRun{&st});
    if (is_new) entry->second.id = ++last_id_;
    return entry->second;
  }

  /// The forks of a template must not count from the same number.
  void draw_ids() {
    std::random_device random;
    last_id_ = Fingerprint().add(random(), random()).value();
  }

  void end(uint32 id) {
    const auto entry = runs_.find(id);
    if (entry == runs_.end()) return;
    ScriptRun& run = entry->second;
    context.suspended_runs.discard(run);
    if (run.query != 0) context.sql_link.take(run.query);
    ScriptRun* outer = outer_of(run);
    // Its other events may be waiting for the turn.
    if (outer != nullptr && outer->turn.is_empty() && !context.suspended_runs.has_event_of(outer->id)) {
      std::swap(outer->turn, run.turn);
    }
    release_turn(run);
    // What the script has given for its write must not be lost in a crash.
    context.is_checkpoint_wanted |= run.has_written;
    runs_.erase(entry);
  }

  static void release_turn(ScriptRun& run) { lose_turn(run), run.turn = {}; }

  /// The run's next query first repeats the earlier ones.
  static void lose_turn(ScriptRun& run) {
    if (const std::uint32_t number = run.turn.lose()) context.sql_link.release(number);
  }

  /// An event continues the turn of its caller, who gets it back at the end. So does any nested script that `blocks`.
  void borrow_turn(ScriptRun& run, bool blocks) {
    const std::vector<script_state*> callers = blocks && !run.outer ? callers_of(run.st) : std::vector<script_state*>();
    if (!callers.empty()) run.outer = {callers.front()->id, of(*callers.front()).id};
    for (ScriptRun* outer = outer_of(run); outer != nullptr && run.turn.is_empty(); outer = outer_of(*outer)) {
      std::swap(run.turn, outer->turn);
    }
  }

  /// Ends the runs of scripts that sleep or wait for input.
  void end_stopped() {
    for (auto entry = runs_.begin(); entry != runs_.end();) {
      const script_state& st = *(entry++)->second.st;
      if (st.state != RUN && !context.suspended_runs.contains(st)) end(st.id);
    }
  }

  /// The player's scripts cannot wait from now until `forget_leavers`.
  void note_leaver(int32 account) { leavers_.insert(account); }
  void forget_leavers() { leavers_.clear(); }

  /// The scripts that `action` starts are events of `caller`, which may stand for another shard's run and have no script.
  template <typename Action>
  auto call_events(ScriptRun& caller, Action action) {
    const ScopedValue<const ScriptRun*> current(caller_, &caller);
    const ScopedValue is_calling(caller.is_calling, true);
    return action();
  }

  /// Call when a script starts.
  void link(ScriptRun& run) const {
    if (caller_ == nullptr) return;
    run.callers = caller_->as_caller();
    run.variables.locked = caller_->variables.locked;
    if (caller_->st != nullptr) run.outer = {caller_->st->id, caller_->id};
  }

  /// The run itself, and then the runs that it is nested in, the outermost last.
  std::vector<const ScriptRun*> nesting_of(const ScriptRun& run) {
    std::vector<const ScriptRun*> runs{&run};
    for (script_state* caller : callers_of(run.st)) runs.push_back(&of(*caller));
    return runs;
  }

  /// Whether rAthena lets the script go on later at all.
  bool can_suspend(const ScriptRun& run) const {
    const script_state& st = *run.st;
    if (st.oid == 0 || st.script->script_size == 0) return false;
    if (context.other_shards.is_starting()) return context.stage == Stage::restoring;
    if (st.rid != 0 && (map_id2sd(st.rid) == nullptr || leavers_.count(st.rid) > 0)) return false;
    if (run.awaited) return true;
    // rAthena reads the result of a condition of a quest or an achievement at once.
    return !run.began_at(EventKind::immediate) && (!run.start || run.npc() != nullptr || is_of_used_item(st));
  }

  /// Whether a wait would also leave the script's meaning as it is.
  bool can_wait(const ScriptRun& run) {
    if (context.other_shards.is_starting() || !can_suspend(run) || !can_hold_player(run)) return false;
    const std::vector<script_state*> callers = callers_of(run.st);
    return std::all_of(callers.begin(), callers.end(), [this](script_state* st) {
      const ScriptRun& caller = of(*st);
      return !caller.is_calling || (can_suspend(caller) && can_hold_player(caller));
    });
  }

 private:
  static bool is_of_used_item(const script_state& st) {
    const map_session_data* sd = map_id2sd(st.rid);
    const auto item = sd != nullptr ? item_db.find(sd->itemid) : nullptr;
    return item != nullptr && item->script == frames_of(st).back().code;
  }

  /// The other scripts that are executing, the newest first.
  static std::vector<script_state*> callers_of(const script_state* st) {
    std::vector<script_state*> callers;
    each_script([&](script_state& other) {
      if (&other != st && other.state == RUN) callers.push_back(&other);
    });
    std::sort(callers.begin(), callers.end(), [](auto* one, auto* other) { return one->id > other->id; });
    return callers;
  }

  ScriptRun* outer_of(const ScriptRun& run) {
    ScriptRun* outer = run.outer ? find_value(runs_, run.outer->first) : nullptr;
    return outer != nullptr && outer->id == run.outer->second ? outer : nullptr;
  }

  static bool can_hold_player(const ScriptRun& run) {
    const map_session_data* sd = map_id2sd(run.st->rid);
    if (sd == nullptr) return true;
    // Another player's packet could take items or zeny.
    if (sd->state.trading || sd->state.vending || sd->state.buyingstore) return false;
    // rAthena frees a summoned monster after its event.
    const bool reads_unit = run.start && (context.outlooks.traits_of(*run.st) & Outlook::reads_unit) != 0;
    const mob_data* killed = reads_unit ? map_id2md(sd->killedgid) : nullptr;
    return killed == nullptr || killed->status.hp > 0 || killed->spawn != nullptr;
  }

  /// By the id of the script.
  std::unordered_map<uint32, ScriptRun> runs_;
  std::uint64_t last_id_ = 0;
  std::set<int32> leavers_;
  const ScriptRun* caller_ = nullptr;
};

}  // namespace mesh
