// The script commands `warp`, `warpchar` and `savepoint` with a map of another shard.
#pragma once

#include "departures.hpp"

namespace mesh {

/// The rest of the script runs here, and sees its player at the destination.
class ScriptWarps : public Module {
 public:
  void install() override {
    wrap_script_commands({"warp", "warpchar"}, &warp);
    wrap_script_commands({"getmapxy", "strcharinfo"}, &answer_for_destination);
    wrap_script_commands({"save", "savepoint"}, &set_save_point);
  }

 private:
  /// A client's coordinates have ten bits.
  static constexpr int32 coordinate_limit = 1024;

  /// rAthena checks the cell only on its own maps. The char-server cannot load a character with a negative coordinate.
  static int32 set_save_point(ScriptCommand original, script_state* st) {
    const int32 who = script_lastdata(st) > 5 ? 7 : 5;
    map_session_data* sd = script_player(st, who);
    if (sd == nullptr) return original(st);
    auto& point = sd->status.save_point;
    const auto before = point;
    const int32 result = original(st);
    if (point.x < coordinate_limit && point.y < coordinate_limit) return result;
    point = before;
    return SCRIPT_CMD_FAILURE;
  }

  static int32 warp(ScriptCommand original, script_state* st) {
    map_session_data* sd = script_player(st, 5);
    if (sd == nullptr) return original(st);
    std::string destination = script_getstr(st, 2);
    std::pair<int32, int32> cell{script_getnum(st, 3), script_getnum(st, 4)};
    const bool is_return = destination == "SavePoint" || destination == "Save";
    if (is_return) {
      destination = sd->status.save_point.map;
      cell = {sd->status.save_point.x, sd->status.save_point.y};
    } else if (destination == "Random" && Departures::is_pending(*sd)) {
      destination = mapindex_id2name(Departures::destination_of(*sd)->map);
      cell = {0, 0};
    }
    const bool crosses = remote_map_index(destination) != 0 && move_player(*sd, destination, cell.first, cell.second,
                                                                           is_return ? CLR_TELEPORT : CLR_OUTSIGHT);
    return crosses ? SCRIPT_CMD_SUCCESS : original(st);
  }

  static int32 answer_for_destination(ScriptCommand original, script_state* st) {
    map_session_data* sd = map_id2sd(st->rid);
    const Departures::Destination* to = sd != nullptr ? Departures::destination_of(*sd) : nullptr;
    if (to == nullptr) return original(st);
    block_list& place = block(*sd);
    const ScopedValue map_id(place.m, RemoteMaps::placeholder(mapindex_id2name(to->map)));
    const ScopedValue x(place.x, to->x);
    const ScopedValue y(place.y, to->y);
    return original(st);
  }
};

}  // namespace mesh
