// Warps to another shard. rAthena ends a script whose player leaves the process, so the crossing waits for the script.
#pragma once

#include <cstring>

#include "../../paid_requests.hpp"
#include "remote_maps.hpp"
#include "../sql/suspended_runs.hpp"

namespace mesh {

class Crossings : public Module {
 public:
  /// Like `pc_setpos`. A warp to another shard happens after the running script or handler.
  static bool move(map_session_data& sd, const std::string& destination, int32 x, int32 y, clr_type effect) {
    pending_.erase(sd.status.account_id);
    const uint16 index = remote_map_index(destination);
    if (index == 0) return pc_setpos(&sd, mapindex_name2id(destination.c_str()), x, y, effect) == SETPOS_OK;
    if (sd.state.autotrade || sd.sc.cant.warp) return false;
    const bool fits = x >= 0 && y >= 0 && x <= INT16_MAX && y <= INT16_MAX;
    Pending& warp = pending_[sd.status.account_id];
    warp = {sd.status.char_id,
            index,
            static_cast<int16>(fits ? x : 0),
            static_cast<int16>(fits ? y : 0),
            effect,
            block(sd).m,
            sd.state.warping != 0,
            false,
            false,
            gettick()};
    add_timer(gettick(), &on_timer, sd.status.account_id, 0);
    return true;
  }

  /// Moves a player who is already under the jail's ban on warps.
  static void imprison(map_session_data& sd, int32 x, int32 y) {
    const auto ban = std::exchange(sd.sc.cant.warp, 0);
    if (move(sd, MAP_JAIL, x, y, CLR_TELEPORT)) pending_[sd.status.account_id].ignores_ban = true;
    sd.sc.cant.warp = ban;
  }

  /// After `move`: the destination is to look for a free cell if the given one is blocked, as `@warp` does.
  static void ask_for_free_cell(const map_session_data& sd) {
    if (const auto warp = pending_.find(sd.status.account_id); warp != pending_.end()) warp->second.checks_cell = true;
  }

  /// During the crossing itself.
  static bool wants_free_cell() { return checks_cell_; }
  static bool is_pending(const map_session_data& sd) { return pending_.count(sd.status.account_id) > 0; }

  /// rAthena drops an answer such as a pet's egg if its player has left the process.
  static bool awaits_paid_answer(const map_session_data& sd) {
    return paid_requests.awaits_answer_for(sd.status.account_id, sd.status.char_id, gettick() - longest_paid_wait);
  }

  /// A script may have taken a fee for a warp, which needs a timer and then the char-server's answer.
  bool wants_more_play() override {
    const t_tick now = gettick();
    if (stop_deadline_ == 0) stop_deadline_ = now + longest_extra_play;
    return now < stop_deadline_ && (!pending_.empty() || (last_warp_ != 0 && now < last_warp_ + answer_time));
  }

  void install() override {
    wrap_script_command("warp", [](ScriptCommand original, script_state* st) -> int32 {
      map_session_data* sd = script_hasdata(st, 5) ? map_charid2sd(script_getnum(st, 5)) : map_id2sd(st->rid);
      if (sd == nullptr) return original(st);
      std::string destination = script_getstr(st, 2);
      std::pair<int32, int32> cell{script_getnum(st, 3), script_getnum(st, 4)};
      const bool is_return = destination == "SavePoint" || destination == "Save";
      if (is_return) {
        destination = sd->status.save_point.map;
        cell = {sd->status.save_point.x, sd->status.save_point.y};
      } else if (destination == "Random" && is_pending(*sd)) {
        destination = mapindex_id2name(pending_.at(sd->status.account_id).map);
        cell = {0, 0};
      }
      pending_.erase(sd->status.account_id);
      const bool crosses = remote_map_index(destination) != 0 &&
                           move(*sd, destination, cell.first, cell.second, is_return ? CLR_TELEPORT : CLR_OUTSIGHT);
      return crosses ? SCRIPT_CMD_SUCCESS : original(st);
    });
    for (const char* name : {"getmapxy", "strcharinfo"}) wrap_script_command(name, &answer_for_destination);
  }

