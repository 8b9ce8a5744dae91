// Cells and walls that scripts have set.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../../pure/world/cell_edits.hpp"
#include "../access/wrap.hpp"
#include "../scripts/places.hpp"

namespace mesh {

class MapCells {
 public:
  void install() {
    before_script_commands({"setcell"}, [this](script_state* st) {
      if (map_data* map = map_named(script_getstr(st, 2))) note_cells(*map, st);
    });
    before_script_commands({"setwall"}, [this](script_state* st) {
      if (map_data* map = map_named(script_getstr(st, 2))) note_wall(*map, st);
    });
    before_script_commands({"delwall"}, [this](script_state* st) { note_removal(script_getstr(st, 2)); });
  }

  void collect(Origin origin) {
    for (const std::string& place : std::exchange(touched_, {})) {
      const auto entry = entries_.find(place);
      if (entry != entries_.end()) ledger_.set(place, {}, entry->second.edits.encode(), origin);
    }
  }

  void forget_place(const std::string& place) {
    entries_.erase(place);
    ledger_.forget_map(place);
  }

  /// A standby's instance is about to be discarded, and rAthena would keep the names of its walls.
  void remove_walls(const std::string& place) { remove_walls(entries_[place].edits); }

  void restore(Restoration& restoration, World world) {
    ledger_.restore(restoration, world, [&](const std::string& place, const std::string& name, const Reader& value) {
      require(name.empty(), "the key is invalid");
      map_data& map = require_place(place);
      const CellEdits wanted = CellEdits::decode(value, map.xs, map.ys, CELL_NOBUYINGSTORE);
      for (const CellEdit& edit : wanted.all()) {
        each_wall_cell(edit, [&](int16 x, int16 y) {
          require(x >= 0 && x < map.xs && y >= 0 && y < map.ys, "a wall leaves the map");
        });
      }
      Entry& entry = entries_[place];
      undo(map, entry);
      for (const CellEdit& edit : wanted.all()) replay(map, entry, edit);
      touched_.insert(place);
    });
    for (auto& entry : entries_) entry.second.loaded = {};
  }

 private:
  struct Entry {
    CellEdits edits;
    /// The cells before start-up changed them, until the restore.
    std::vector<mapcell> loaded;
    bool is_overfull = false;
  };

  template <typename Visit>
  static void each_wall_cell(const CellEdit& wall, Visit visit) {
    for (int step = 0; wall.is_wall && step < wall.wall_length; ++step) {
      int16 x = 0;
      int16 y = 0;
      map_iwall_nextxy(wall.area.left, wall.area.bottom, wall.wall_direction, step, &x, &y);
      visit(x, y);
    }
  }

  void add(map_data& map, const CellEdit& edit) {
    const std::string place = place_of(map);
    Entry& entry = entries_[place];
    if (!playing() && entry.loaded.empty()) entry.loaded.assign(map.cell, map.cell + map.xs * map.ys);
    touched_.insert(place);
    if (!entry.edits.add(edit) && !std::exchange(entry.is_overfull, true)) {
      report_limit("scripts have made more than 4,000 changes to cells of " + place + ", and later ones are not kept");
    }
  }

  void note_cells(map_data& map, script_state* st) {
    const auto [left, right] = std::minmax<int>({int16(script_getnum(st, 3)), int16(script_getnum(st, 5))});
    const auto [bottom, top] = std::minmax<int>({int16(script_getnum(st, 4)), int16(script_getnum(st, 6))});
    const CellArea area{std::max(left, 0), std::max(bottom, 0), std::min(right, map.xs - 1), std::min(top, map.ys - 1)};
    const int property = script_getnum(st, 7);
    if (area.left > area.right || area.bottom > area.top || property < 0 || property > CELL_NOBUYINGSTORE) return;
    add(map, {area, property, script_getnum(st, 8) != 0});
  }

