// Lets a player whose door is closing cross to this same map-server, so that the change of doors is not a logout.
#pragma once

#include "departures.hpp"

namespace mesh {

/// The bridge repeats its request every second, and decides when a player can no longer be waited for.
class DoorChanges : public Module {
 public:
  /// Called while the player still has its dialogue.
  std::function<void(map_session_data&)> before_crossing = [](map_session_data&) {};

  /// During the player's logout event: whether the player is to come back to the same cell.
  static bool is_under_way() { return is_under_way_; }

  void install() override {
    context.relay.on(Topic::door_change,
                     [this](const RelayMessage& message) { requests_[message.actor] = message.body == "\1"; });
  }

  /// There are no scans while the link to the node is congested.
  void scan(const Budget&) override { allowance_ = crossings_per_scan; }

  /// `QuietEntries` takes back the notices of a logout at the end of the timers.
  void before_timers(std::int64_t now) override {
    for (auto next = requests_.begin(); allowance_ > 0 && next != requests_.end();) {
      const auto request = next++;
      const bool is_urgent = request->second;
      map_session_data* sd = map_charid2sd(request->first);
      if (sd != nullptr && Departures::awaits_answer(*sd)) continue;
      requests_.erase(request);
      if (sd == nullptr || !can_cross(*sd) || (!is_urgent && is_busy(*sd, now))) continue;
      --allowance_;
      cross(*sd);
    }
  }

 private:
  /// Each crossing saves 100 kB.
  static constexpr int crossings_per_scan = 64;
  static constexpr t_tick quiet_after_fight = 10000;

  static bool can_cross(const map_session_data& sd) {
    return context.relay.is_ready() && sd.state.pc_loaded && !sd.state.autotrade && session_isActive(sd.fd) &&
           !Departures::is_pending(sd);
  }

  /// Whether a loading screen would interrupt something that soon ends by itself.
  static bool is_busy(const map_session_data& sd, t_tick now) {
    const bool has_fought = sd.canlog_tick != 0 && now - sd.canlog_tick < quiet_after_fight;
    return has_fought || block(sd).prev == nullptr || sd.npc_id != 0 || sd.state.trading ||
           sd.state.storage_flag != 0 || sd.ud.skilltimer != INVALID_TIMER ||
           context.suspended_runs.holds(block(sd).id);
  }

  /// rAthena's steps for a warp to another map-server, without the effects of leaving the map. Frees the player.
  void cross(map_session_data& sd) {
    const map_data& origin = *map_getmapdata(block(sd).m);
    before_crossing(sd);
    if (sd.npc_id != 0) npc_event_dequeue(&sd);
    for (const auto& listener : Departures::before_crossing) listener();
    // As in a warp. `Sessions` tells a crossing from a logout by the first.
    sd.state.warping = sd.state.changemap = 1;
    sd.state.pmap = origin.m;
    is_under_way_ = true;
    npc_script_event(either(sd), NPCE_LOGOUT);
    is_under_way_ = false;
    if (sd.state.vending) vending_closevending(&sd);
    if (sd.state.buyingstore) buyingstore_close(&sd);
    if (origin.instance_id > 0) instance_delusers(origin.instance_id);
    unit_remove_map_pc(&sd, CLR_OUTSIGHT);
    pc_clean_skilltree(&sd);
    chrif_save(&sd, CSAVE_CHANGE_MAPSERV | CSAVE_INVENTORY | CSAVE_CART);
    // Only this process knows an instance's maps. The player's state leads back from the template.
    if (origin.instance_id > 0) sd.mapindex = map_getmapdata(origin.instance_src_map)->index;
    // rAthena disconnects the player if it knows no other map-server.
    const auto others = std::exchange(other_mapserver_count, 1);
    chrif_changemapserver(&sd, clif_getip(), clif_getport());
    other_mapserver_count = others;
    unit_free_pc(&sd);
  }

  static inline bool is_under_way_ = false;

  /// Whether each character must go at once.
  std::map<std::uint32_t, bool> requests_;
  int allowance_ = 0;
};

}  // namespace mesh
