// The maps of this shard and of the others, as the node lists them in the map configuration.
#pragma once

#include <common/cli.hpp>
#include <fstream>

#include "../access/adapter.hpp"

namespace mesh {

class ListedMaps {
 public:
  /// Call when the maps have been loaded, and there are no instances.
  static void read() {
    own_.clear();
    elsewhere_.clear();
    std::vector<bool> is_listed(map_num);
    std::ifstream file(MAP_CONF_NAME);
    for (std::string line; std::getline(file, line);) {
      const bool is_far = line.rfind(far_marker, 0) == 0;
      if (!is_far && line.rfind("map: ", 0) != 0) continue;
      const uint16 index = mapindex_name2idx(line.c_str() + line.find(": ") + 2, nullptr);
      if (is_far && index != 0) elsewhere_.push_back(index);
      const int16 id = map_mapindex2mapid(index);
      if (id < 0 || is_listed[id]) continue;
      is_listed[id] = true;
      if (!is_far) own_.push_back(id);
    }
    for (int16 id = 0; id < map_num; ++id) {
      if (!is_listed[id]) own_.push_back(id);
    }
  }

  /// The ids of the loaded maps, the shard's own first. In a forked map-server, the slots between them are empty.
  static const std::vector<int16>& own() { return own_; }

  /// The indices of the other shards' maps. They are known before any shard runs.
  static const std::vector<uint16>& elsewhere() { return elsewhere_; }

 private:
  static constexpr std::string_view far_marker = "// elsewhere: ";

  static inline std::vector<int16> own_;
  static inline std::vector<uint16> elsewhere_;
};

}  // namespace mesh
