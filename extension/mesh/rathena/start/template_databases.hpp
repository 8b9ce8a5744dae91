// Reads changed settings and databases again in a process that has no scripts, monsters or players yet.
#pragma once

#include <common/cli.hpp>

#include "../../pure/base/progress_notes.hpp"
#include "../access/context.hpp"

namespace mesh {

class TemplateDatabases {
 public:
  /// A database copies only from those that a start reads before it. So reading the named ones and all later ones has
  /// the result of a start. Returns false, and changes nothing, if a name is unknown.
  static bool reload(const std::vector<std::string>& names) {
    const std::pair<std::string_view, void (*)()> order[] = {
        {"battle", [] { battle_config_read(BATTLE_CONF_FILENAME); }},
        {"items", [] { itemdb_reload(); }},
        {"skills", [] { skill_reload(); }},
        {"monsters", &read_monsters},
        {"jobs", [] { pc_readdb(); }},
        {"attendance", [] { attendance_db.reload(); }},
        {"refine", [] { size_fix_db.reload(), refine_db.reload(), enchantgrade_db.reload(); }},
        {"pets", [] { pet_db.reload(); }},
        {"quests", [] { quest_db.reload(); }},
        // No database copies these two.
        {"messages", [] { map_msg_reload(); }},
        {"motd", [] { pc_read_motd(); }},
        // Each fork reads these two.
        {"cash", [] {}},
        {"achievements", [] {}},
    };
    const auto* first = std::end(order);
    for (const std::string& name : names) {
      const auto* found = std::find_if(order, std::end(order), [&](const auto& row) { return row.first == name; });
      if (found == std::end(order)) return false;
      first = std::min(first, found);
    }
    const ProgressNotes notes;
    for (; first != std::end(order); ++first) first->second();
    return true;
  }

 private:
  static void read_monsters() {
    // Loading only adds to what an item knows about its drops.
    for (const auto& [id, item] : item_db) {
      item->maxchance = 0;
      std::memset(item->mob, 0, sizeof item->mob);
    }
    do_final_mob(true);
    mob_db_load(true);
  }
};

}  // namespace mesh
