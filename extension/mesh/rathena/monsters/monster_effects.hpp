// Reads a monster's status changes from records of 0.2.0, which have only these, and starts them again from a level.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class MonsterEffects {
 public:
  static constexpr std::size_t most = 64;

  struct Effect {
    sc_type type;
    std::array<int32, 4> values;
    /// 0 for a permanent effect.
    std::int64_t end;
  };

  static Effect decode(const Reader& value) {
    Effect effect{types[value.number(kind, 0, std::size(types) - 1)],
                  {value.number<int32>(level, 1, highest_level), 0, 0, 0},
                  value.time(end_time)};
    if (effect.type == SC_MODECHANGE) {
      effect.values = {1, value.integer<int32>(second), value.integer<int32>(third), value.integer<int32>(fourth)};
    } else if (effect.type == SC_ELEMENTALCHANGE) {
      effect.values = {std::min(effect.values[0], MAX_ELE_LEVEL), value.integer<int32>(second, 0, ELE_ALL - 1), 0, 0};
    }
    return effect;
  }

  static void start(mob_data& monster, const Effect& effect) {
    const t_tick left = std::min<std::int64_t>(effect.end - unix_now(), INT32_MAX);
    if (effect.end != 0 && left <= 0) return;
    // Unless it counts as loaded, an element change may choose a random element and level.
    const int loaded = effect.type == SC_ELEMENTALCHANGE ? SCSTART_LOADED : SCSTART_NONE;
    const auto [first_value, second_value, third_value, fourth_value] = effect.values;
    status_change_start(&block(monster), &block(monster), effect.type, 10000, first_value, second_value, third_value,
                        fourth_value, effect.end != 0 ? left : INFINITE_TICK,
                        static_cast<uint8>(SCSTART_NOAVOID | SCSTART_NOTICKDEF | SCSTART_NORATEDEF | loaded));
  }

 private:
  enum : std::uint32_t { kind = 1, end_time, level, second, third, fourth };

  /// Some effects use their first value as a percentage.
  static constexpr int32 highest_level = 1000;

  /// Records hold an index into this list.
  static constexpr sc_type types[] = {
      SC_MODECHANGE,   SC_INVINCIBLE,     SC_REBIRTH,       SC_ELEMENTALCHANGE, SC_KAIZEL,      SC_KEEPING,
      SC_BARRIER,      SC_INCATKRATE,     SC_INCHITRATE,    SC_INCFLEERATE,     SC_INCREASEAGI, SC_DECREASEAGI,
      SC_BLESSING,     SC_TWOHANDQUICKEN, SC_REFLECTSHIELD, SC_AUTOGUARD,       SC_ASSUMPTIO,   SC_PROVOKE,
      SC_SIGNUMCRUCIS, SC_STRIPWEAPON,    SC_STRIPSHIELD,   SC_STRIPARMOR,      SC_STRIPHELM,   SC_AETERNA,
      SC_POISON,       SC_BLEEDING,       SC_CURSE,         SC_SILENCE,         SC_CONFUSION,   SC_BLIND,
      SC_STONE,        SC_FREEZE,         SC_STUN,          SC_SLEEP,
  };
  static_assert(std::size(types) <= most);
};

}  // namespace mesh
