// Follows the runs of scripts, ends their turns, and decides which of them can wait.
#pragma once

#include "sql_link.hpp"
#include "suspended_runs.hpp"

namespace mesh {

class ScriptRuns {
 public:
  static constexpr int32 everybody = 0;

  /// Valid until the run is over.
  ScriptRun& of(script_state& st) { return runs_.try_emplace(st.id, ScriptRun{&st}).first->second; }

  void end(uint32 id) {
    const auto entry = runs_.find(id);
    if (entry == runs_.end()) return;
    ScriptRun& run = entry->second;
    if (context.suspended_runs.contains(*run.st) && (run.has_queried || !run.players.empty())) {
      report("A script of '" + caller_of(*run.st) + "' lost its player or NPC while it waited for " +
             (run.awaits_shard() ? "another shard" : "SQL") + ", and has ended" +
             (run.has_written ? ". Its write may have run" : ""));
    }
    context.suspended_runs.remove(*run.st);
    if (run.query != 0) context.sql_link.take(run.query);
    release_turn(run);
    // What the script has given for its write must not be lost in a crash.
    context.is_checkpoint_wanted |= run.has_written;
    runs_.erase(entry);
  }

  static void release_turn(ScriptRun& run) {
    if (run.turn != 0) context.sql_link.release(std::exchange(run.turn, 0));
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

  /// `action` serves only waiting scripts, so that those of one account, or of `everybody`, come to an end. The scripts
  /// that are running now do not count as their callers.
  template <typename Action>
  void hurry(int32 account, Action action) {
    const ScopedValue outer(bystanders_, bystanders_);
    const ScopedValue hurried(hurried_, account);
    for (const script_state* st : callers_of(nullptr)) bystanders_.insert(st);
    action();
  }

  bool is_hurrying() const { return hurried_.has_value(); }
  /// No message of another shard can arrive before the run has to be over.
  bool must_finish(const ScriptRun& run) const {
    return hurried_ && (*hurried_ == everybody || run.players.count(*hurried_) > 0);
  }

  /// The run whose turn a blocking query uses: its own, unless it is nested in another.
  ScriptRun& owner_of_turn(ScriptRun& run) {
    ScriptRun* owner = &run;
    for (script_state* caller : callers_of(run.st)) {
      if (owner->turn == 0) owner = &of(*caller);
    }
    return *owner;
  }

  /// The run itself, and then the runs that it is nested in, the outermost last.
  std::vector<const ScriptRun*> nesting_of(const ScriptRun& run) {
    std::vector<const ScriptRun*> runs{&run};
    for (script_state* caller : callers_of(run.st)) runs.push_back(&of(*caller));
    return runs;
  }

  bool is_in_war_event() const {
    return std::any_of(runs_.begin(), runs_.end(), [](const auto& entry) {
      return entry.second.st->state == RUN && entry.second.trigger() == CatchUp::Trigger::war;
    });
  }

  /// For SQL.
  bool can_wait(const ScriptRun& run) {
    // rAthena frees or uses the script of an item or an achievement when its first run returns.
    const bool is_used_at_once = (run.start && run.npc() == nullptr) || run.began_at(EventKind::immediate);
    return (run.awaited || !is_used_at_once) &&
           can_pause(run, [this](const ScriptRun& caller) { return lets_wait(caller); });
  }

  /// Behind another run. The events that other shards call keep their order too.
  bool can_queue(const ScriptRun& run) {
    const auto is_call = [](const ScriptRun& caller) { return caller.st->script->script_size == 0; };
    return can_wait(run) || (!run.began_at(EventKind::immediate) && can_pause(run, is_call));
  }

  /// The game loop cannot block for a lock, so more scripts wait for one.
  bool can_wait_for_lock(const ScriptRun& run) {
    const std::string label = lower_case(run.first_label());
    // rAthena reads the result of a condition of a quest or an achievement at once.
    if (!run.awaited && run.start && run.npc() == nullptr && !is_of_used_item(*run.st)) return false;
    if (!run.awaited && run.began_at(EventKind::immediate) && label != "onbuyitem" && label != "onsellitem") {
      return false;
    }
    return can_pause(run, [this](const ScriptRun& caller) {
      const script_state& st = *caller.st;
      // A call of another shard has no code.
      if (st.script->script_size == 0 || lets_wait(caller)) return true;
      return !stands_at(st, "donpcevent") && !stands_at(st, "cmdothernpc") && leavers_.count(st.rid) == 0;
    });
  }

 private:
  static bool is_of_used_item(const script_state& st) {
    const map_session_data* sd = map_id2sd(st.rid);
    const auto item = sd != nullptr ? item_db.find(sd->itemid) : nullptr;
    return item != nullptr && item->script == frames_of(st).back().code;
  }

  template <typename Test>
  bool can_pause(const ScriptRun& run, Test is_independent_of) {
    const script_state& st = *run.st;
    if (context.other_shards.is_starting() || st.oid == 0) return false;
    if (st.rid != 0 && !can_hold_player(run, context.outlooks.traits_of(st))) return false;
    const std::vector<script_state*> callers = callers_of(&st);
    return std::all_of(callers.begin(), callers.end(),
                       [&](script_state* caller) { return is_independent_of(of(*caller)); });
  }

  /// The other scripts that are executing, the newest first.
  std::vector<script_state*> callers_of(const script_state* st) const {
    std::vector<script_state*> callers;
    each_script([&](script_state& other) {
      if (&other != st && other.state == RUN && bystanders_.count(&other) == 0) callers.push_back(&other);
    });
    std::sort(callers.begin(), callers.end(), [](auto* one, auto* other) { return one->id > other->id; });
    return callers;
  }

  bool can_hold_player(const ScriptRun& run, unsigned traits) const {
    const map_session_data* sd = map_id2sd(run.st->rid);
    if (sd == nullptr || leavers_.count(run.st->rid) > 0) return false;
    // Another player's packet could take items or zeny.
    if (sd->state.trading || sd->state.vending || sd->state.buyingstore) return false;
    // rAthena frees a summoned monster after its event.
    const mob_data* killed = run.start && (traits & Outlook::reads_unit) != 0 ? map_id2md(sd->killedgid) : nullptr;
    return killed == nullptr || killed->status.hp > 0 || killed->spawn != nullptr;
  }

  /// Whether nothing depends on the nested script having finished. The copies that `addrid` makes are independent.
  bool lets_wait(const ScriptRun& caller) const {
    const script_state& st = *caller.st;
    if (caller.npc() == nullptr || caller.began_at(EventKind::immediate) || leavers_.count(st.rid) > 0) return false;
    if (stands_at(st, "addrid")) return true;
    return caller.turn == 0 && stands_at(st, "donpcevent") && context.outlooks.ends_after_command(st);
  }

  /// By the id of the script.
  std::unordered_map<uint32, ScriptRun> runs_;
  std::set<int32> leavers_;
  std::set<const script_state*> bystanders_;
  std::optional<int32> hurried_;
};

}  // namespace mesh
