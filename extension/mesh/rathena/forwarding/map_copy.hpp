// Gives this map-server an empty copy of another shard's map, for the length of one script command.
#pragma once

#include <common/grfio.hpp>
#include <fstream>
#include <iterator>

#include "../../pure/world/map_cache.hpp"
#include "../fights/references.hpp"
#include "../travel/remote_maps.hpp"

namespace mesh {

/// Reads maps from rAthena's map cache, which every host has.
class MapTerrains {
 public:
  struct Terrain {
    std::string name;
    int16 width = 0;
    int16 height = 0;
    /// Only rAthena can translate these. The first `MapCopy` moves them to `cells`.
    std::vector<char> types = {};
    std::vector<mapcell> cells = {};
  };

  /// Valid until the next call. Null if the cache lacks the map.
  Terrain* find(const std::string& name) {
    if (last_ && last_->name == name) return &*last_;
    if (files_.empty()) {
      for (const char* path : {"db/" DBIMPORT "/map_cache.dat", "db/" DBPATH "map_cache.dat", "db/map_cache.dat"}) {
        std::ifstream stream(path, std::ios::binary);
        files_.emplace_back(std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>());
      }
    }
    for (const std::string& file : files_) {
      const std::optional<CachedMap> cached = CachedMap::find(file, name);
      if (!cached || cached->width * cached->height > MAX_MAP_SIZE) continue;
      std::vector<char> types(static_cast<std::size_t>(cached->width * cached->height));
      unsigned long size = types.size();
      if (decode_zip(types.data(), &size, cached->cells.data(), cached->cells.size()) != 0) return nullptr;
      last_ = Terrain{name, cached->width, cached->height, std::move(types)};
      return &*last_;
    }
    return nullptr;
  }

  void clear() { files_.clear(), last_.reset(); }

 private:
  std::vector<std::string> files_;
  std::optional<Terrain> last_;
};

/// While this object exists, the map is a local one without players, NPCs and flags. No other script may run.
class MapCopy {
 public:
  static bool has_room() { return map_num < RemoteMaps::spare_slot; }

  explicit MapCopy(MapTerrains::Terrain& terrain) : slot_(::map[map_num]) {
    safestrncpy(slot_.name, terrain.name.c_str(), sizeof slot_.name);
    slot_.initMapFlags();
    slot_.m = static_cast<int16>(map_num++);
    slot_.index = mapindex_name2id(slot_.name);
    slot_.xs = terrain.width;
    slot_.ys = terrain.height;
    slot_.bxs = static_cast<int16>(terrain.width / block_size + 1);
    slot_.bys = static_cast<int16>(terrain.height / block_size + 1);
    blocks_.resize(std::size_t{2} * slot_.bxs * slot_.bys);
    slot_.block = blocks_.data();
    slot_.block_mob = blocks_.data() + blocks_.size() / 2;
    if (terrain.cells.empty()) terrain.cells.resize(terrain.types.size());
    slot_.cell = terrain.cells.data();
    int32 cell = 0;
    for (const char type : std::exchange(terrain.types, {})) {
      map_setgatcell(slot_.m, static_cast<int16>(cell % slot_.xs), static_cast<int16>(cell / slot_.xs), type);
      ++cell;
    }
    address_ = address_of_map(slot_.index);
    if (address_) map_eraseipport(slot_.index, address_->ip, address_->port);
    map_addmap2db(&slot_);
  }
  MapCopy(const MapCopy&) = delete;
  MapCopy& operator=(const MapCopy&) = delete;

  ~MapCopy() {
    for (const int32 id : ids_on_map(slot_.m, BL_MOB)) {
      if (block_list* monster = map_id2bl(id)) unit_free(monster, CLR_OUTSIGHT);
    }
    map_removemapdb(&slot_);
    if (address_) map_setipport(slot_.index, address_->ip, address_->port);
    slot_.cell = nullptr;
    slot_.block = slot_.block_mob = nullptr;
    slot_.m = slot_.xs = slot_.ys = slot_.bxs = slot_.bys = 0;
    slot_.index = 0;
    slot_.name[0] = '\0';
    --map_num;
  }

 private:
  /// Private to map.cpp. A fork with larger blocks needs fewer.
  static constexpr int32 block_size = 8;

  map_data& slot_;
  std::vector<block_list*> blocks_;
  std::optional<MapAddress> address_;
};

}  // namespace mesh
