// Decides when a player leaves this map-server: at a warp, a portal, a change of doors or a stop.
#pragma once

#include <cstring>

#include "../../pure/players/paid_requests.hpp"
#include "../runs/suspended_runs.hpp"
#include "../scripts/outlooks.hpp"
#include "remote_maps.hpp"

namespace mesh {

/// A crossing frees the player. rAthena then ends the player's running script, and drops answers such as a pet's egg.
///
/// - A warp takes the player off the map at once, as on a single map-server, and the crossing follows when it is safe.
/// - rAthena's own crossings, such as a portal's, cannot be postponed. A player who awaits an answer therefore stands
///   still, and the client's packets wait.
class Departures : public Module {
 public:
  /// How long a player, a warp or a stop waits for the char-server, in milliseconds.
  static constexpr t_tick deadline = 3000;

  using Destination = WarpGoal;

  /// Called before each crossing that the extension starts.
  static inline std::vector<std::function<void()>> before_crossing;

  /// Like `pc_setpos`, but the player is still there when this returns.
  static bool move(map_session_data& sd, const std::string& destination, int32 x, int32 y, clr_type effect) {
    const uint16 index = remote_map_index(destination);
    if (index == 0) return pc_setpos(&sd, mapindex_name2id(destination.c_str()), x, y, effect) == SETPOS_OK;
    if (sd.state.autotrade || sd.sc.cant.warp) return false;
    const bool fits = x >= 0 && y >= 0 && x <= INT16_MAX && y <= INT16_MAX;
    const Destination to{index, static_cast<int16>(fits ? x : 0), static_cast<int16>(fits ? y : 0), effect};
    // On one server, a script that waits would have ended before this warp. The map of an instance may be ending.
    const bool is_postponed = context.suspended_runs.holds(block(sd).id) && block(sd).prev != nullptr &&
                              (sd.st == nullptr || sd.st->state != RUN) &&
                              map_getmapdata(block(sd).m)->instance_id == 0;
    is_postponed ? void(context.postponed_warps[sd.status.char_id] = to) : begin_warp(sd, to);
    return true;
  }

  /// Moves a player who is already under the jail's ban on warps.
  static void imprison(map_session_data& sd, int32 x, int32 y) {
    const ScopedValue no_ban(sd.sc.cant.warp, 0);
    move(sd, MAP_JAIL, x, y, CLR_TELEPORT);
  }

  /// After `move`: the destination is to look for a free cell if the given one is blocked, as `@warp` does.
  static void ask_for_free_cell(const map_session_data& sd) {
    if (is_pending(sd)) warps_.at(sd.status.account_id).to.checks_cell = true;
  }

  /// During the crossing itself.
  static bool wants_free_cell() { return checks_cell_; }

  /// Null unless the player is off the map and waits to cross.
  static const Destination* destination_of(const map_session_data& sd) {
    const Warp* warp = warp_of(sd);
    return warp != nullptr && !sd.state.rewarp ? &warp->to : nullptr;
  }

  static bool is_pending(const map_session_data& sd) { return destination_of(sd) != nullptr; }

  /// Whether a single map-server would have sent a map change by now. It sends none while the client is loading.
  static bool owes_map_change(const map_session_data& sd) {
    const Warp* warp = warp_of(sd);
    return warp != nullptr && !warp->was_loading;
  }

  static std::vector<const map_session_data*> owed_map_change() {
    std::vector<const map_session_data*> players;
    for (const auto& entry : warps_) {
      const map_session_data* sd = map_id2sd(static_cast<int32>(entry.first));
      if (sd != nullptr && owes_map_change(*sd)) players.push_back(sd);
    }
    return players;
  }

  static bool awaits_answer(const map_session_data& sd) {
    return requests_.awaits_answer_for(sd.status.account_id, sd.status.char_id, gettick() - deadline);
  }

  /// Call with each frame from the char-server, before a module can edit it.
  static void note_answer(const Frame& frame) { requests_.answered(frame); }