  /// Records the length that the wall really gets: it ends at the first obstacle.
  void note_wall(map_data& map, script_state* st) {
    const int x = int16(script_getnum(st, 3));
    const int y = int16(script_getnum(st, 4));
    CellEdit wall{{x, y, x, y}, 0, script_getnum(st, 7) != 0, true, script_getstr(st, 8)};
    if (map_iwall_exist(wall.wall_name.c_str()) || x < 0 || x >= map.xs || y < 0 || y >= map.ys) return;
    wall.wall_name.resize(std::min(wall.wall_name.size(), CellEdits::longest_wall_name));
    wall.wall_length = std::min<int>(script_getnum(st, 5), std::max(map.xs, map.ys));
    wall.wall_direction = int8(script_getnum(st, 6));
    int length = 0;
    bool is_blocked = false;
    each_wall_cell(wall, [&](int16 cell_x, int16 cell_y) {
      is_blocked = is_blocked || cell_x < 0 || cell_x >= map.xs || cell_y < 0 || cell_y >= map.ys ||
                   map_getcell(map.m, cell_x, cell_y, CELL_CHKNOREACH);
      length += !is_blocked;
    });
    wall.wall_length = length;
    if (length > 0) add(map, wall);
  }

  /// Removing a wall opens its cells, whatever `setcell` had made of them.
  void note_removal(const std::string& name) {
    for (auto& [place, entry] : entries_) {
      const CellEdit* found = entry.edits.find_wall(name);
      if (found == nullptr) continue;
      const CellEdit wall = *found;
      CellEdits& edits = entry.edits;
      edits.remove_wall(name);
      each_wall_cell(wall, [&](int16 x, int16 y) {
        for (const int property : {CELL_WALKABLE, CELL_SHOOTABLE}) {
          if (edits.sets(property, x, y)) edits.add({{x, y, x, y}, property, true});
        }
      });
      touched_.insert(place);
    }
  }

  static void remove_walls(const CellEdits& edits) {
    for (const CellEdit& edit : edits.all()) {
      if (edit.is_wall) map_iwall_remove(edit.wall_name.c_str());
    }
  }

  static void undo(map_data& map, Entry& entry) {
    remove_walls(entry.edits);
    // Only what scripts set is put back, because NPCs and units have marked cells too.
    for (std::size_t index = 0; index < entry.loaded.size(); ++index) {
      mapcell cell = entry.loaded[index];
      cell.npc = map.cell[index].npc;
#ifdef CELL_NOSTACK
      cell.cell_bl = map.cell[index].cell_bl;
#endif
      map.cell[index] = cell;
    }
    entry.edits = {};
  }

  static void replay(map_data& map, Entry& entry, CellEdit edit) {
    if (edit.is_wall) {
      edit.wall_name = context.renames.apply(edit.wall_name).substr(0, CellEdits::longest_wall_name);
      if (map_iwall_exist(edit.wall_name.c_str())) {
        return report("Dropped the wall '" + edit.wall_name + "' on " + place_of(map) + ": its name is in use");
      }
      // An edit that opened these cells may have been overwritten since.
      each_wall_cell(edit, [&](int16 x, int16 y) { map_setcell(map.m, x, y, CELL_WALKABLE, true); });
      map_iwall_set(map.m, edit.area.left, edit.area.bottom, edit.wall_length, edit.wall_direction, edit.value,
                    edit.wall_name.c_str());
    } else {
      for (int y = edit.area.bottom; y <= edit.area.top; ++y) {
        for (int x = edit.area.left; x <= edit.area.right; ++x) {
          map_setcell(map.m, x, y, static_cast<cell_t>(edit.property), edit.value);
        }
      }
    }
    entry.edits.add(edit);
  }

  Ledger ledger_{context.records, RecordType::map, "cells"};
  std::unordered_map<std::string, Entry> entries_;
  std::set<std::string> touched_;
};

}  // namespace mesh
