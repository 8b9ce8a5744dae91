// The part of a session that lets a warp to another shard outlast the map-server that began it.
#pragma once

#include <unistd.h>

#include "../../pure/base/fingerprint.hpp"
#include "../travel/departures.hpp"
#include "session_source.hpp"

namespace mesh {

/// Until the client has been told the destination, its door brings it back to the map that it has left.
class UnfinishedWarp {
 public:
  /// For a player who is off the map, and whose `m` is still the origin.
  static Writer encode(const map_session_data& sd, uint16 index, int16 x, int16 y) {
    Writer value;
    value.text(origin, template_of(sd)).text(destination, mapindex_id2name(index));
    return value.integer(cell_x, x).integer(cell_y, y).number(process, this_process());
  }

  /// Throws `BadRecord`.
  explicit UnfinishedWarp(const Reader& value)
      : origin_(value.text(origin, MAP_NAME_LENGTH_EXT)),
        destination_(value.text(destination, MAP_NAME_LENGTH_EXT)),
        x_(value.integer<int16>(cell_x)),
        y_(value.integer<int16>(cell_y)),
        process_(value.number(process)) {}

  /// When the player's first map has loaded, before any login event.
  void finish(map_session_data& sd, SessionSource source) const {
    // A refused crossing also brings the player back, and would be refused again.
    if (process_ == this_process() || origin_ != template_of(sd) || remote_map_index(destination_) == 0) return;
    // A volunteer must not lead its visitors into the instance of others.
    if (!is_believed(source) && !RemoteMaps::is_served(destination_)) return;
    move_player(sd, destination_, x_, y_, CLR_OUTSIGHT);
  }

 private:
  enum Field : std::uint32_t { origin = 1, destination, cell_x, cell_y, process };

  static std::string template_of(const map_session_data& sd) {
    const map_data& current = *map_getmapdata(block(sd).m);
    return current.instance_id > 0 ? map_getmapdata(current.instance_src_map)->name : current.name;
  }

  static std::uint64_t this_process() {
    static const std::uint64_t id = Fingerprint().add(unix_now(), getpid()).value();
    return id;
  }

  std::string origin_;
  std::string destination_;
  int16 x_;
  int16 y_;
  std::uint64_t process_;
};

}  // namespace mesh
