// Keeps castles with their owners while a slow char-server has not sent the owners' guilds.
#pragma once

#include "../access/wrap.hpp"

namespace mesh {

/// A few seconds after a castle's monster appears, rAthena checks that the owner's guild is loaded. If it is not,
/// rAthena frees the castle or dismisses the guardian. Restored monsters can appear before the guild has arrived.
class CastleOwners : public Module {
 public:
  void baseline() override { check_ = timer_function("mob_spawn_guardian_sub"); }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::guild) awaited_.erase(frame.u32(4));
    if (frame.command() != command::castles) return;
    for (const auto& [id, castle] : castle_db) {
      if (castle->guild_id != 0 && guild_search(castle->guild_id) == nullptr) awaited_.insert(castle->guild_id);
    }
    next_request_ = gettick() + retry_interval;
  }

  void before_timers(std::int64_t now) override {
    if (awaited_.empty()) return;
    postpone_checks(now);
    if (now < next_request_) return;
    // A char-server that restarts forgets the request.
    next_request_ = now + retry_interval;
    for (const std::uint32_t guild : awaited_) guild_request_info(guild);
  }

 private:
  static constexpr t_tick retry_interval = 5000;

  void postpone_checks(t_tick now) const {
    std::map<int32, TimerData> due;
    each_timer([&](int32 id, const TimerData& timer) {
      if (timer.func == check_ && timer.tick <= now && awaited_.count(timer.data) > 0) due.emplace(id, timer);
    });
    for (const auto& [id, timer] : due) {
      delete_timer(id, check_);
      add_timer(now + retry_interval, check_, timer.id, timer.data);
    }
  }

  TimerFunc check_ = nullptr;
  std::set<std::uint32_t> awaited_;
  t_tick next_request_ = 0;
};

}  // namespace mesh
