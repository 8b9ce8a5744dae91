// Tells the monsters that a successor's start-up events spawn again from those that edited scripts spawn for the first
// time. The former are replaced by their records or stay dead; the latter are kept.
#pragma once

#include "monster_record.hpp"

namespace mesh {

class Spawners {
 public:
  /// Reads which maps the earlier map-server had, and which of its castles have had the same owner since.
  void restore(Restoration& restoration) {
    restoration.one(maps_key(), [this](const Key&, const Reader& value) {
      std::set<std::string> names;
      for (std::string_view name : value.elements(1, MAX_MAP_PER_SERVER)) names.emplace(name);
      known_maps_ = std::move(names);
    });
    for (const Key& key : context.records.keys(RecordType::world)) {
      if (key.name == owner_name) {
        restoration.one(key, [this](const Key& castle, const Reader& value) { check_owner(castle, value); });
      } else if (key.name.rfind(spawner_prefix, 0) == 0) {
        const bool exists = key.map.empty() ? npc_name2id(key.name.c_str() + spawner_prefix.size()) != nullptr
                                            : find_map(key.map) != nullptr;
        if (!exists) context.records.erase(key);
      }
    }

    Writer maps;
    for (int32 index = 0; index < map_num; ++index) {
      const map_data& map = *map_getmapdata(index);
      if (map.cell == nullptr || map.instance_id != 0) continue;
      maps.element(1, map.name);
      if (const auto castle = castle_db.mapindex2gc(map.index)) castles_.push_back({castle, map.name, -1});
    }
    context.records.put(maps_key(), maps);
  }

  /// Whether the records account for a monster that a start-up event has spawned.
  bool is_known(const mob_data& monster) const {
    if (known_maps_.count(map_getmapdata(block(monster).m)->name) == 0) return false;
    return context.records.contains(key_of(monster));
  }

  bool has_new_owner(const std::string& map_name) const { return lost_castles_.count(map_name) != 0; }

  /// Monsters without an event count only where start-up events spawn them, or dead branches would fill the records.
  void note(const mob_data& monster, bool is_start_up) const {
    const map_data& map = *map_getmapdata(block(monster).m);
    if (map.instance_id != 0 || monster.master_id != 0) return;
    const auto is_here = [&](const Castle& castle) { return castle.map_name == map.name; };
    if (is_start_up || has_npc(monster) || std::any_of(castles_.begin(), castles_.end(), is_here)) {
      context.records.put(key_of(monster), Writer());
    }
  }

  void record_owners() {
    for (Castle& castle : castles_) {
      const int32 owner = castle.data->guild_id;
      if (std::exchange(castle.recorded_owner, owner) == owner) continue;
      context.records.put({RecordType::world, castle.map_name, std::string(owner_name)}, Writer().number(1, owner));
    }
  }

 private:
  struct Castle {
    std::shared_ptr<guild_castle> data;
    std::string map_name;
    int32 recorded_owner;
  };

  static constexpr std::string_view owner_name = "castle";
  static constexpr std::string_view spawner_prefix = "spawner:";

  static Key maps_key() { return {RecordType::world, "", "spawners"}; }

  static bool has_npc(const mob_data& monster) {
    return monster.npc_event[0] != '\0' && npc_name2id(npc_of_event(monster.npc_event).c_str()) != nullptr;
  }

  /// A script may choose the map and the kind at random, so its NPC is the better mark.
  static Key key_of(const mob_data& monster) {
    const std::string prefix(spawner_prefix);
    if (has_npc(monster)) return {RecordType::world, "", prefix + npc_of_event(monster.npc_event)};
    return {RecordType::world, map_getmapdata(block(monster).m)->name, prefix + std::to_string(monster.mob_id)};
  }

  void check_owner(const Key& key, const Reader& value) {
    const auto castle = castle_db.mapindex2gc(require_map(key.map).index);
    require(castle != nullptr, "the map is not a castle");
    if (castle->guild_id == value.number<int32>(1)) return;
    known_maps_.erase(key.map);
    lost_castles_.insert(key.map);
    report("The castle " + key.map + " changed its owner while the shard was down, so its monsters start afresh");
  }

  std::set<std::string> known_maps_;
  std::set<std::string> lost_castles_;
  std::vector<Castle> castles_;
};

}  // namespace mesh
