// Lets the databases that name maps load on a shard as they do on a single map-server.
#pragma once

#include <new>

#include "remote_maps.hpp"

namespace mesh {

/// rAthena leaves out an achievement whose map it lacks, and then deletes it from each player who arrives. A quest's
/// kills that are bound to such a map would count everywhere. While these databases load, every map of another shard
/// therefore resolves to a map slot on which nobody stands.
class DatabasesWithMaps : public Module {
 public:
  void install() override {
    extend(achievement_db);
    extend(quest_db);
  }

 private:
  /// rAthena calls these two functions before and after each load.
  template <typename Database>
  struct Extended final : Database {
    const std::string getDefaultLocation() override {
      show_other_maps();
      return Database::getDefaultLocation();
    }

    void loadingFinished() override {
      hide_other_maps();
      Database::loadingFinished();
      if (std::is_same_v<Database, decltype(quest_db)> && context.after_quests)
        std::exchange(context.after_quests, nullptr)();
    }
  };

  /// Replaces the database, which is still empty, in its place.
  template <typename Database>
  static void extend(Database& database) {
    static_assert(sizeof(Extended<Database>) == sizeof(Database));
    database.~Database();
    new (&database) Extended<Database>();
  }

  static void show_other_maps() {
    static map_data nowhere;
    static mapcell cell;
    if (std::exchange(is_showing_, true)) return;
    nowhere.m = RemoteMaps::spare_slot;
    nowhere.cell = &cell;
    for (const uint16 index : context.other_maps) {
      if (map_mapindex2mapid(index) >= 0) continue;
      // At a reload, the map's entry holds the address of its map-server.
      const std::optional<MapAddress> address = address_of_map(index);
      if (address) map_eraseipport(index, address->ip, address->port);
      shown_.emplace_back(index, address.value_or(MapAddress{}));
      nowhere.index = index;
      map_addmap2db(&nowhere);
    }
  }

  static void hide_other_maps() {
    static map_data key;
    is_showing_ = false;
    for (const auto& [index, address] : std::exchange(shown_, {})) {
      key.index = index;
      map_removemapdb(&key);
      if (address.port != 0) map_setipport(index, address.ip, address.port);
    }
  }

  static inline std::vector<std::pair<uint16, MapAddress>> shown_;
  static inline bool is_showing_ = false;
};

}  // namespace mesh