  /// A pet or homunculus is loaded by the same request with which it is hatched or called.
  static bool is_part_of_entry(const Frame& frame) {
    if (frame.command() != command::load_pet && frame.command() != command::load_homunculus) return false;
    const map_session_data* sd = map_id2sd(static_cast<int32>(frame.u32(2)));
    return sd == nullptr || !sd->state.pc_loaded;
  }

  /// The players who must not be left to rAthena's own crossing.
  static std::set<map_session_data*> busy_players() {
    std::set<map_session_data*> players = waiting_players();
    each_script([&](const script_state& st) {
      if (map_session_data* sd = st.state == RUN ? map_id2sd(st.rid) : nullptr) players.insert(sd);
    });
    return players;
  }

  /// Those who await an answer or a crossing, or whose script is suspended.
  static std::set<map_session_data*> waiting_players() {
    std::set<map_session_data*> players;
    requests_.each_since(gettick() - deadline, [&](std::uint32_t id, bool is_account) {
      players.insert(is_account ? map_id2sd(static_cast<int32>(id)) : map_charid2sd(static_cast<int32>(id)));
    });
    for (const auto& entry : warps_) players.insert(map_id2sd(static_cast<int32>(entry.first)));
    for (const int32 account : context.suspended_runs.held_players()) players.insert(map_id2sd(account));
    players.erase(nullptr);
    return players;
  }

  /// Off the map, rAthena ignores every packet except the one that would put the player back.
  void baseline() override {
    context.client_holds.install([](const map_session_data& sd) {
      return awaits_answer(sd) || (session_isActive(sd.fd) && (warp_of(sd) != nullptr || crosser(block(sd).id) == &sd));
    });
  }

  void before_timers(std::int64_t now) override {
    for (const map_session_data* sd : waiting_players()) {
      const TimerData* step = get_timer(sd->ud.walktimer);
      if (step != nullptr && step->tick <= now) settick_timer(sd->ud.walktimer, now + step_delay);
    }
  }

  void after_timers() override {
    begin_postponed_warps(false);
    has_new_warp_ = false;
    // A crossing runs scripts, which may order other warps.
    for (auto next = warps_.begin(); next != warps_.end();) {
      const std::uint32_t account = next->first;
      advance(account);
      next = warps_.upper_bound(account);
    }
  }

  bool before_commit() override {
    erase_where(crossers_, [](auto account) { return !crosser(account); });
    return has_new_warp_;
  }

  /// Warps cross after the timers. One that is still waiting at the exit is in its player's session.
  bool wants_more_play() override {
    begin_postponed_warps(true);
    if (!stop_deadline_) stop_deadline_ = gettick_nocache() + deadline;
    return !warps_.empty() && gettick_nocache() < *stop_deadline_;
  }

  /// No successor may follow soon, so answers take effect here. Clients are not read, so they make no new requests.
  bool delays_exit() override { return requests_.awaits_answer(gettick_nocache()) || !crossers_.empty(); }

  void sent_frame(Frame& frame) override {
    if (frame.command() == command::save_character) return save_destination(frame);
    if (frame.command() == command::change_map_server) {
      crossers_.push_back(frame.u32(2));
      warps_.erase(frame.u32(2));
    } else if (!is_part_of_entry(frame) && requests_.asked(frame, gettick())) {
      context.client_holds.interrupt();
    }
  }

 private:
  /// Where the character starts in frame 2b01.
  static constexpr std::size_t saved_character = 13;
  static constexpr t_tick step_delay = 20;

  struct Warp {
    explicit Warp(const map_session_data& sd)
        : character(sd.status.char_id),
          origin(map_getmapdata(block(sd).m)->name),
          x(block(sd).x),
          y(block(sd).y),
          was_loading(block(sd).prev == nullptr),
          ordered_at(gettick()) {}

    std::uint32_t character;
    std::string origin;
    int16 x;
    int16 y;
    bool was_loading;
    t_tick ordered_at;
    Destination to{};
  };