  /// rAthena saves a player who leaves a `nosave` map or an instance as if this were a logout. The char-server then
  /// puts the destination only into its cache, and skips a later save that has the same place.
  void sent_frame(Frame& frame) override {
    if (frame.command() != command::save_character || frame.size() != saved_character + sizeof(mmo_charstatus)) return;
    const auth_node* node = chrif_search(frame.u32(4));
    const map_session_data* sd = node != nullptr && node->state == ST_MAPCHANGE ? node->sd : nullptr;
    if (sd == nullptr || pc_isdead(sd) || sd->mapindex == map_getmapdata(block(*sd).m)->index) return;
    decltype(mmo_charstatus::last_point) place{};
    safestrncpy(place.map, mapindex_id2name(sd->mapindex), sizeof place.map);
    place.x = block(*sd).x;
    place.y = block(*sd).y;
    std::memcpy(frame.data() + saved_character + offsetof(mmo_charstatus, last_point), &place, sizeof place);
    frame.set(saved_character + offsetof(mmo_charstatus, last_point_instanceid), 0, 4);
  }

 private:
  /// Where the character starts in frame 2b01.
  static constexpr std::size_t saved_character = 13;
  static constexpr t_tick poll_interval = 5;
  static constexpr t_tick longest_extra_play = 1000;
  static constexpr t_tick answer_time = 200;
  static constexpr t_tick longest_paid_wait = 3000;

  struct Pending {
    std::uint32_t character;
    uint16 map;
    int16 x;
    int16 y;
    clr_type effect;
    int16 origin;
    bool was_warping;
    bool checks_cell;
    bool ignores_ban;
    t_tick ordered_at;
  };

  static int32 answer_for_destination(ScriptCommand original, script_state* st) {
    const auto warp = pending_.find(st->rid);
    map_session_data* sd = warp != pending_.end() ? map_id2sd(st->rid) : nullptr;
    if (sd == nullptr) return original(st);
    block_list& place = block(*sd);
    const auto actual = std::make_tuple(place.m, place.x, place.y);
    place.m = RemoteMaps::placeholder(mapindex_id2name(warp->second.map));
    place.x = warp->second.x;
    place.y = warp->second.y;
    const int32 result = original(st);
    std::tie(place.m, place.x, place.y) = actual;
    return result;
  }

  static int32 on_timer(int32, t_tick, int32 account, intptr_t) {
    const auto entry = pending_.find(account);
    if (entry == pending_.end()) return 0;
    const Pending warp = entry->second;
    map_session_data* sd = map_id2sd(account);
    const bool is_superseded = sd == nullptr || sd->status.char_id != warp.character || block(*sd).m != warp.origin ||
                               (sd->state.warping && !warp.was_warping);
    // The limit keeps a player from escaping a warp by making ever new requests.
    const bool may_wait = gettick() - warp.ordered_at < longest_paid_wait;
    if (!is_superseded && (suspended_runs.holds(account) || (may_wait && awaits_paid_answer(*sd)))) {
      add_timer(gettick() + poll_interval, &on_timer, account, 0);
      return 0;
    }
    pending_.erase(entry);
    if (is_superseded) return 0;
    // A warp ends any dialogue.
    if (sd->npc_id != 0) npc_event_dequeue(sd);
    checks_cell_ = warp.checks_cell;
    last_warp_ = gettick();
    if (warp.ignores_ban) sd->sc.cant.warp = 0;
    pc_setpos(sd, warp.map, warp.x, warp.y, warp.effect);
    checks_cell_ = false;
    return 0;
  }

  /// By account.
  static inline std::unordered_map<std::uint32_t, Pending> pending_;
  static inline bool checks_cell_ = false;
  static inline t_tick last_warp_ = 0;
  t_tick stop_deadline_ = 0;
};

inline bool move_player(map_session_data& sd, const std::string& destination, int32 x, int32 y,
                        clr_type effect = CLR_TELEPORT) {
  return Crossings::move(sd, destination, x, y, effect);
}

}  // namespace mesh
