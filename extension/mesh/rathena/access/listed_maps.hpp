// Reads the maps of this shard and of the others, which the node lists in the map configuration.
#pragma once

#include <common/cli.hpp>
#include <fstream>

#include "context.hpp"

namespace mesh {

/// Call when the maps have been loaded, and there are no instances.
inline void read_listed_maps() {
  context.own_maps.clear();
  context.other_maps.clear();
  context.missing_maps.clear();
  std::vector<bool> is_listed(map_num);
  std::ifstream file(MAP_CONF_NAME);
  for (std::string line; std::getline(file, line);) {
    const bool is_far = line.rfind("// elsewhere: ", 0) == 0;
    if (!is_far && line.rfind("map: ", 0) != 0) continue;
    const uint16 index = mapindex_name2idx(line.c_str() + line.find(": ") + 2, nullptr);
    if (is_far && index != 0) context.other_maps.push_back(index);
    const int16 id = map_mapindex2mapid(index);
    if (!is_far && id < 0 && index != 0) context.missing_maps.emplace_back(mapindex_id2name(index));
    if (id < 0 || is_listed[id]) continue;
    is_listed[id] = true;
    if (!is_far) context.own_maps.push_back(id);
  }
  for (int16 id = 0; id < map_num; ++id) {
    if (!is_listed[id]) context.own_maps.push_back(id);
  }
}

}  // namespace mesh
