// Finds out where an `@` command would send a player. Operators edit the towns of `@go`, so only the command knows them.
#pragma once

#include "departures.hpp"
#include "proxy_player.hpp"

namespace mesh {

/// While this object exists, rAthena takes each map of another shard for one empty local map. No script may run.
class StandInMaps {
 public:
  StandInMaps() : map_(*map_getmapdata(RemoteMaps::placeholder(""))), cells_(std::size_t{side} * side) {
    if (map_.cell != nullptr) return;
    map_.m = RemoteMaps::spare_slot;
    map_.xs = map_.ys = side;
    map_.cell = cells_.data();
    mapcell walkable{};
    walkable.walkable = 1;
    // A warp to a random cell therefore ends in this row.
    std::fill_n(cells_.begin() + std::ptrdiff_t{random_row} * side, side, walkable);
    for (int32 index = 1; index < max_index; ++index) {
      Remote remote{static_cast<uint16>(index), 0, 0};
      if (map_mapname2ipport(remote.index, &remote.address, &remote.port) != 0) continue;
      remotes_.push_back(remote);
      map_eraseipport(remote.index, remote.address, remote.port);
      map_.index = remote.index;
      map_addmap2db(&map_);
    }
  }
  StandInMaps(const StandInMaps&) = delete;
  StandInMaps& operator=(const StandInMaps&) = delete;

  ~StandInMaps() {
    if (map_.cell != cells_.data()) return;
    for (const Remote& remote : remotes_) {
      map_.index = remote.index;
      map_removemapdb(&map_);
      map_setipport(remote.index, remote.address, remote.port);
    }
    map_.cell = nullptr;
    map_.m = map_.xs = map_.ys = 0;
    map_.index = 0;
  }

  static bool is_random(const block_list& place) { return place.y == random_row; }

 private:
  /// The client's packets have 10 bits for a coordinate.
  static constexpr int16 side = 1024;
  static constexpr int16 random_row = side - 2;

  struct Remote {
    uint16 index;
    uint32 address;
    uint16 port;
  };

  map_data& map_;
  std::vector<mapcell> cells_;
  std::vector<Remote> remotes_;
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
  std::fill(std::begin(proxy->equip_index), std::end(proxy->equip_index), -1);
  const map_data& origin = *map_getmapdata(block(sd).m);
  block_list& place = block(*proxy);
  place.m = origin.instance_id > 0 ? static_cast<int16>(origin.instance_src_map) : origin.m;
  const StandInMaps stand_ins;
  run(proxy->fd, proxy.get(), command, text);
  if (place.m != RemoteMaps::spare_slot) return std::nullopt;
  if (StandInMaps::is_random(place)) place.x = place.y = 0;
  return Departures::Destination{proxy->mapindex, place.x, place.y, CLR_TELEPORT};
}

}  // namespace mesh
