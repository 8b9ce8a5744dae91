// A player's status changes, and which of them can be carried to another process.
#pragma once

#include "../access/context.hpp"

namespace mesh {

struct PlayerStatus {
  sc_type type;
  std::array<int32, 4> values;
  /// When its timer fires next; 0 for a permanent status.
  std::int64_t deadline;

  Writer encoded() const {
    Writer value;
    value.number(1, type + 1).number(2, deadline);
    for (std::uint32_t index = 0; index < values.size(); ++index) value.integer(3 + index, values[index]);
    return value;
  }

  static PlayerStatus decode(const Reader& value) {
    PlayerStatus status{static_cast<sc_type>(value.number<int>(1, 1, SC_MAX) - 1), {}, value.time(2)};
    for (std::uint32_t index = 0; index < status.values.size(); ++index) {
      status.values[index] = value.integer<int32>(3 + index);
    }
    return status;
  }
};

class StatusRules {
 public:
  /// After the script constants are loaded. Statuses are named by text, because not every version has all of them.
  void load() {
    // These hold the id of a monster, a skill on the ground or a slot in another player, or are derived at each entry.
    // clang-format off
    for (const char* name :
         {"ANKLE", "BANDING", "BLADESTOP", "BLADESTOP_WAIT", "BLOODSUCKER", "BOSSMAPINFO",
          "CLOSECONFINE", "CLOSECONFINE2", "COMBO", "CREATINGSTAR", "CURSEDCIRCLE_ATKER", "CURSEDCIRCLE_TARGET",
          "C_MARKER", "DANCING", "DELUGE", "DEVOTION", "EARTH_INSIGNIA", "ELECTRICSHOCKER", "FIRE_INSIGNIA",
          "FLASHKICK", "FOGWALL", "GLORYWOUNDS", "GOSPEL", "GRAVITATION", "HAWKEYES", "H_MINE", "KSPROTECTED",
          "LEADERSHIP", "MAGNETICFIELD", "MARIONETTE", "MARIONETTE2", "NEUTRALBARRIER", "NEUTRALBARRIER_MASTER",
          "PNEUMA", "QD_SHOT_READY", "QUAGMIRE", "ROSEBLOSSOM", "RUN", "SAFETYWALL", "SERVANT_SIGN", "SOULCOLD",
          "SOULUNITY", "SOUNDBLEND", "SPIDERWEB", "SPLASHER", "STAR_BURST", "STEALTHFIELD", "STEALTHFIELD_MASTER",
          "STOP", "SUITON", "SV_ROOTTWIST", "TEARGAS", "THORNSTRAP", "TINDER_BREAKER", "TINDER_BREAKER2",
          "VACUUM_EXTREME", "VIOLENTGALE", "VOLCANO", "WARM", "WARMER", "WATER_INSIGNIA", "WATER_SCREEN_OPTION",
          "WEAPONBLOCK_ON", "WEIGHT50", "WEIGHT90", "WIND_INSIGNIA", "WUGDASH", "_MANHOLE", "_SHADOWFORM"}) {
      if (const auto type = find(name)) is_local_[*type] = true;
    }
    // clang-format on
#ifndef RENEWAL
    is_local_[SC_BASILICA] = true;
#endif
    // rAthena uses these values as indexes, divisors or counts without a check.
    const int32 most = std::numeric_limits<int32>::max();
    limit("ELEMENTALCHANGE", 1, 1, MAX_ELE_LEVEL);
    limit("ELEMENTALCHANGE", 2, ELE_NEUTRAL, ELE_ALL - 1);
    limit("ENCHANTARMS", 1, ELE_NEUTRAL, ELE_ALL - 1);
    limit("WATK_ELEMENT", 1, ELE_NEUTRAL, ELE_ALL - 1);
    limit("SUB_WEAPONPROPERTY", 1, ELE_NEUTRAL, ELE_ALL - 1);
    limit("SOULENERGY", 1, 0, MAX_SOUL_BALL);
    limit("WALKSPEED", 1, 0, most);
    limit("HIDING", 4, 1, most);
    limit("ARMOR", 2, 1, most);
    limit("SHAPESHIFT", 2, ELE_NEUTRAL, ELE_ALL - 1);
    limit("SOULCOLLECT", 2, 0, most);
    limit("FORCEOFVANGUARD", 3, 0, 1000);
    // These values set the interval of the status's timer, and a timer without an interval never yields.
    const int32 shortest_interval = 20;
    for (const char* name : {"CHASEWALK", "CLOAKING", "MAXIMIZEPOWER"}) limit(name, 2, shortest_interval, most);
    for (const char* name :
         {"SOULCOLLECT", "AQUAPLAY",      "BLAST",        "CHILLY_AIR",     "CIRCLE_OF_FIRE", "COLD_FORCE",
          "COOLER",      "CRYSTAL_ARMOR", "CURSED_SOIL",  "DEEP_POISONING", "EARTH_CARE",     "EYES_OF_STORM",
          "FIRE_CLOAK",  "FLAMEARMOR",    "FLAMETECHNIC", "GRACE_BREEZE",   "GUST",           "HEATER",
          "PETROLOGY",   "POISON_SHIELD", "PYROTECHNIC",  "SOLID_SKIN",     "STONE_SHIELD",   "STRONG_PROTECTION",
          "TROPIC",      "UPHEAVAL",      "WATER_DROP",   "WATER_SCREEN",   "WILD_STORM",     "WIND_CURTAIN",
          "WIND_STEP"}) {
      limit(name, 3, shortest_interval, most);
    }
    for (const char* name : {"BERSERK", "SATURDAYNIGHTFEVER"}) limit(name, 4, shortest_interval, most);
    limit("FRESHSHRIMP", 1, 0, 10);
  }

  bool is_kept(int type) const { return !is_local_[type]; }

  bool allows(const PlayerStatus& status) const {
    const auto is_broken = [&](const Limit& limit) {
      const int32 value = status.values[limit.index];
      return limit.type == status.type && (value < limit.low || value > limit.high);
    };
    return is_kept(status.type) && status_db.exists(status.type) &&
           std::none_of(limits_.begin(), limits_.end(), is_broken);
  }

 private:
  struct Limit {
    int type;
    std::size_t index;
    int32 low;
    int32 high;
  };

  static std::optional<int> find(const char* name) {
    int64 type = 0;
    const bool exists = script_get_constant((std::string("SC_") + name).c_str(), &type);
    return exists && type >= 0 && type < SC_MAX ? std::optional<int>(static_cast<int>(type)) : std::nullopt;
  }

  void limit(const char* name, std::size_t value_number, int32 low, int32 high) {
    if (const auto type = find(name)) limits_.push_back({*type, value_number - 1, low, high});
  }

  std::bitset<SC_MAX> is_local_;
  std::vector<Limit> limits_;
};

/// Calls `visit(type, entry)` for each status change. Older versions have an array instead of a map.
template <typename Visit>
void each_player_status(status_change& statuses, Visit visit) {
  first_valid(
      statuses,
      [&](auto& all) -> std::void_t<decltype(all.begin())> {
        for (const auto& [type, entry] : all) visit(type, entry);
      },
      [&](auto& all) {
        for (int type = 0, left = all.count; left > 0 && type < SC_MAX; ++type) {
          const status_change_entry* entry = all.getSCE(static_cast<sc_type>(type));
          if (entry == nullptr) continue;
          visit(static_cast<sc_type>(type), *entry);
          --left;
        }
      });
}

}  // namespace mesh
