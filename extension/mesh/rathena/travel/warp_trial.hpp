// Finds out where an `@` command would send a player. Operators edit the towns of `@go`, so only the command knows them.
#pragma once

#include "departures.hpp"
#include "proxy_player.hpp"

namespace mesh {

/// While this object exists, rAthena takes each map of another shard for an empty local map. No script may run.
class StandInMaps {
 public:
  StandInMaps() : count_(map_num), cells_(std::size_t{side} * side) {
    if (count_ > RemoteMaps::spare_slot) return;
    mapcell walkable{};
    walkable.walkable = 1;
    // A warp to a random cell therefore ends in this row.
    std::fill_n(cells_.begin() + std::ptrdiff_t{random_row} * side, side, walkable);
    for (int32 index = 1; index < max_index; ++index) {
      const std::optional<MapAddress> address = address_of_map(index);
      if (!address) continue;
      remotes_[index] = *address;
      map_eraseipport(index, address->ip, address->port);
      add(index);
    }
  }
  StandInMaps(const StandInMaps&) = delete;
  StandInMaps& operator=(const StandInMaps&) = delete;

  ~StandInMaps() {
    for (const auto& [index, address] : remotes_) {
      ::map[last_].index = index;
      map_removemapdb(&::map[last_]);
      map_setipport(index, address.ip, address.port);
    }
    for (int16 id = 0; id <= last_; ++id) {
      map_data& slot = ::map[id];
      if (slot.cell != cells_.data()) continue;
      slot.cell = nullptr;
      slot.m = slot.xs = slot.ys = 0;
      slot.index = 0;
      slot.name[0] = '\0';
    }
    map_num = count_;
  }

  bool has(const block_list& place) const { return place.m >= 0 && ::map[place.m].cell == cells_.data(); }

  static bool is_random(const block_list& place) { return place.y == random_row; }

 private:
  /// The client's packets have 10 bits for a coordinate, so no real map has this row.
  static constexpr int16 random_row = 1024;
  static constexpr int16 side = random_row + 2;

  /// If the world has more maps than a process can hold, the rest share the last slot, without a name.
  void add(uint16 index) {
    while (last_ < RemoteMaps::spare_slot && ::map[last_].cell != nullptr) ++last_;
    const int16 id = last_;
    map_num = std::max(map_num, id + 1);
    map_data& slot = ::map[id];
    safestrncpy(slot.name, id < RemoteMaps::spare_slot ? mapindex_id2name(index) : "", sizeof slot.name);
    slot.initMapFlags();
    slot.m = id;
    slot.index = index;
    slot.xs = slot.ys = side;
    slot.cell = cells_.data();
    map_addmap2db(&slot);
  }

  int32 count_;
  int16 last_ = 0;
  std::vector<mapcell> cells_;
  std::map<uint16, MapAddress> remotes_;
};

/// Runs the command for a proxy with the player's rights and place. Empty unless the proxy ends up on another shard.
inline std::optional<Departures::Destination> try_warp(AtCommandFunc run, const map_session_data& sd,
                                                       const char* command, const char* text) {
  ProxyPlayer proxy(RemotePlayer{});
  proxy->status = sd.status;
  // No group or channel may notice the proxy's departure.
  proxy->status.char_id = 0;
  proxy->status.party_id = proxy->status.guild_id = 0;
  proxy->group = sd.group;
  proxy->permissions = sd.permissions;
  const map_data& origin = *map_getmapdata(block(sd).m);
  block_list& place = block(*proxy);
  place.m = origin.instance_id > 0 ? static_cast<int16>(origin.instance_src_map) : origin.m;
  const StandInMaps stand_ins;
  run(proxy->fd, proxy.get(), command, text);
  if (!stand_ins.has(place)) return std::nullopt;
  if (StandInMaps::is_random(place)) place.x = place.y = 0;
  return Departures::Destination{proxy->mapindex, place.x, place.y, CLR_TELEPORT};
}

}  // namespace mesh
