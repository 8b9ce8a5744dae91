// Reloads battle settings and databases in place, with the result that a start with the same files has.
#pragma once

#include <common/cli.hpp>

#include "../../pure/base/progress_notes.hpp"
#include "../../pure/reloads/database_order.hpp"
#include "../scripts/npc_goods.hpp"

namespace mesh {

/// It also works before rAthena has loaded the achievements and the scripts.
class DatabaseReload {
 public:
  /// Must call its second argument once, which loads the database.
  using Around = std::function<void(Database, const std::function<void()>&)>;

  /// Returns false, and changes nothing, if a name is unknown.
  static bool run(const std::vector<std::string>& names) {
    const std::optional<DatabaseOrder> order = DatabaseOrder::of(names);
    if (order) DatabaseReload().load(*order, [](Database, const std::function<void()>& read) { read(); });
    return order.has_value();
  }

  /// Returns how the game still differs from one that has started with these files, or an empty text.
  std::string load(DatabaseOrder order, const Around& around) {
    const ProgressNotes notes;
    difference_.clear();
    const std::map<t_itemid, uint32> prices = copied_prices();
    note_sold_items();
    bool affects_players = false;
    while (const std::optional<Database> database = order.take()) {
      around(*database, [&] { read(*database, order); });
      affects_players |= database == Database::battle || database == Database::items || database == Database::skills ||
                         database == Database::jobs || database == Database::refine;
    }
    if (affects_players) each_player(&recalculate);
    for (const auto& [id, price] : prices) {
      const auto item = item_db.find(id);
      if (item != nullptr && item->value_buy != price) difference_ = "a shop has the old price of " + shown(item->name);
    }
    return difference_;
  }

 private:
  /// The highest drop rate of an item that no monster drops, but that a shop's definition names.
  static constexpr int32 only_sold = -1;

  static bool has_scripts() { return fake_nd != nullptr; }

  /// rAthena pads some names with NULs.
  static std::string shown(const std::string& name) { return name.substr(0, name.find('\0')); }

  template <typename Visit>
  static void each_player(Visit visit) {
    each_unit(BL_PC, [&](const block_list& unit) { visit(*map_id2sd(unit.id)); });
  }

  template <typename Visit>
  static void each_good(Visit visit) {
    each_npc([&](const npc_data& npc) {
      if (!owns_goods(npc)) return;
      for (const npc_item_list& good : goods_of(npc)) {
        if (const auto item = item_db.find(good.nameid)) visit(npc, good, *item);
      }
    });
  }

  /// A shop that names no price has copied the item's.
  static std::map<t_itemid, uint32> copied_prices() {
    std::map<t_itemid, uint32> prices;
    each_good([&](const npc_data& npc, const npc_item_list& good, const item_data& item) {
      const bool takes_zeny = npc.subtype == NPCTYPE_SHOP || npc.subtype == NPCTYPE_MARKETSHOP;
      if (takes_zeny && good.value == item.value_buy) prices[good.nameid] = good.value;
    });
    return prices;
  }

  void note_sold_items() {
    for (const auto& [id, item] : item_db) {
      if (item->maxchance == only_sold) sold_.insert(id);
    }
    each_good([this](const npc_data&, const npc_item_list& good, const item_data& item) {
      if (item.maxchance > 0) sold_.insert(good.nameid);
    });
  }

  static void recalculate(map_session_data& sd) {
    if (!sd.state.pc_loaded) return;
    status_calc_pc(&sd, SCO_FORCE);
    for (const auto value : {SP_NEXTBASEEXP, SP_NEXTJOBEXP}) clif_updatestatus(either(sd), value);
  }

  void read(Database database, DatabaseOrder& order) {
    switch (database) {
      case Database::battle: return read_settings(order);
      case Database::messages: return map_msg_reload();
      case Database::items: return read_items();
      case Database::cash: return cashshop_reloaddb();
      case Database::skills: return skill_reload();
      case Database::monsters: return read_monsters();
      case Database::jobs: return pc_readdb();
      case Database::attendance: return void(attendance_db.reload());
      case Database::motd: return void(pc_read_motd());
      case Database::refine:
        size_fix_db.reload();
        refine_db.reload();
        return void(enchantgrade_db.reload());
      case Database::pets: return void(pet_db.reload());
      case Database::quests: return void(quest_db.reload());
      case Database::achievements:
        if (has_scripts()) achievement_db_reload();
    }
  }

