// The end of an `@warp` to a blocked cell of another shard.
#pragma once

#include "../access/context.hpp"

namespace mesh {

inline map_data* map_of_point(const decltype(mmo_charstatus::last_point)& point) {
  return find_map(std::string(point.map, strnlen(point.map, sizeof point.map)));
}

/// Where an entering character will stand. The node may have moved that to the save point; see EntryPlacement.swift.
inline auto& entry_point(mmo_charstatus& character) {
  return map_of_point(character.last_point) != nullptr ? character.last_point : character.save_point;
}

inline void find_free_cell(map_session_data& sd, mmo_charstatus& character) {
  auto& place = entry_point(character);
  const map_data* destination = map_of_point(place);
  int16 x = place.x;
  int16 y = place.y;
  if (destination == nullptr || (x == 0 && y == 0) || !map_getcell(destination->m, x, y, CELL_CHKNOPASS)) return;
  clif_displaymessage(sd.fd, msg_txt(&sd, 2));
  const bool is_found = map_search_freecell(nullptr, destination->m, &x, &y, 10, 10, 1) != 0;
  place.x = is_found ? x : 0;
  place.y = is_found ? y : 0;
}

}  // namespace mesh
