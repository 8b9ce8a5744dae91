// Ids of monsters that mean the same on all shards, because they name the monster's map.
#pragma once

#include <cstdint>
#include <optional>

namespace mesh {

/// Each map has a block of ids, far above those that rAthena hands out. Maps are given by rAthena's map index.
class UnitId {
 public:
  static constexpr std::int32_t most_maps = 5000;
  /// The block's last id is never a unit's.
  static constexpr std::int32_t per_map = 199999;

  static std::int32_t on_map(std::int32_t map, std::uint64_t serial) {
    return first + map * block + static_cast<std::int32_t>(serial % per_map);
  }

  /// For a unit with an ordinary id. A command that cuts the result to 32 bits finds no unit, instead of a wrong one.
  static std::int64_t handle(std::int32_t map, std::int32_t local) {
    return std::int64_t{local} << 32 | (first + map * block + per_map);
  }

  /// The map of an id from `on_map` or `handle`.
  static std::optional<std::int32_t> map_of(std::int64_t id) {
    const std::int64_t offset = (id & 0xffffffff) - first;
    if (id < 0 || offset < 0 || offset >= std::int64_t{most_maps} * block) return std::nullopt;
    if ((id >> 32 != 0) != (offset % block == per_map)) return std::nullopt;
    return static_cast<std::int32_t>(offset / block);
  }

  /// The id under which the map's own map-server knows the unit.
  static std::int32_t local(std::int64_t id) { return static_cast<std::int32_t>(id >> 32 != 0 ? id >> 32 : id); }

 private:
  static constexpr std::int32_t first = 1000000000;
  static constexpr std::int32_t block = per_map + 1;
};

}  // namespace mesh
