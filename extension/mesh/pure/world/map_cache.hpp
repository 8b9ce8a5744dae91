// Finds a map in the content of one of rAthena's files map_cache.dat.
#pragma once

#include <optional>

#include "../records/message.hpp"

namespace mesh {

struct CachedMap {
  std::int16_t width = 0;
  std::int16_t height = 0;
  /// One byte for each cell, compressed with zlib.
  std::string_view cells;

  /// Nothing if the file lacks the map, or is damaged before its end.
  static std::optional<CachedMap> find(std::string_view file, std::string_view name) {
    constexpr std::size_t file_header = 8, name_size = 12, map_header = name_size + 8;
    if (file.size() < file_header) return std::nullopt;
    std::uint32_t count = read_little_endian(file.substr(4)) & 0xffff;
    for (file.remove_prefix(file_header); count > 0 && file.size() >= map_header; --count) {
      const std::string_view padded = file.substr(0, name_size);
      const std::uint32_t sides = read_little_endian(file.substr(name_size));
      const std::size_t length = read_little_endian(file.substr(name_size + 4));
      if (length > file.size() - map_header) break;
      const CachedMap map{static_cast<std::int16_t>(sides & 0xffff), static_cast<std::int16_t>(sides >> 16),
                          file.substr(map_header, length)};
      if (padded.substr(0, padded.find('\0')) == name && map.width > 0 && map.height > 0) return map;
      file.remove_prefix(map_header + length);
    }
    return std::nullopt;
  }
};

}  // namespace mesh
