// The monsters of reloaded files. rAthena would revive every boss of a file, and double what OnInit spawns.
#pragma once

#include "../monsters/monster_record.hpp"

namespace mesh {

class ReloadedMonsters {
 public:
  /// Older versions of rAthena do not record the file of a spawn line.
  static bool knows_files() {
    spawn_data line{};
    return file_of(line, 0) != nullptr;
  }

  /// Before the files are parsed. Monsters that report to one of the `npcs` go with it.
  ReloadedMonsters(std::set<std::string> files, const std::set<std::string>& npcs)
      : files_(std::move(files)), old_lines_(lines()) {
    for (const int32 id : script_monsters()) {
      mob_data* monster = map_id2md(id);
      if (monster != nullptr && npcs.count(npc_of_event(monster->npc_event)) > 0) remove(id);
    }
    older_ = script_monsters();
  }

  /// After the files are parsed. An unchanged line keeps its monsters and their timers.
  void settle_lines() {
    std::multimap<Content, spawn_data*> unmatched;
    for (spawn_data* line : old_lines_) unmatched.emplace(content_of(*line), line);
    for (spawn_data* line : lines()) {
      const auto old = unmatched.find(content_of(*line));
      if (old_lines_.count(line) > 0 || old == unmatched.end()) continue;
      std::tie(old->second->delay1, old->second->delay2) = std::tie(line->delay1, line->delay2);
      unmatched.erase(old);
      discard(*line);
    }
    for (const auto& [content, line] : unmatched) discard(*line);
    if (!old_lines_.empty()) npc_unloadfile(discarded);
  }

  /// After OnInit. Each monster that it has spawned replaces an older one of the same map, kind, name and event.
  void settle_spawned() {
    const auto likeness = [](const mob_data& monster) {
      return std::tuple(block(monster).m, monster.mob_id, std::string(monster.name), std::string(monster.npc_event));
    };
    std::multimap<decltype(likeness(std::declval<mob_data>())), int32> candidates;
    for (const int32 id : older_) {
      if (const mob_data* monster = map_id2md(id)) candidates.emplace(likeness(*monster), id);
    }
    for (const int32 id : script_monsters()) {
      if (older_.count(id) > 0) continue;
      if (const auto old = candidates.extract(likeness(*map_id2md(id)))) remove(old.mapped());
    }
  }

 private:
  /// rAthena removes spawn lines only by their file.
  static constexpr const char* discarded = "- discarded by athena-mesh -";

  using Content = std::tuple<std::array<std::int64_t, 13>, std::string, std::string, std::string>;

  template <typename Line>
  static auto file_of(Line& line, int) -> decltype(&line.filepath[0]) {
    return line.filepath;
  }
  static char* file_of(spawn_data&, long) { return nullptr; }

  static void discard(spawn_data& line) {
    if (char* file = file_of(line, 0)) strcpy(file, discarded);
  }

  /// A boss keeps its timer when the operator edits its delay.
  static Content content_of(spawn_data& line) {
    const bool is_boss = line.state.boss;
    const char* file = file_of(line, 0);
    return {{line.id, line.m, line.x, line.y, line.xs, line.ys, line.num, line.level, line.state.size, line.state.ai,
             is_boss, is_boss ? 0 : line.delay1, is_boss ? 0 : line.delay2},
            line.name,
            line.eventname,
            file != nullptr ? file : ""};
  }

  template <typename Visit>
  static void each_monster(Visit visit) {
    each_unit(BL_MOB, [&](const block_list& unit) {
      if (mob_data* monster = map_id2md(unit.id)) visit(*monster);
    });
  }

  static std::set<int32> script_monsters() {
    std::set<int32> ids;
    each_monster([&](mob_data& monster) {
      const bool is_free = monster.spawn == nullptr && monster.master_id == 0 && monster.guardian_data == nullptr;
      if (is_free) ids.insert(block(monster).id);
    });
    return ids;
  }

  static void remove(int32 id) {
    if (mob_data* monster = map_id2md(id)) unit_free(&block(*monster), CLR_OUTSIGHT);
  }

  std::set<spawn_data*> lines() const {
    std::set<spawn_data*> found;
    const auto note = [&](spawn_data* line) {
      const char* file = line != nullptr ? file_of(*line, 0) : nullptr;
      if (file != nullptr && files_.count(file) > 0) found.insert(line);
    };
    for (int32 id = 0; id < instance_start; ++id) {
      for (spawn_data* line : ::map[id].moblist) note(line);
    }
    each_monster([&](mob_data& monster) { note(monster.spawn); });
    return found;
  }

  std::set<std::string> files_;
  std::set<spawn_data*> old_lines_;
  std::set<int32> older_;
};

}  // namespace mesh