  static const Warp* warp_of(const map_session_data& sd) {
    const auto found = warps_.find(sd.status.account_id);
    return found != warps_.end() && found->second.character == sd.status.char_id ? &found->second : nullptr;
  }

  /// The freed player of a crossing that the char-server has not answered yet, or null.
  static map_session_data* crosser(std::uint32_t account) {
    const auth_node* node = chrif_search(account);
    return node != nullptr && node->state == ST_MAPCHANGE ? node->sd : nullptr;
  }

  static void begin_warp(map_session_data& sd, const Destination& to) {
    end_if_superseded(sd);
    // The node's script returns an entering player to the save point. On a single map-server, that precedes every warp.
    pc_setreg(&sd, add_str("@mesh_return"), 0);
    pc_deleventtimer(&sd, "MeshEntry::OnReturn");
    const auto [entry, is_new] = warps_.try_emplace(sd.status.account_id, sd);
    entry->second.to = to;
    has_new_warp_ = true;
    if (is_new) take_off_map(sd, to.effect);
    context.client_holds.interrupt();
  }

  static void begin_postponed_warps(bool is_stopping) {
    for (const auto& [character, to] : std::exchange(context.postponed_warps, {})) {
      map_session_data* sd = map_charid2sd(character);
      if (sd == nullptr) continue;
      const bool waits = !is_stopping && context.suspended_runs.holds(block(*sd).id);
      waits ? void(context.postponed_warps[character] = to) : begin_warp(*sd, to);
    }
  }

  /// The part of `pc_setpos` that the rest of the script and other players can notice.
  static void take_off_map(map_session_data& sd, clr_type effect) {
    if (battle_config.revive_onwarp && pc_isdead(&sd)) {
      pc_setstand(&sd, true);
      pc_setrestartvalue(&sd, 1);
    }
    if (sd.state.vending) vending_closevending(&sd);
    if (sd.state.buyingstore) buyingstore_close(&sd);
    const map_data& origin = *map_getmapdata(block(sd).m);
    if (origin.instance_id > 0) instance_delusers(origin.instance_id);
    unit_remove_map_pc(&sd, effect);
    sd.state.rewarp = 0;
    // Out of the reach of trades, and of NPCs that rAthena would touch next.
    block(sd).x = block(sd).y = 0;
    // The rest of the script may destroy the instance.
    if (origin.instance_id == 0) return;
    block(sd).m = static_cast<int16>(origin.instance_src_map);
    sd.mapindex = map_getmapdata(block(sd).m)->index;
  }

  /// A later warp to a local map has set `rewarp`, because rAthena thinks that the client is loading a map.
  static void end_if_superseded(map_session_data& sd) {
    const Warp* warp = warp_of(sd);
    if (warp != nullptr && !sd.state.rewarp) return;
    if (warp != nullptr && !warp->was_loading) show_map(sd);
    warps_.erase(sd.status.account_id);
  }

  static void show_map(map_session_data& sd) {
    sd.state.rewarp = 0;
    clif_changemap(either(sd), block(sd).m, block(sd).x, block(sd).y);
  }

  /// False if an event would open a dialogue, which the crossing would end.
  static bool has_queued_reward(const map_session_data& sd) {
    // The first event of the queue has become a timer of this length.
    constexpr t_tick queue_delay = 100;
    unsigned traits = 0;
    for (const char* event : sd.eventqueue) traits |= context.outlooks.traits_of_event(event);
    for (const int32 id : sd.eventtimer) {
      const TimerData* timer = get_timer(id);
      if (timer == nullptr || timer->data == 0 || timer->tick > gettick() + queue_delay) continue;
      traits |= context.outlooks.traits_of_event(reinterpret_cast<const char*>(timer->data));
    }
    return (traits & (Outlook::pays | Outlook::writes)) != 0 && (traits & Outlook::talks) == 0;
  }

