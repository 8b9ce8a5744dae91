// Takes a player who follows another one to that player's shard.
#pragma once

#include "departures.hpp"
#include "proxy_player.hpp"

namespace mesh {

class Followers : public Module {
 public:
  /// The account that a player follows, or 0.
  static int32 leader_of(const map_session_data& sd) {
    const bool follows_player = sd.followtarget >= START_ACCOUNT_NUM && sd.followtarget <= END_ACCOUNT_NUM;
    return sd.followtimer != INVALID_TIMER && follows_player ? sd.followtarget : 0;
  }

  /// Unlike `pc_follow`, it needs no leader on this shard, and makes its first step later.
  static void resume(map_session_data& sd, int32 leader) {
    if (sd.followtimer != INVALID_TIMER) return;
    sd.followtarget = leader;
    sd.followtimer = add_timer(gettick() + interval, timer_function("pc_follow_timer"), block(sd).id, 0);
  }

  void scan(const Budget&) override {
    if (gettick() < next_listing_) return;
    next_listing_ = gettick() + interval / 2;
    followers_.clear();
    each_local_player([this](const map_session_data& sd) {
      if (leader_of(sd) != 0) followers_.push_back(sd.status.account_id);
    });
  }

  /// Takes the turn of rAthena's timer, which would give up on a leader that it cannot find.
  void before_timers(std::int64_t now) override {
    for (const uint32 account : followers_) {
      map_session_data* sd = map_id2sd(account);
      const TimerData* turn = sd != nullptr ? get_timer(sd->followtimer) : nullptr;
      if (turn == nullptr || turn->tick > now || pc_isdead(sd) || map_id2bl(sd->followtarget) != nullptr) continue;
      const RemotePlayer* leader = context.directory.find_account(sd->followtarget);
      if (leader == nullptr) continue;
      settick_timer(sd->followtimer, now + interval);
      if (leader->server == 0 || remote_map_index(leader->map) == 0 || !is_idle(*sd)) continue;
      move_player(*sd, leader->map, leader->x, leader->y);
    }
  }

 private:
  static constexpr t_tick interval = 1000;

  static bool is_idle(const map_session_data& sd) {
    return block(sd).prev != nullptr && sd.ud.walktimer == INVALID_TIMER && sd.ud.attacktimer == INVALID_TIMER &&
           sd.ud.skilltimer == INVALID_TIMER;
  }

  /// Accounts.
  std::vector<uint32> followers_;
  t_tick next_listing_ = 0;
};

}  // namespace mesh
