// Runs a player's logout events just before rAthena removes the player, so that they can wait like any script.
#pragma once

#include "../runs/suspended_runs.hpp"

namespace mesh {

class Logouts {
 public:
  /// `arm` prepares the gate of the logout events.
  void baseline(std::function<void()> arm) {
    arm_ = std::move(arm);
    delayed_quit_ = timer_function("clif_delayquit");
    context.client_holds.before_logout = [this](map_session_data& sd) {
      const bool has_fought = sd.canlog_tick != 0 && gettick() - sd.canlog_tick <= battle_config.prevent_logout;
      // rAthena then keeps the character in the game, and sets a timer.
      battle_config.prevent_logout != 0 && has_fought ? void(has_new_timer_ = true) : run_events(sd);
    };
  }

  /// Call before each round of timers.
  void follow_timers() {
    if (!std::exchange(has_new_timer_, false)) return;
    each_timer([this](int32, TimerData& timer) {
      if (timer.func == delayed_quit_) timer.func = quit_;
    });
  }

  /// A stop does not wait for the end of a fight. Returns whether a player without a client has yet to leave.
  bool hasten() const {
    std::vector<int32> timers;
    each_timer([&](int32 id, const TimerData& timer) {
      if (timer.func == quit_ || timer.func == delayed_quit_) timers.push_back(id);
    });
    for (const int32 id : timers) {
      if (get_timer(id)->tick > gettick() + poll_interval) settick_timer(id, gettick());
    }
    return !timers.empty();
  }

  /// For a player without a client. The scripts that have waited for the player continue first.
  void quit_soon(const map_session_data& sd) const { add_timer(gettick() + poll_interval, quit_, block(sd).id, 0); }

  bool has_run_events(const map_session_data& sd) const { return done_.count(sd.status.char_id) > 0; }

  /// At an entry. An earlier map-server may have run the events of a late logout.
  void begin(std::uint32_t character, bool has_run_events) {
    has_run_events ? void(done_.insert(character)) : void(done_.erase(character));
  }

  /// For the gate: whether this class has started the events, and the player is not leaving yet.
  bool take_early_call() { return std::exchange(is_calling_, false); }

  /// The player leaves. Returns whether the events have run.
  bool forget(const map_session_data& sd) { return done_.erase(sd.status.char_id) > 0; }

 private:
  static constexpr t_tick poll_interval = 100;

  /// Does first what rAthena does before the events. A team's or timer's own event precedes them, and cannot wait.
  void run_events(map_session_data& sd) {
    const bool is_playing = map_id2sd(block(sd).id) == &sd && sd.state.active && !sd.state.autotrade;
    if (!is_playing || sd.bg_id != 0 || sd.npc_timer_id != INVALID_TIMER || sd.state.keepshop) return;
    if (!done_.insert(sd.status.char_id).second) return;
    if (sd.state.vending) vending_closevending(&sd);
    if (sd.state.buyingstore) buyingstore_close(&sd);
    if (sd.state.trading) trade_tradecancel(either(sd));
    if (sd.npc_id != 0) npc_event_dequeue(&sd);
    arm_();
    is_calling_ = true;
    npc_script_event(either(sd), NPCE_LOGOUT);
    is_calling_ = false;
  }

  int32 quit(int32 timer, t_tick tick, int32 account, intptr_t data) {
    map_session_data* sd = map_id2sd(account);
    if (sd == nullptr || sd->fd != 0) return 0;
    if (!context.suspended_runs.holds(account)) run_events(*sd);
    if (!context.suspended_runs.holds(account)) return delayed_quit_(timer, tick, account, data);
    return add_timer(gettick() + poll_interval, quit_, account, data), 0;
  }

  std::function<void()> arm_;
  TimerFunc delayed_quit_ = nullptr;
  const TimerFunc quit_ = Hook<TimerFunc>::bind([this](auto... arguments) { return quit(arguments...); });
  /// Characters.
  std::set<std::uint32_t> done_;
  bool has_new_timer_ = false;
  bool is_calling_ = false;
};

}  // namespace mesh
