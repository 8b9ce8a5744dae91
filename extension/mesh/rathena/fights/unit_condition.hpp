// What a fight has left on a unit of any kind, as far as that names no other unit.
#pragma once

#include "status.hpp"

namespace mesh {

class UnitCondition {
 public:
  /// The field numbers leave room for the rest of a player record.
  static Writer encode(block_list& unit) {
    Writer value;
    each_status(unit, [&](sc_type type, const status_change_entry& entry) {
      if (StatusRules::of(type).stands_alone) value.message(status, Status::of(type, entry).encoded());
    });
    unit_data& data = *unit_bl2ud(&unit);
    const t_tick now = gettick();
    std::uint32_t field = first_delay;
    for (const t_tick* end : delays_of(data)) value.number(field++, *end > now ? to_unix(*end) : 0);
    for (const int32 timer : data.shadow_scar_timer) value.message(scar, Writer().number(1, timer_deadline(timer)));
    if (const auto* effects = hat_effects_of(data)) {
      for (const int16 id : *effects) value.message(hat_effect, Writer().number(1, id));
    }
    const status_change* statuses = status_get_sc(&unit);
    if (statuses == nullptr) return value;
#ifndef RENEWAL
    value.number(storm_hits, statuses->sg_counter);
#endif
    return value.integers(comet, std::tie(statuses->comet_x, statuses->comet_y));
  }

  /// Throws `BadRecord`.
  UnitCondition(const Reader& value, bl_type holder) : storm_hits_(value.number<uint8>(storm_hits)) {
    for (const Reader& entry : value.messages(status, SC_MAX)) {
      const Status decoded = Status::decode(entry);
      if (StatusRules::of(decoded.type).stands_alone && decoded.is_safe_for(holder)) {
        statuses_.push_back(decoded);
      } else {
        report("Dropped status change " + std::to_string(decoded.type) + ": unknown type or unsafe value");
      }
    }
    std::stable_sort(statuses_.begin(), statuses_.end(),
                     [](auto& one, auto& other) { return turn(one) < turn(other); });
    for (std::uint32_t index = 0; index < delays_.size(); ++index) delays_[index] = value.time(first_delay + index);
    for (const Reader& entry : value.messages(scar, most_scars)) scars_.push_back(entry.time(1));
    for (const Reader& entry : value.messages(hat_effect, HAT_EF_MAX)) {
      hat_effects_.push_back(entry.number<int16>(1, HAT_EF_MIN + 1, HAT_EF_MAX - 1));
    }
    value.integers(comet, comet_);
  }

  /// Some status changes heal or hurt when they start, so set the unit's HP afterwards.
  void apply(block_list& unit) const {
    unit_data& data = *unit_bl2ud(&unit);
    for (std::size_t index = 0; index < delays_.size(); ++index) {
      if (delays_[index] != 0) *delays_of(data)[index] = gettick() + time_until(delays_[index]);
    }
    if (auto* effects = hat_effects_of(data)) *effects = hat_effects_;
    status_change* statuses = status_get_sc(&unit);
    if (statuses == nullptr) return;
    for (const Status& entry : statuses_) entry.start(unit, unit);
    for (const std::int64_t end : scars_) unit_addshadowscar(data, time_until(end));
    std::tie(statuses->comet_x, statuses->comet_y) = comet_;
#ifndef RENEWAL
    statuses->sg_counter = storm_hits_;
#endif
  }

  void end_statuses(block_list& unit) const {
    for (const Status& entry : statuses_) status_change_end(&unit, entry.type);
  }

 private:
  enum Field : std::uint32_t { status = 4, scar = 40, storm_hits, hat_effect, comet, first_delay = 50 };

  static constexpr std::size_t most_scars = 100;

  /// Null for a player, whose effects `SessionLook` has, and in older versions.
  static std::vector<int16>* hat_effects_of(unit_data& data) {
    if (data.bl->type == BL_PC) return nullptr;
    return first_valid(
        data, [](auto& own) -> std::decay_t<decltype(&own.hatEffects)> { return &own.hatEffects; },
        [](auto&) { return nullptr; });
  }

  static std::array<t_tick*, 3> delays_of(unit_data& data) {
    return {&data.attackabletime, &data.canact_tick, &data.canmove_tick};
  }

  static int32 time_until(std::int64_t end) {
    constexpr std::int64_t longest = 60 * 60 * 1000;
    return static_cast<int32>(std::clamp<std::int64_t>(end - unix_now(), 0, longest));
  }

  /// rAthena's code lets the first two end other status changes, and the last one refuse all others.
  static int turn(const Status& entry) {
    return entry.type == SC_BLESSING || entry.type == SC_INCREASEAGI ? 0 : entry.type == SC_GRAVITYCONTROL ? 2 : 1;
  }

  std::vector<Status> statuses_;
  std::array<std::int64_t, 3> delays_{};
  std::vector<std::int64_t> scars_;
  std::vector<int16> hat_effects_;
  std::pair<int16, int16> comet_;
  [[maybe_unused]] uint8 storm_hits_;
};

}  // namespace mesh
