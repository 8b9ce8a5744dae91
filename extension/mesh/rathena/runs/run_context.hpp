// What rAthena keeps outside a script for the length of its run, and other runs overwrite.
#pragma once

#include "../scripts/command_results.hpp"
#include "script_run.hpp"

namespace mesh {

class RunContext {
 public:
  explicit RunContext(const ScriptRun& run)
      : account_(run.st->rid), results_(CommandResults::of(context.outlooks.results_read(*run.st, false))) {
    if (map_session_data* sd = map_id2sd(account_)) parameters_ = parameters_of(*sd);
    npc_data* npc = run.began_at(EventKind::npc_timer) ? run.npc() : nullptr;
    if (npc == nullptr || npc->u.scr.rid == 0) return;
    timer_npc_ = block(*npc).id;
    timer_ = timer_of(*npc);
  }

  /// What `encode` has written. Throws `BadRecord`.
  RunContext(int32 account, const Reader& value)
      : account_(account), results_(CommandResults::decode(value.message(1))) {
    value.integers(2, std::apply([](auto&... numbers) { return std::tie(numbers...); }, parameters_));
  }

  Writer encode() const { return Writer().message(1, results_.encode()).integers(2, parameters_); }

  /// Call before the run continues.
  void restore_results() const { results_.restore(); }

  /// Call before the run continues, and again afterwards.
  void exchange() {
    if (map_session_data* sd = map_id2sd(account_)) parameters_of(*sd) = std::exchange(parameters_, parameters_of(*sd));
    if (npc_data* npc = map_id2nd(timer_npc_)) timer_of(*npc) = std::exchange(timer_, timer_of(*npc));
  }

 private:
  static std::tuple<int32&, int32&, int32&> parameters_of(map_session_data& sd) {
    return std::tie(sd.killedrid, sd.killedgid, sd.killerrid);
  }

  /// An NPC's timer that is attached to a player.
  static auto timer_of(npc_data& npc) -> decltype(std::tie(npc.u.scr.rid, npc.u.scr.timer, npc.u.scr.timertick)) {
    return std::tie(npc.u.scr.rid, npc.u.scr.timer, npc.u.scr.timertick);
  }

  int32 account_;
  CommandResults results_;
  int32 timer_npc_ = 0;
  std::tuple<int32, int32, int32> parameters_;
  std::tuple<int32, t_tick, t_tick> timer_;
};

}  // namespace mesh
