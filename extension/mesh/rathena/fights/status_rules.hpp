// Which status changes can be carried to another process, and what their values mean.
#pragma once

#include <sstream>

#include "../access/context.hpp"

namespace mesh {

/// For constants that not every version has.
inline std::optional<int32> script_constant(const std::string& name) {
  int64 value = 0;
  return script_get_constant(name.c_str(), &value) ? std::optional(static_cast<int32>(value)) : std::nullopt;
}

/// The level of some skills indexes a table that ends at `MaxLevel`. None of them can be copied, and a copy of a
/// monster's skill may have a higher level. 0 for an unknown skill.
inline int32 highest_safe_level(int32 skill) {
  const auto definition = skill > 0 && skill <= UINT16_MAX ? skill_db.find(static_cast<uint16>(skill)) : nullptr;
  if (definition == nullptr) return 0;
  return std::max<int32>(definition->max, definition->copyable.option != 0 ? MAX_SKILL_LEVEL : 0);
}

class StatusRules {
 public:
  struct Limit {
    std::size_t index;
    int32 low;
    int32 high;
    /// A script may start the status without this value.
    bool may_be_zero = false;
  };

  struct Rule {
    /// It needs nothing but its unit, and so also goes to another shard.
    bool stands_alone = true;
    /// Empty unless it is a tie. A letter for each value: `u` a unit's id, `g` a ground skill's id, `.` a plain number.
    std::string_view roles;
    bool needs_player = false;
    std::vector<Limit> limits;
    /// The index of a value that is a skill, which rAthena casts with the next value as its level.
    std::optional<std::size_t> skill;
  };

  /// Call after the script constants are loaded.
  static const Rule& of(int type) {
    static const StatusRules all;
    return all.rules_.at(type);
  }

 private:
  StatusRules() {
    // A ground skill or the entry gives these again.
    omit("CREATINGSTAR DELUGE EARTH_INSIGNIA FIRE_INSIGNIA FOGWALL GLORYWOUNDS HAWKEYES LEADERSHIP NEUTRALBARRIER");
    omit("PNEUMA SAFETYWALL SOULCOLD STEALTHFIELD SUITON TEARGAS VIOLENTGALE VOLCANO WARMER WATER_INSIGNIA");
    omit("WATER_SCREEN_OPTION WEIGHT50 WEIGHT90 WIND_INSIGNIA");
    // These belong to a run or a combo, which the loading screen interrupts.
    omit("BLOODSUCKER COMBO RUN WUGDASH");
    add_ties();
    add_limits();
    each("AUTOTRADE BOSSMAPINFO DEVOTION SOULCOLLECT", [](Rule& rule) { rule.needs_player = true; });
  }

  void add_ties() {
    tie("....", "BLADESTOP_WAIT CLOSECONFINE CURSEDCIRCLE_ATKER KSPROTECTED QUAGMIRE SV_ROOTTWIST THORNSTRAP");
    tie("u...", "BOSSMAPINFO DEVOTION FLASHKICK MARIONETTE MARIONETTE2 QD_SHOT_READY SERVANT_SIGN WEAPONBLOCK_ON");
    tie(".u..", "CLOSECONFINE2 CURSEDCIRCLE_TARGET C_MARKER H_MINE MAGNETICFIELD SOULUNITY SOUNDBLEND STAR_BURST");
    tie(".u..", "STOP TINDER_BREAKER TINDER_BREAKER2 _SHADOWFORM");
    tie("..u.", "ROSEBLOSSOM SPLASHER");
    tie("...u", "BLADESTOP");
    tie(".g..", "ANKLE ELECTRICSHOCKER NEUTRALBARRIER_MASTER STEALTHFIELD_MASTER VACUUM_EXTREME");
    tie("..g.", "GOSPEL");
    tie("...g", "BANDING GRAVITATION WARM");
    tie(".g.g", "_MANHOLE");
    tie(".ggg", "SPIDERWEB");
    tie(".g.u", "DANCING");
#ifndef RENEWAL
    tie("..gu", "BASILICA");
#endif
    // It also goes to another shard, where rAthena ends it unless the caster has followed.
    each("TALISMAN_OF_PROTECTION", [](Rule& rule) { rule.roles = ".u.."; });
  }

