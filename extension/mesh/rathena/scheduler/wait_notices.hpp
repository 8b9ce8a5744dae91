// The module that tells players and the operator about long waits.
#pragma once

#include "../runs/script_waits.hpp"

namespace mesh {

class WaitNotices : public Module {
 public:
  void scan(const Budget&) override {
    tell_players();
    if (gettick() >= next_report_) tell_operator();
  }

 private:
  static constexpr t_tick long_wait = 5000;

  struct Player {
    t_tick since;
    bool is_told = false;
  };

  /// Also those whose dialogue waits behind another player's run.
  void tell_players() {
    std::set<int32> held = context.suspended_runs.held_players();
    for (const map_session_data* sd : context.client_holds.waiting_players()) {
      if (sd->st != nullptr && context.suspended_runs.bars(*sd->st)) held.insert(block(*sd).id);
    }
    erase_where(players_, [&](const auto& entry) { return held.count(entry.first) == 0; });
    for (const int32 account : held) {
      Player& player = players_.try_emplace(account, Player{gettick()}).first->second;
      const map_session_data* sd = map_id2sd(account);
      if (sd == nullptr || gettick() - player.since < long_wait || std::exchange(player.is_told, true)) continue;
      clif_displaymessage(sd->fd, "Please wait. The server is slow at the moment, and will go on by itself.");
    }
  }

  void tell_operator() {
    const ScriptRun* first = nullptr;
    std::size_t count = 0;
    context.suspended_runs.each_begun([&](const ScriptRun& run) {
      ++count;
      // The cause of a caller's wait is that of its event.
      const bool has_cause = run.awaited != ScriptRun::Awaited::event && run.awaited != ScriptRun::Awaited::restore;
      if (has_cause && (first == nullptr || run.first_suspended_at < first->first_suspended_at)) first = &run;
    });
    if (first == nullptr || gettick() - first->first_suspended_at < long_wait) return;
    next_report_ = gettick() + long_wait;
    const std::string npc = caller_of(*first->st);
    context.reports.note_wait((npc.empty() ? "an item's script" : "a script of '" + npc + "'") + " has waited " +
                              std::to_string((gettick() - first->first_suspended_at) / 1000) + " s for " +
                              cause_of(*first) +
                              (count > 1 ? ", and " + std::to_string(count - 1) + " more wait" : ""));
  }

  static std::string cause_of(const ScriptRun& run) {
    if (run.awaited == ScriptRun::Awaited::sql) return "the database";
    if (run.awaited == ScriptRun::Awaited::replicas) return "the bridge or the replicas";
    for (const auto& [name, is_written] : run.variables.wanted.names()) {
      if (!run.variables.locked.covers(name, is_written)) return "the lock on " + name.substr(name.rfind('\t') + 1);
    }
    if (!run.variables.wanted.empty()) return "another script";
    const SentCall* call = run.call ? context.calls.find(*run.call) : nullptr;
    if (call == nullptr) return run.cause;
    if (context.calls.lacks_bridge()) return "the bridge";
    if (call->to.route == Route::all) return "another shard";
    if (call->to.route == Route::map) return "the map " + call->to.target;
    const RemotePlayer* player = context.directory.find_character(read_little_endian(call->to.target));
    return player != nullptr ? "the player " + player->name : "a player";
  }

  /// By account.
  std::map<int32, Player> players_;
  t_tick next_report_ = 0;
};

}  // namespace mesh
