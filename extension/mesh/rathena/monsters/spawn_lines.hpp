// Names for the spawn lines of one map that do not depend on files, line numbers or other lines.
#pragma once

#include "../access/context.hpp"

namespace mesh {

struct SpawnLine {
  /// Kind, area and delays, and a number that tells equal lines apart: "1002@50,60,5,5+5000+0#0".
  std::string name;
  bool is_boss = false;
  /// Freed by a reload of the scripts, so only a restore may follow this pointer.
  spawn_data* source = nullptr;
  /// The id of the monster in each of the line's places, or 0.
  std::vector<int32> slots;

  Key key(const std::string& map_name, std::size_t slot) const {
    return {is_boss ? RecordType::boss : RecordType::monster, map_name, name + "/" + std::to_string(slot)};
  }
};

class SpawnLines {
 public:
  /// The line of a monster that exists.
  SpawnLine& of(const map_data& map, spawn_data& source) {
    std::size_t ordinal = 0;
    for (const spawn_data* listed : map.moblist) {
      if (listed == &source) return define(source, ordinal);
      if (listed != nullptr && content_of(*listed) == content_of(source)) ++ordinal;
    }
    // rAthena lists only dynamic lines. The others are numbered in the order in which their monsters were created.
    std::optional<std::size_t> vacant;
    for (;; ++ordinal) {
      SpawnLine* line = find(name_of(source, ordinal));
      if (line == nullptr) return define(source, vacant.value_or(ordinal));
      if (line->source == &source) return *line;
      if (!vacant && std::none_of(line->slots.begin(), line->slots.end(), map_id2md)) vacant = ordinal;
    }
  }

  SpawnLine* find(const std::string& name) {
    const auto found = lines_.find(name);
    return found != lines_.end() ? &found->second : nullptr;
  }

 private:
  /// A boss keeps its timer when the operator edits its delay.
  using Content = std::array<std::int64_t, 8>;

  static Content content_of(const spawn_data& line) {
    const bool is_boss = line.state.boss;
    return {line.id, line.x, line.y, line.xs, line.ys, is_boss ? 0 : line.delay1, is_boss ? 0 : line.delay2, is_boss};
  }

  static std::string name_of(const spawn_data& line, std::size_t ordinal) {
    using std::to_string;
    std::string name = to_string(line.id);
    if (static_cast<int16>(line.x) >= 0) {
      name += "@" + to_string(line.x) + "," + to_string(line.y) + "," + to_string(line.xs) + "," + to_string(line.ys);
    }
    if (!line.state.boss) name += "+" + to_string(line.delay1) + "+" + to_string(line.delay2);
    return name + "#" + to_string(ordinal);
  }

  SpawnLine& define(spawn_data& source, std::size_t ordinal) {
    const std::string name = name_of(source, ordinal);
    SpawnLine& line = lines_[name];
    line.name = name;
    line.is_boss = source.state.boss;
    line.source = &source;
    line.slots.resize(std::max<std::size_t>(line.slots.size(), source.num));
    return line;
  }

  std::map<std::string, SpawnLine> lines_;
};

}  // namespace mesh
