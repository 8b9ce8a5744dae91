// The skill cooldowns of a player, a homunculus or a mercenary.
#pragma once

#include "../access/wrap.hpp"

namespace mesh {

class Cooldowns {
 public:
  template <typename Unit>
  static void encode(const Unit& unit, std::uint32_t field, Writer& value) {
    const auto add = [&](std::uint64_t skill, int32 timer) {
      if (const std::int64_t end = timer_deadline(timer))
        value.message(field, Writer().number(1, skill).number(2, end));
    };
    // Older versions list only a companion's skills, and have an array instead of a map.
    const auto from_timers = [&](const auto& own) -> std::void_t<decltype(own.blockskill)> {
      if (own.blockskill.empty()) return;
      each_timer([&](int32 id, const TimerData& timer) {
        const bool is_own = timer.id == block(own).id;
        if (is_own && std::count(own.blockskill.begin(), own.blockskill.end(), timer.data) != 0) add(timer.data, id);
      });
    };
    first_valid(unit, from_timers, [&](const auto& own) {
      for (const auto& entry : own.scd) {
        if constexpr (std::is_array_v<decltype(own.scd)>) {
          if (entry != nullptr) add(entry->skill_id, entry->timer);
        } else {
          add(entry.first, entry.second);
        }
      }
    });
  }

  /// Throws `BadRecord`.
  Cooldowns(const Reader& value, std::uint32_t field) {
    for (const Reader& entry : value.messages(field, MAX_SKILL)) {
      require(skill_db.exists(entry.number<uint16>(1)), "a skill is not in the skill database");
      ends_[entry.number<uint16>(1)] = entry.time(2);
    }
  }

  /// Newer versions save a companion's cooldowns, with the time that was left at the last save.
  template <typename Companion>
  static void clear(Companion& unit) {
    first_valid(
        unit, [](auto& own) -> std::void_t<decltype(own.blockskill)> {},
        [](auto& own) {
          if constexpr (std::is_same_v<Companion, homun_data>) {
            skill_blockhomun_clear(either(own));
          } else {
            skill_blockmerc_clear(either(own));
          }
        });
  }

  /// `start` calls rAthena's function for this kind of unit.
  template <typename Unit, typename Start>
  void apply(Unit& unit, Start start) const {
    const std::int64_t now = unix_now();
    for (const auto& [skill, end] : ends_) {
      if (end > now) start(either(unit), skill, end - now);
    }
  }

 private:
  std::map<uint16, std::int64_t> ends_;
};

}  // namespace mesh
