// The runs that wait for the database or another shard, and those that are queued behind them for the same player or NPC.
#pragma once

#include "../access/client_holds.hpp"
#include "run_context.hpp"

namespace mesh {

/// They wait as in `sleep2`. A script that stayed bound to its player would end at a death or a warp, and rAthena would
/// keep only two of that player's other events.
class SuspendedRuns {
 public:
  /// The rest of the command in which a script waits.
  using Continuation = std::function<int32()>;

  bool is_empty() const { return waits_.empty(); }
  bool is_full() const { return waits_.size() >= most_waits; }
  bool contains(const script_state& st) const { return serials_.count(st.id) > 0; }

  /// Call inside a command whose wrapper calls `proceed`. `rest` also runs if the time is up.
  void suspend(ScriptRun& run, ScriptRun::Awaited awaited, std::function<bool()> is_over, Continuation rest) {
    script_state& st = *run.st;
    run.awaited = awaited;
    Wait wait{&run, std::move(is_over), std::move(rest), RunContext(run), gettick() + longest_wait};
    if (map_session_data* sd = map_id2sd(st.rid)) {
      run.players.insert(st.rid);
      wait.interrupts = interrupts_script(st, *sd);
      // rAthena would take the NPC of an open dialogue from the client.
      wait.uses_fake_npc = !wait.interrupts && sd->state.using_fake_npc;
      if (wait.uses_fake_npc) sd->state.using_fake_npc = 0;
    }
    if (run.locks_npc && (wait.lock = code_of(st)) != nullptr) locks_.insert(wait.lock);
    serials_[st.id] = ++last_serial_;
    for (const int32 account : run.players) by_player_.emplace(account, last_serial_);
    if (wait.is_over) begun_.emplace(last_serial_, &run);
    waits_.emplace(last_serial_, std::move(wait));
    st.state = RERUNLINE;
    st.sleep.tick = longest_wait;
    context.client_holds.interrupt();
  }

  /// Suspends a run that has not begun until nothing bars it.
  void enqueue(ScriptRun& run, Continuation rest) {
    suspend(run, ScriptRun::Awaited::earlier_run, nullptr, std::move(rest));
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
    begun_.erase(entry.key());
    for (const int32 account : entry.mapped().run->players) by_player_.erase({account, entry.key()});
    if (entry.mapped().lock != nullptr) locks_.erase(locks_.find(entry.mapped().lock));
  }

  /// Whether the player has a run that will continue without any input.
  bool holds(int32 account) const {
    return any_of_player(account, [](std::uint64_t, const Wait& wait) { return !is_behind_dialogue(wait); });
  }

  bool has_unfinished() const {
    return std::any_of(waits_.begin(), waits_.end(), [](auto& entry) { return !is_behind_dialogue(entry.second); });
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

  /// Runs that wait for this no longer bar the other runs of their NPC.
  void open_npcs_behind(ScriptRun::Awaited awaited) {
    for (auto& [serial, wait] : waits_) {
      if (wait.lock != nullptr && wait.run->awaited == awaited) {
        locks_.erase(locks_.find(std::exchange(wait.lock, nullptr)));
      }
    }
  }

  /// Calls `visit(run)` for those that are not merely queued, in their order.
  template <typename Visit>
  void each_begun(Visit visit) const {
    for (const auto& [serial, run] : begun_) visit(*run);
  }

  /// Calls `visit(serial, run)`. Each wait has a new serial.
  template <typename Visit>
  void each(Visit visit) const {
    for (const auto& [serial, wait] : waits_) {
      if (!is_behind_dialogue(wait)) visit(serial, *wait.run);
    }
  }

  /// The scripts of queued events that wait for the end of a dialogue, in their order.
  std::vector<const ScriptRun*> behind_dialogues() const {
    std::vector<const ScriptRun*> runs;
    for (const auto& [serial, wait] : waits_) {
      if (is_behind_dialogue(wait)) runs.push_back(wait.run);
    }
    return runs;
  }

  /// Ends the scripts that are attached to a player who leaves.
  void cancel(int32 account) {
    script_state* st = nullptr;
    const auto is_attached = [&](std::uint64_t, const Wait& wait) { return (st = wait.run->st)->rid == account; };
    while (any_of_player(account, is_attached)) {
      st->rid = 0;
      cancel_sleep(*st);
    }
  }

 private:
  static constexpr std::size_t most_waits = 50000;
  /// The proxy answers within 30 s.
  static constexpr int32 longest_wait = 35000;

  struct Wait {
    ScriptRun* run;
    /// Null for a queued run.
    std::function<bool()> is_over;
    Continuation rest;
    RunContext context;
    t_tick deadline;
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

  /// An earlier event has opened a dialogue, so rAthena would have queued this one.
  static bool is_behind_dialogue(const Wait& wait) {
    const map_session_data* sd = wait.is_over || wait.interrupts ? nullptr : map_id2sd(wait.run->st->rid);
    return sd != nullptr && sd->npc_id != 0;
  }

  template <typename Test>
  bool any_of_player(int32 account, Test test) const {
    for (auto at = by_player_.lower_bound({account, 0}); at != by_player_.end() && at->first == account; ++at) {
      if (test(at->second, waits_.at(at->second))) return true;
    }
    return false;
  }

  bool is_ready(std::uint64_t serial, const Wait& wait) const {
    const script_state& st = *wait.run->st;
    const map_session_data* sd = map_id2sd(st.rid);
    // rAthena would free the running script if this one opened a dialogue.
    if (sd != nullptr && sd->st != nullptr && sd->st->state == RUN) return false;
    if (wait.is_over) return wait.is_over() || gettick() >= wait.deadline;
    const auto is_ahead = [&](std::uint64_t number, const Wait& other) {
      return other.is_over || (number < serial && !is_behind_dialogue(other));
    };
    return !is_behind_dialogue(wait) && !is_locked(st) && !any_of_player(st.rid, is_ahead);
  }

  static void wake(Wait& wait) {
    script_state* st = wait.run->st;
    RunContext saved = wait.context;
    wait.is_woken = true;
    saved.restore_results();
    saved.exchange();
    delete_timer(st->sleep.timer, run_script_timer);
    run_script_timer(INVALID_TIMER, gettick(), st->sleep.charid, reinterpret_cast<intptr_t>(st));
    saved.exchange();
  }

  std::map<std::uint64_t, Wait> waits_;
  std::map<std::uint64_t, const ScriptRun*> begun_;
  /// By the id of the script.
  std::unordered_map<uint32, std::uint64_t> serials_;
  std::set<std::pair<int32, std::uint64_t>> by_player_;
  std::multiset<const script_code*> locks_;
  std::uint64_t last_serial_ = 0;
};

}  // namespace mesh
