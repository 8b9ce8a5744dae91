// Logs out a session that has lost its client and its map-server. The bridge asks for it.
#pragma once

#include "../travel/free_cell.hpp"
#include "logouts.hpp"
#include "session_arrivals.hpp"

namespace mesh {

/// The character enters without a client, like a shop. It continues its session, and then leaves like any other.
class LateLogouts {
 public:
  void install() {
    context.relay.on(Topic::late_logout, [this](const RelayMessage& message) { request_entry(message); });
  }

  /// For an entering player who is no shop. rAthena drops any other entry that loses its client.
  static bool is_late(const map_session_data& sd) { return sd.fd == 0 && sd.login_id1 != 0; }

  /// A save has another place if its character is dead or on a `nosave` map, but the events must see the true map.
  /// Returns false if the session is on no map of this map-server.
  static bool place(const Arrival& arrival, mmo_charstatus& character) {
    auto& point = entry_point(character);
    const map_data* stood = arrival.state.map();
    if (stood != nullptr && stood->instance_id > 0) stood = map_getmapdata(stood->instance_src_map);
    if (stood != nullptr && stood != map_of_point(point)) {
      safestrncpy(point.map, stood->name, sizeof point.map - 1);
      point.x = point.y = 0;
    }
    return map_of_point(point) != nullptr;
  }

  /// Call before each round of timers. Does what the client would do.
  void advance(Logouts& logouts) {
    for (const std::uint32_t account : std::exchange(entering_, {})) {
      map_session_data* sd = find_player(account);
      if (sd == nullptr || !is_late(*sd)) continue;
      if (!sd->state.pc_loaded) {
        entering_.push_back(account);
        continue;
      }
      logouts.quit_soon(*sd);
      clif_parse_LoadEndAck(0, sd);
    }
  }

 private:
  /// rAthena owns and frees the new object.
  void request_entry(const RelayMessage& message) {
    require(message.body.size() == 5, "the request has no login");
    const bool is_in_use = map_id2bl(message.account) != nullptr || chrif_search(message.account) != nullptr;
    // The session of a shop ended when it began to trade alone.
    if (is_in_use || !chrif_isconnected() || context.shops_to_enter.count(message.actor) > 0) return;
    auto* sd = new (aCalloc(1, sizeof(map_session_data))) map_session_data();
    pc_setnewpc(sd, message.account, message.actor, read_little_endian(message.body), gettick(), message.body[4], 0);
    chrif_authreq(sd, true);
    entering_.push_back(message.account);
  }

  /// Accounts.
  std::vector<std::uint32_t> entering_;
};

}  // namespace mesh
