// The runs that wait for the database or another shard, and those that are queued behind them for the same player or NPC.
#pragma once

#include "../access/client_holds.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "run_context.hpp"

namespace mesh {

/// They wait as in `sleep2`, without a deadline. A script that stayed bound to its player would end at a death or a
/// warp, and rAthena would keep only two of that player's other events.
class SuspendedRuns {
 public:
  /// The rest of the command in which a script waits.
  using Continuation = std::function<int32()>;

  /// Gets back the variables that a run has let go while it waited. Returns whether it has them.
  std::function<bool(ScriptRun&)> regains_variables;

  bool is_empty() const { return waits_.empty(); }
  /// The serial of the latest wait.
  std::uint64_t last_wait() const { return last_serial_; }
  bool is_full() const { return waits_.size() >= most_waits; }
  bool contains(const script_state& st) const { return serials_.count(st.id) > 0; }

  /// Call inside a command whose wrapper calls `proceed`. With `locks_npc`, the NPC's other runs wait too.
  void suspend(ScriptRun& run, ScriptRun::Awaited awaited, bool locks_npc, std::function<bool()> is_over,
               Continuation rest) {
    script_state& st = *run.st;
    if (!std::exchange(run.awaited, awaited)) run.first_suspended_at = gettick();
    Wait wait{&run, std::move(is_over), std::move(rest), RunContext(run)};
    if (map_session_data* sd = map_id2sd(st.rid)) {
      wait.character = sd->status.char_id;
      run.has_taken |= sd->vars_dirty;
      wait.interrupts = interrupts_script(st, *sd);
      // rAthena would take the NPC of an open dialogue from the client.
      wait.uses_fake_npc = !wait.interrupts && sd->state.using_fake_npc;
      if (wait.uses_fake_npc) sd->state.using_fake_npc = 0;
    }
    if (st.rid != 0) run.players.insert(st.rid);
    if (locks_npc && (wait.lock = code_of(st)) != nullptr) locks_.insert(wait.lock);
    serials_[st.id] = ++last_serial_;
    for (const int32 account : run.players) by_player_.emplace(account, last_serial_);
    callers_.insert(run.callers.ids.begin(), run.callers.ids.end());
    if (wait.is_over) begun_.emplace(last_serial_, &run);
    waits_.emplace(last_serial_, std::move(wait));
    st.state = RERUNLINE;
    st.sleep.tick = longest_sleep;
    context.client_holds.interrupt();
  }

  /// Suspends a run that has not begun until nothing bars it.
  void enqueue(ScriptRun& run, Continuation rest) {
    suspend(run, ScriptRun::Awaited::earlier_run, false, nullptr, std::move(rest));
  }

  /// Gives a run that has just been rebuilt and suspended what its record says. Its player may come later.
  void restore(ScriptRun& run, std::uint32_t character, int32 account, RunContext saved) {
    const std::uint64_t serial = serials_.at(run.st->id);
    Wait& wait = waits_.at(serial);
    wait.context = std::move(saved);
    if (character == 0) return;
    wait.character = character;
    wait.returns_by = gettick() + longest_return;
    run.players.insert(run.st->rid = account);
    by_player_.emplace(account, serial);
  }

  int32 proceed(script_state& st) {
    Wait& wait = waits_.at(serials_.at(st.id));
    // After `awake` or the sleep timer, the script sleeps again.
    if (!wait.is_woken) return SCRIPT_CMD_SUCCESS;
    map_session_data* sd = map_id2sd(st.rid);
    if (sd != nullptr && wait.uses_fake_npc) sd->state.using_fake_npc = 1;
    const Continuation rest = std::move(wait.rest);
    remove(st);
    st.state = RUN;
    st.sleep.tick = 0;
    return rest();
  }

  void remove(const script_state& st) {
    const auto serial = serials_.extract(st.id);
    if (!serial) return;
    const auto entry = waits_.extract(serial.mapped());
    const ScriptRun& run = *entry.mapped().run;
    begun_.erase(entry.key());
    for (const int32 account : run.players) by_player_.erase({account, entry.key()});
    for (const std::uint64_t caller : run.callers.ids) callers_.erase(callers_.find(caller));
    open_npc(entry.mapped());
  }