  static void read_settings(DatabaseOrder& order) {
    std::vector<std::pair<DatabaseOrder::Setting, int32>> before;
    for (const auto& setting : DatabaseOrder::settings()) before.emplace_back(setting, battle_get_value(setting.name));
    battle_config_read(BATTLE_CONF_FILENAME);
    for (const auto& [setting, value] : before) {
      if (battle_get_value(setting.name) != value) order.add(setting.database);
    }
  }

  static bool is_running(const item_data& item) {
    const std::array<const script_code*, 3> scripts{item.script, item.equip_script, item.unequip_script};
    return std::any_of(scripts.begin(), scripts.end(), [](auto* code) { return code && code->instances > 0; });
  }

  /// rAthena's reload would also end the items' delays, and free scripts that are running.
  void read_items() {
    const auto is_finished = [](const std::shared_ptr<item_data>& item) { return !is_running(*item); };
    running_items_.erase(std::remove_if(running_items_.begin(), running_items_.end(), is_finished),
                         running_items_.end());
    std::vector<std::pair<t_itemid, std::string>> names;
    for (const auto& [id, item] : item_db) {
      names.emplace_back(id, item->name);
      if (is_running(*item)) running_items_.push_back(item);
    }
    std::map<int32, std::string> delays;
    each_player([&](const map_session_data& sd) {
      delays[block(sd).id].assign(reinterpret_cast<const char*>(sd.item_delay), sizeof sd.item_delay);
    });
    itemdb_reload();
    for (const auto& [id, bytes] : delays) {
      if (map_session_data* sd = map_id2sd(id)) std::memcpy(sd->item_delay, bytes.data(), bytes.size());
    }
    for (const auto& [id, name] : names) {
      const auto item = item_db.find(id);
      if (item == nullptr || item->name != name) difference_ = "the item " + shown(name) + " is removed or renamed";
    }
  }

  /// rAthena's reload would also remove slaves and clones, undo `setunitdata`, and make every monster flicker. Here
  /// each kind keeps its address, so the pointers of monsters, pets and NPCs stay valid.
  void read_monsters() {
    std::vector<std::pair<std::shared_ptr<s_mob_db>, bool>> kinds;
    for (const auto& [id, kind] : mob_db) kinds.emplace_back(kind, mob_is_clone(id) != 0);
    // Loading only adds to what an item knows about its drops.
    for (const auto& [id, item] : item_db) {
      item->maxchance = 0;
      std::memset(item->mob, 0, sizeof item->mob);
    }
    do_final_mob(true);
    mob_db_load(true);
    for (const t_itemid id : sold_) {
      const auto item = item_db.find(id);
      if (item != nullptr && item->maxchance == 0) item->maxchance = only_sold;
    }
    std::map<const s_mob_db*, uint16> earlier_levels;
    for (const auto& [kind, is_clone] : kinds) {
      const std::shared_ptr<s_mob_db> fresh = mob_db.find(kind->id);
      // Spawn lines have copied the names.
      if (!is_clone && (fresh == nullptr || names_of(*fresh) != names_of(*kind))) {
        difference_ = "the monster " + shown(kind->sprite) + " is removed or renamed";
      }
      if (fresh != nullptr) {
        const bool has_same_stats = std::memcmp(&fresh->status, &kind->status, sizeof kind->status) == 0;
        if (!has_same_stats || fresh->lv != kind->lv) earlier_levels[kind.get()] = kind->lv;
        *kind = *fresh;
      }
      // Monsters of a removed kind live until the map-server is replaced.
      if (fresh != nullptr || has_scripts()) mob_db.put(kind->id, kind);
    }
    each_unit(BL_MOB, [&](const block_list& unit) {
      if (mob_data* monster = map_id2md(unit.id)) follow_kind(*monster, earlier_levels);
    });
  }

  static std::array<std::string_view, 3> names_of(const s_mob_db& kind) { return {kind.sprite, kind.name, kind.jname}; }

  static void follow_kind(mob_data& monster, const std::map<const s_mob_db*, uint16>& earlier_levels) {
    if (monster.skill_idx >= static_cast<int32>(monster.db->skill.size())) monster.skill_idx = -1;
    const auto earlier = earlier_levels.find(monster.db.get());
    if (earlier == earlier_levels.end()) return;
    if (monster.level == earlier->second) monster.level = monster.db->lv;
    // A monster with stats of its own keeps them until it dies.
    if (monster.base_status == nullptr) status_calc_mob(&monster, SCO_NONE);
  }

  std::string difference_;
  std::set<t_itemid> sold_;
  /// Earlier versions of items, whose scripts wait for a player or a timer.
  std::vector<std::shared_ptr<item_data>> running_items_;
};

}  // namespace mesh