  static void advance(std::uint32_t account) {
    map_session_data* sd = map_id2sd(static_cast<int32>(account));
    if (sd == nullptr) return void(warps_.erase(account));
    end_if_superseded(*sd);
    // A player who has lost the client logs out here, and is saved at the destination. Only a crossing logs a bot out.
    const bool is_logging_out = !session_isActive(sd->fd) && !is_clientless(*sd);
    if (!is_pending(*sd) || is_logging_out || context.suspended_runs.holds(block(*sd).id)) return;
    const Warp warp = warps_.at(account);
    const bool is_reachable = address_of_map(warp.to.map).has_value();
    if (!is_reachable && awaits_addresses()) return;
    const bool may_wait = gettick() - warp.ordered_at < deadline;
    if (may_wait && (awaits_answer(*sd) || !is_reachable)) return;
    // A warp ends any dialogue.
    if (sd->npc_id != 0) npc_event_dequeue(sd);
    // No other host takes such an event from a volunteer.
    if (may_wait && context.relay.trust_class() != 0 && has_queued_reward(*sd)) return;
    const map_data* origin = find_map(warp.origin);
    // A player whose instance has ended has no place to return to, and waits on.
    if (!is_reachable && origin == nullptr) return;
    warps_.erase(account);
    if (!is_reachable) return turn_back(*sd, *origin, warp);
    for (const auto& listener : before_crossing) listener();
    // A ban that began after the warp applies at the destination.
    sd->sc.cant.warp = 0;
    checks_cell_ = warp.to.checks_cell;
    pc_setpos(sd, warp.to.map, warp.to.x, warp.to.y, warp.to.effect);
    checks_cell_ = false;
  }

  static void turn_back(map_session_data& sd, const map_data& origin, const Warp& warp) {
    const ScopedValue no_ban(sd.sc.cant.warp, 0);
    pc_setpos(&sd, origin.index, warp.x, warp.y, CLR_OUTSIGHT);
    if (!warp.was_loading) show_map(sd);
  }

  static void save_destination(Frame& save) {
    if (save.size() != saved_character + sizeof(mmo_charstatus)) return;
    if (const map_session_data* sd = crosser(save.u32(4))) {
      // rAthena saves a player who leaves a `nosave` map or an instance as if this were a logout. The char-server then
      // puts the destination only into its cache, and skips a later save that has the same place.
      if (pc_isdead(sd) || sd->mapindex == map_getmapdata(block(*sd).m)->index) return;
      return set_place(save, mapindex_id2name(sd->mapindex), block(*sd).x, block(*sd).y);
    }
    const map_session_data* sd = find_player(save.u32(4));
    const Destination* to = sd != nullptr && !pc_isdead(sd) ? destination_of(*sd) : nullptr;
    if (to == nullptr) return;
    // No login leads to the map of an instance.
    const char* name = mapindex_id2name(to->map);
    if (strchr(name, '#') == nullptr) return set_place(save, name, to->x, to->y);
    set_place(save, sd->status.save_point.map, sd->status.save_point.x, sd->status.save_point.y);
  }

  static void set_place(Frame& save, const char* map, int32 x, int32 y) {
    decltype(mmo_charstatus::last_point) place{};
    safestrncpy(place.map, map, sizeof place.map);
    place.x = static_cast<uint16>(x);
    place.y = static_cast<uint16>(y);
    std::memcpy(save.data() + saved_character + offsetof(mmo_charstatus, last_point), &place, sizeof place);
    save.set(saved_character + offsetof(mmo_charstatus, last_point_instanceid), 0, 4);
  }

  static inline PaidRequests requests_;
  /// By account.
  static inline std::map<std::uint32_t, Warp> warps_;
  static inline bool has_new_warp_ = false;
  static inline bool checks_cell_ = false;
  /// Accounts.
  std::vector<std::uint32_t> crossers_;
  std::optional<t_tick> stop_deadline_;
};

inline bool move_player(map_session_data& sd, const std::string& destination, int32 x, int32 y,
                        clr_type effect = CLR_TELEPORT) {
  return Departures::move(sd, destination, x, y, effect);
}

}  // namespace mesh