  /// The run is over. If it was waiting, rAthena has freed its script, as it does with an NPC that is unloaded.
  void discard(const ScriptRun& run) {
    if (contains(*run.st)) discarded_[run.id] = run.st->state == RERUNLINE ? serials_.at(run.st->id) : 0;
    remove(*run.st);
  }

  /// Such runs since the last call, by id. Each has the serial of its wait, or 0 if it was ended on purpose.
  std::map<std::uint64_t, std::uint64_t> take_discarded() { return std::exchange(discarded_, {}); }

  /// Whether an event is waiting that the run or call with this id has started.
  bool has_event_of(std::uint64_t caller) const { return callers_.count(caller) > 0; }

  /// The callers of a waiting run go on without it.
  void release_callers(ScriptRun& run) {
    for (const std::uint64_t caller : std::exchange(run.callers, {}).ids) callers_.erase(callers_.find(caller));
  }

  /// Whether the player has a run that will continue without any input.
  bool holds(int32 account) const {
    return any_of_player(account, [](std::uint64_t, const Wait& wait) { return is_active(wait); });
  }

  std::set<int32> held_players() const {
    std::set<int32> accounts;
    for (const auto& [account, serial] : by_player_) {
      if (is_active(waits_.at(serial))) accounts.insert(account);
    }
    return accounts;
  }

  bool has_unfinished() const {
    return std::any_of(waits_.begin(), waits_.end(), [](auto& entry) { return is_active(entry.second); });
  }

  /// Whether the script must not run now.
  bool bars(const script_state& st) const { return !is_empty() && (holds(st.rid) || is_locked(st)); }

  /// Continues the runs that can, in their order. Returns whether there was one.
  bool resume() {
    bool has_resumed = false;
    const std::uint64_t last = last_serial_;
    for (auto entry = waits_.begin(); entry != waits_.end() && entry->first <= last;) {
      const std::uint64_t serial = entry->first;
      if (is_ready(serial, entry->second)) {
        has_resumed = true;
        wake(entry->second);
      }
      entry = waits_.upper_bound(serial);
    }
    return has_resumed;
  }

  /// Continues one script now, if it can.
  void resume(uint32 id) {
    const auto serial = serials_.find(id);
    if (serial != serials_.end() && is_ready(serial->second, waits_.at(serial->second))) {
      wake(waits_.at(serial->second));
    }
  }

  /// Calls `visit(run)` for those that are neither queued nor parked, in their order.
  template <typename Visit>
  void each_begun(Visit visit) const {
    for (const auto& [serial, run] : begun_) {
      if (!run->is_parked) visit(*run);
    }
  }

  /// Calls `visit(serial, run)`. Each wait has a new serial.
  template <typename Visit>
  void each(Visit visit) const {
    for (const auto& [serial, wait] : waits_) visit(serial, *wait.run);
  }

  /// Of a waiting run.
  const RunContext& context_of(const ScriptRun& run) const { return waits_.at(serials_.at(run.st->id)).context; }
  std::uint32_t character_of(const ScriptRun& run) const { return waits_.at(serials_.at(run.st->id)).character; }

  /// The scripts of queued events that wait for the end of a dialogue, in their order.
  std::vector<const ScriptRun*> behind_dialogues() const {
    std::vector<const ScriptRun*> runs;
    for (const auto& [serial, wait] : waits_) {
      if (!is_absent(wait) && is_behind_dialogue(wait)) runs.push_back(wait.run);
    }
    return runs;
  }

 private:
  static constexpr std::size_t most_waits = 50000;
  static constexpr int32 longest_sleep = INT32_MAX - 60000;
  /// A run keeps its variables for so long without its player.
  static constexpr t_tick longest_return = 10000;

