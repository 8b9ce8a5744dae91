// The databases that a deploy can reload: their order, and what each one copies from another while it loads.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace mesh {

/// In the order of a map-server's start.
enum class Database {
  battle,
  messages,
  items,
  cash,
  skills,
  monsters,
  jobs,
  attendance,
  motd,
  refine,
  pets,
  quests,
  achievements,
};

/// The databases that are still to be loaded.
class DatabaseOrder {
 public:
  struct Setting {
    const char* name;
    Database database;
  };

  /// The battle settings whose values become part of a database. mesh-ctl knows those that need a new map-server.
  static std::vector<Setting> settings() {
    std::vector<Setting> all;
    const auto add = [&all](Database database, std::initializer_list<const char*> names) {
      for (const char* name : names) all.push_back({name, database});
    };
    // clang-format off
    add(Database::items, {"item_group_drop_max", "item_group_drop_min", "item_group_rate"});
    add(Database::skills, {"defunit_not_enemy"});
    add(Database::monsters, {
        "base_exp_rate", "job_exp_rate", "mvp_exp_rate", "monster_hp_rate", "mvp_hp_rate", "view_range_rate",
        "chase_range_rate", "monster_active_enable", "monster_damage_delay_rate", "mob_max_skilllvl", "mob_skill_delay",
        "mob_skill_rate", "critical_rate", "mob_critical_rate", "enable_critical", "enable_perfect_flee",
        "enable_baseatk", "enable_baseatk_renewal", "item_logarithmic_drops", "drop_rateincrease",
        "item_rate_card", "item_rate_card_boss", "item_rate_card_mvp", "item_drop_card_min", "item_drop_card_max",
        "item_rate_common", "item_rate_common_boss", "item_rate_common_mvp", "item_drop_common_min",
        "item_drop_common_max", "item_rate_equip", "item_rate_equip_boss", "item_rate_equip_mvp", "item_drop_equip_min",
        "item_drop_equip_max", "item_rate_heal", "item_rate_heal_boss", "item_rate_heal_mvp", "item_drop_heal_min",
        "item_drop_heal_max", "item_rate_use", "item_rate_use_boss", "item_rate_use_mvp", "item_drop_use_min",
        "item_drop_use_max", "item_rate_mvp", "item_drop_mvp_min", "item_drop_mvp_max", "item_rate_treasure",
        "item_drop_treasure_min", "item_drop_treasure_max"});
    add(Database::jobs, {
        "max_parameter", "max_baby_parameter", "max_baby_third_parameter", "max_extended_parameter",
        "max_fourth_parameter", "max_summoner_parameter", "max_third_parameter", "max_third_trans_parameter",
        "max_trait_parameter", "max_trans_parameter", "use_statpoint_table", "use_traitpoint_table"});
    // clang-format on
    return all;
  }

  /// Nothing if a name is unknown.
  static std::optional<DatabaseOrder> of(const std::vector<std::string>& wanted) {
    DatabaseOrder order;
    for (const std::string& name : wanted) {
      const auto found = std::find(names.begin(), names.end(), name);
      if (found == names.end()) return std::nullopt;
      order.add(static_cast<Database>(found - names.begin()));
    }
    return order;
  }

  /// Also adds the databases that depend on it.
  void add(Database database) {
    waiting_.insert(database);
    // A drop's rate depends on the item's type, and a skill tree on the skills' levels.
    if (database == Database::items || database == Database::skills) waiting_.insert(Database::monsters);
    if (database == Database::skills) waiting_.insert(Database::jobs);
  }

  std::optional<Database> take() {
    if (waiting_.empty()) return std::nullopt;
    const Database first = *waiting_.begin();
    waiting_.erase(first);
    // rAthena reloads the cash shop with the items.
    if (first == Database::items) waiting_.erase(Database::cash);
    return first;
  }

 private:
  static constexpr std::array<std::string_view, 13> names = {"battle",   "messages", "items",       "cash", "skills",
                                                             "monsters", "jobs",     "attendance",  "motd", "refine",
                                                             "pets",     "quests",   "achievements"};
  static_assert(names.size() == static_cast<std::size_t>(Database::achievements) + 1);

  std::set<Database> waiting_;
};

}  // namespace mesh