  /// rAthena uses these values as indexes, divisors, counts or skills without a check.
  void add_limits() {
    constexpr int32 most = std::numeric_limits<int32>::max();
    limit(1, 1, MAX_ELE_LEVEL, "ELEMENTALCHANGE");
    limit(1, ELE_NEUTRAL, ELE_ALL - 1, "ENCHANTARMS SUB_WEAPONPROPERTY WATK_ELEMENT");
    limit(2, ELE_NEUTRAL, ELE_ALL - 1, "ELEMENTALCHANGE SHAPESHIFT");
    limit(1, 0, MAX_SOUL_BALL, "SOULENERGY");
    limit(1, 0, most, "WALKSPEED");
    limit(4, 1, most, "HIDING");
    limit(2, 1, most, "ARMOR");
    limit(2, 0, most, "SOULCOLLECT");
    limit(3, 0, 1000, "FORCEOFVANGUARD");
    limit(2, 0, MAX_DEVOTION - 1, "DEVOTION");
    limit(2, 0, MAX_STELLAR_MARKS - 1, "FLASHKICK");
    limit(2, 0, MAX_SERVANT_SIGN - 1, "SERVANT_SIGN");
    limit(3, 0, MAX_UNITED_SOULS - 1, "SOULUNITY");
    limit(2, AS_SPLASHER, AS_SPLASHER, "SPLASHER");
    limit(2, TR_ROSEBLOSSOM_ATK, TR_ROSEBLOSSOM_ATK, "ROSEBLOSSOM");
    // These values set the interval of the status's timer, and a timer without an interval never yields.
    constexpr int32 shortest = 20;
    limit(2, shortest, most, "CHASEWALK CLOAKING MAXIMIZEPOWER");
    limit(3, shortest, most,
          "AQUAPLAY BLAST CHILLY_AIR CIRCLE_OF_FIRE COLD_FORCE COOLER CRYSTAL_ARMOR CURSED_SOIL DEEP_POISONING "
          "EARTH_CARE EYES_OF_STORM FIRE_CLOAK FLAMEARMOR FLAMETECHNIC GRACE_BREEZE GUST HEATER PETROLOGY "
          "POISON_SHIELD PYROTECHNIC SOLID_SKIN SOULCOLLECT STEALTHFIELD_MASTER STONE_SHIELD STRONG_PROTECTION TROPIC "
          "UPHEAVAL WATER_DROP WATER_SCREEN WILD_STORM WIND_CURTAIN WIND_STEP");
    limit(4, shortest, most, "BERSERK SATURDAYNIGHTFEVER");
    limit(1, 0, 10, "FRESHSHRIMP");
    each("POISONINGWEAPON", [](Rule& rule) { rule.limits.push_back({1, SC_TOXIN, SC_LEECHESEND, true}); });
    limit(1, WLS_FIRE, WLS_STONE, "SPHERE_1 SPHERE_2 SPHERE_3 SPHERE_4 SPHERE_5");
    each("AUTOSPELL", [](Rule& rule) { rule.skill = 1; });
    each("MAXSPELLBOOK PROPERTYWALK SPELLBOOK1 SPELLBOOK2 SPELLBOOK3 SPELLBOOK4 SPELLBOOK5 SPELLBOOK6 _AUTOSHADOWSPELL",
         [](Rule& rule) { rule.skill = 0; });
  }

  void omit(const char* names) { tie({}, names); }

  void tie(std::string_view roles, const char* names) {
    each(names, [&](Rule& rule) {
      rule.stands_alone = false;
      rule.roles = roles;
    });
  }

  void limit(std::size_t value_number, int32 low, int32 high, const char* names) {
    each(names, [&](Rule& rule) { rule.limits.push_back({value_number - 1, low, high}); });
  }

  void each(const char* names, const std::function<void(Rule&)>& change) {
    std::istringstream list(names);
    for (std::string name; list >> name;) {
      if (const auto type = script_constant("SC_" + name)) change(rules_.at(*type));
    }
  }

  std::array<Rule, SC_MAX> rules_;
};

}  // namespace mesh
