// Gives all shards the same day and night.
#pragma once

#include "../maps/daylight.hpp"
#include "../scripts/other_shards.hpp"

namespace mesh {

/// Commands and the cycle's timers run on every shard. A map-server that starts takes the state of the leader.
class SharedDaylight : public Module {
 public:
  void install() override {
    context.shared_values.on(key, [this](const std::string&, const std::string& value) {
      if (value.empty() || std::exchange(has_followed_, true) || !context.other_shards.are_expected()) return;
      const bool was_night = night_flag != 0;
      Daylight::apply(Reader(value));
      if (was_night == (night_flag != 0)) return;
      // Players may have entered already.
      night_flag = was_night;
      (was_night ? map_day_timer : map_night_timer)(INVALID_TIMER, 0, 0, 1);
    });
  }

  void restore(Phase, Restoration&) override { is_night_ = night_flag != 0; }
  void before_timers(std::int64_t) override { is_night_ = night_flag != 0; }

  void scan(const Budget&) override {
    if (!context.relay.is_ready() || !context.relay.is_leader() || !context.other_shards.are_expected()) return;
    has_followed_ = true;
    // The flag keeps the value from being empty.
    const std::string value = Daylight::encode().flag(4, true).bytes();
    if (value != context.shared_values.get(key)) context.shared_values.write(key, value);
  }

  /// rAthena announces the change right after it. Other shards make their own announcement.
  void sent_frame(Frame& frame) override {
    if (frame.command() != broadcast) return;
    if (std::exchange(is_night_, night_flag != 0) != (night_flag != 0) && playing()) frame.truncate(0);
  }

 private:
  /// The bridge lets the leader write keys that begin like this.
  static constexpr const char* key = "home\tdaylight";
  static constexpr std::uint16_t broadcast = 0x3000;

  bool is_night_ = false;
  bool has_followed_ = false;
};

}  // namespace mesh