  struct Wait {
    ScriptRun* run;
    /// Null for a queued run.
    std::function<bool()> is_over;
    Continuation rest;
    RunContext context;
    /// The attached player, or 0.
    std::uint32_t character = 0;
    /// Set until an absent player is back on a map.
    std::optional<t_tick> returns_by = {};
    const script_code* lock = nullptr;
    bool interrupts = false;
    bool uses_fake_npc = false;
    bool is_woken = false;
  };

  /// Duplicates of an NPC share its code and its variables.
  static const script_code* code_of(const script_state& st) {
    const npc_data* npc = ScriptRun::npc_of(st);
    return npc != nullptr ? npc->u.scr.script : nullptr;
  }

  bool is_locked(const script_state& st) const { return locks_.count(code_of(st)) > 0; }

  void open_npc(Wait& wait) {
    if (wait.lock != nullptr) locks_.erase(locks_.find(std::exchange(wait.lock, nullptr)));
  }

  static bool is_absent(const Wait& wait) {
    if (wait.character == 0) return false;
    const map_session_data* sd = map_id2sd(wait.run->st->rid);
    if (sd == nullptr || sd->status.char_id != wait.character) return true;
    return wait.returns_by && (block(*sd).prev == nullptr || !sd->state.pc_loaded);
  }

  /// An earlier event has opened a dialogue, so rAthena would have queued this one.
  static bool is_behind_dialogue(const Wait& wait) {
    const map_session_data* sd = wait.is_over || wait.interrupts ? nullptr : map_id2sd(wait.run->st->rid);
    return sd != nullptr && sd->npc_id != 0;
  }

  static bool is_active(const Wait& wait) { return !is_absent(wait) && !is_behind_dialogue(wait); }

  template <typename Test>
  bool any_of_player(int32 account, Test test) const {
    for (auto at = by_player_.lower_bound({account, 0}); at != by_player_.end() && at->first == account; ++at) {
      if (test(at->second, waits_.at(at->second))) return true;
    }
    return false;
  }

  /// The run goes on when its character is next on this shard.
  void park(Wait& wait) {
    if (!wait.returns_by) wait.returns_by = gettick() + longest_return;
    // `awake` would end a script whose player is absent.
    wait.run->st->sleep.charid = 0;
    if (gettick() < *wait.returns_by || std::exchange(wait.run->is_parked, true)) return;
    open_npc(wait);
    wait.run->variables.let_go();
    release_callers(*wait.run);
  }

  bool is_ready(std::uint64_t serial, Wait& wait) {
    if (is_absent(wait)) return park(wait), false;
    ScriptRun& run = *wait.run;
    wait.returns_by.reset();
    run.is_parked = false;
    const map_session_data* sd = map_id2sd(run.st->rid);
    // rAthena would free the running script if this one opened a dialogue.
    if (sd != nullptr && sd->st != nullptr && sd->st->state == RUN) return false;
    if (wait.is_over) return wait.is_over() && (run.awaited == ScriptRun::Awaited::lock || regains_variables(run));
    const auto is_ahead = [&](std::uint64_t number, const Wait& other) {
      return is_active(other) && (other.is_over || number < serial);
    };
    return !is_behind_dialogue(wait) && !is_locked(*run.st) && !any_of_player(run.st->rid, is_ahead);
  }

  static void wake(Wait& wait) {
    script_state* st = wait.run->st;
    RunContext saved = wait.context;
    wait.is_woken = true;
    context.volunteer_scripts.wake(*st);
    saved.restore_results();
    saved.exchange();
    delete_timer(st->sleep.timer, run_script_timer);
    run_script_timer(INVALID_TIMER, gettick(), 0, reinterpret_cast<intptr_t>(st));
    saved.exchange();
  }

  std::map<std::uint64_t, Wait> waits_;
  std::map<std::uint64_t, const ScriptRun*> begun_;
  /// By the id of the script.
  std::unordered_map<uint32, std::uint64_t> serials_;
  std::set<std::pair<int32, std::uint64_t>> by_player_;
  std::multiset<const script_code*> locks_;
  std::multiset<std::uint64_t> callers_;
  std::map<std::uint64_t, std::uint64_t> discarded_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace mesh
