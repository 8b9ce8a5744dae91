// The `setcell` and `setwall` calls that shape one map, in order. Replaying them reproduces the map, without the
// temporary changes that skills make to the same cells.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "../base/codec.hpp"

namespace mesh {

struct CellArea {
  int left = 0;
  int bottom = 0;
  int right = 0;
  int top = 0;

  bool contains(const CellArea& other) const {
    return left <= other.left && bottom <= other.bottom && right >= other.right && top >= other.top;
  }
  std::int64_t size() const { return std::int64_t{right - left + 1} * (top - bottom + 1); }
};

struct CellEdit {
  /// A wall starts at the area's bottom left cell.
  CellArea area;
  /// rAthena's `cell_t`.
  int property = 0;
  /// The property's value, or whether a wall can be shot through.
  bool value = false;
  bool is_wall = false;
  std::string wall_name = {};
  int wall_length = 0;
  int wall_direction = 0;
};

class CellEdits {
 public:
  static constexpr std::size_t most_edits = 4000;
  /// Bounds the time that a replay takes: about fifty times the largest stock map.
  static constexpr std::int64_t most_cells = 8'000'000;
  /// A map above 512 by 512 cells may be covered as often as one of that size.
  static constexpr std::int64_t most_layers = 30;
  static constexpr std::size_t longest_wall_name = 49;

  /// Drops earlier edits that this one overwrites. Returns false, and adds nothing, beyond `most_edits`.
  bool add(const CellEdit& edit) {
    remove_if([&](const CellEdit& earlier) {
      return !edit.is_wall && !earlier.is_wall && earlier.property == edit.property && edit.area.contains(earlier.area);
    });
    if (edits_.size() == most_edits) return false;
    edits_.push_back(edit);
    return true;
  }

  const CellEdit* find_wall(const std::string& name) const {
    for (const CellEdit& edit : edits_) {
      if (edit.is_wall && edit.wall_name == name) return &edit;
    }
    return nullptr;
  }

  void remove_wall(const std::string& name) {
    remove_if([&](const CellEdit& edit) { return edit.is_wall && edit.wall_name == name; });
  }

  bool sets(int property, int x, int y) const {
    return std::any_of(edits_.begin(), edits_.end(), [&](const CellEdit& edit) {
      return !edit.is_wall && edit.property == property && edit.area.contains({x, y, x, y});
    });
  }

  const std::vector<CellEdit>& all() const { return edits_; }

  std::string encode() const {
    Writer list;
    for (const CellEdit& edit : edits_) {
      Writer entry;
      entry.number(1, edit.area.left).number(2, edit.area.bottom);
      entry.number(3, edit.area.right - edit.area.left).number(4, edit.area.top - edit.area.bottom);
      entry.number(5, edit.property).flag(6, edit.value);
      if (edit.is_wall) entry.element(7, edit.wall_name).number(8, edit.wall_length).integer(9, edit.wall_direction);
      list.message(1, entry);
    }
    return list.bytes();
  }

  static CellEdits decode(const Reader& list, int width, int height, int last_property) {
    require(width > 0 && height > 0, "the map is empty");
    CellEdits result;
    std::int64_t cells = 0;
    for (const Reader& entry : list.messages(1, most_edits)) {
      CellEdit edit;
      edit.area.left = entry.number<int>(1, 0, width - 1);
      edit.area.bottom = entry.number<int>(2, 0, height - 1);
      edit.area.right = edit.area.left + entry.number<int>(3, 0, width - 1 - edit.area.left);
      edit.area.top = edit.area.bottom + entry.number<int>(4, 0, height - 1 - edit.area.bottom);
      edit.property = entry.number<int>(5, 0, last_property);
      edit.value = entry.flag(6);
      edit.is_wall = entry.has(7);
      edit.wall_name = entry.text(7, longest_wall_name);
      edit.wall_length = entry.number<int>(8, edit.is_wall ? 1 : 0, std::max(width, height));
      edit.wall_direction = entry.integer<std::int8_t>(9);
      cells += edit.area.size() + edit.wall_length;
      require(cells <= std::max(most_cells, most_layers * width * height), "it changes too many cells");
      result.edits_.push_back(std::move(edit));
    }
    return result;
  }

 private:
  template <typename Predicate>
  void remove_if(Predicate predicate) {
    edits_.erase(std::remove_if(edits_.begin(), edits_.end(), predicate), edits_.end());
  }

  std::vector<CellEdit> edits_;
};

}  // namespace mesh
