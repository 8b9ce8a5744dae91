// Names for maps that mean the same in every process.
#pragma once

#include <charconv>

#include "../access/context.hpp"

namespace mesh {

/// The number that makes up all of `text`.
template <typename T>
T require_number(std::string_view text) {
  T value{};
  const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
  require(result.ec == std::errc() && std::to_string(value) == text, "the key contains an invalid number");
  return value;
}

/// A map's name; for an instance map, its template's name and the instance's id, as in `1@tower#7`.
inline std::string place_of(const map_data& map) {
  if (map.instance_id <= 0) return map.name;
  return std::string(map_getmapdata(map.instance_src_map)->name) + "#" + std::to_string(map.instance_id);
}

/// Empty for an object that is on no map.
inline std::string place_of(int16 map_id) { return map_id < 0 ? std::string() : place_of(*map_getmapdata(map_id)); }

inline s_instance_data* find_instance(int32 id) {
  const auto found = instances.find(id);
  return found != instances.end() ? found->second.get() : nullptr;
}

inline map_data* find_place(const std::string& place) {
  const std::size_t separator = place.rfind('#');
  if (separator == std::string::npos) return find_map(place);
  int32 id = 0;
  std::from_chars(place.data() + separator + 1, place.data() + place.size(), id);
  if (const s_instance_data* instance = find_instance(id)) {
    for (const s_instance_map& copy : instance->map) {
      if (place_of(copy.m) == place) return map_getmapdata(copy.m);
    }
  }
  return nullptr;
}

inline map_data& require_place(const std::string& place) {
  map_data* found = find_place(place);
  require(found != nullptr, "the map is not loaded");
  return *found;
}

/// The map that a script command names, or null.
inline map_data* map_named(const char* name) {
  char bare[MAP_NAME_LENGTH];
  return find_map(mapindex_getmapname(name, bare));
}

}  // namespace mesh
