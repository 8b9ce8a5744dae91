// An NPC's timer that runs for one player, after `attachnpctimer`.
#pragma once

#include "../npcs/guest_npcs.hpp"

namespace mesh {

/// It is listed with the player's `addtimer` timers, as the event `NPC::OnTimer`, so the same permits apply.
class AttachedTimer {
 public:
  static std::optional<Writer> encode(const map_session_data& sd) {
    const TimerData* running = get_timer(sd.npc_timer_id);
    const npc_data* npc = npc_of(sd);
    if (npc == nullptr) return std::nullopt;
    const auto& progress = *reinterpret_cast<const Progress*>(running->data);
    const auto& script = npc->u.scr;
    if (progress.player != block(sd).id || progress.index < 0 || progress.index >= script.timeramount ||
        script.timer_event[progress.index].timer != progress.time) {
      report("A timer of attachnpctimer is not kept: struct timer_event_data (src/map/npc.cpp) has another layout");
      return std::nullopt;
    }
    Writer value;
    value.text(event, npc->exname + std::string(label)).number(time, progress.time);
    return value.number(deadline, to_unix(running->tick)).flag(is_last_attached, script.rid == block(sd).id);
  }

  static bool describes(const Reader& entry) { return entry.has(time); }

  /// For a player who crosses. `npc_timerevent_quit` would run `OnTimerQuit`.
  static void stop(map_session_data& sd) {
    npc_data* npc = npc_of(sd);
    if (npc == nullptr) return;
    const int32 attached = std::exchange(npc->u.scr.rid, block(sd).id);
    npc_timerevent_stop(npc);
    npc->u.scr.rid = attached == block(sd).id ? 0 : attached;
  }

  /// Throws `BadRecord`.
  explicit AttachedTimer(const Reader& entry)
      : npc_(npc_of_event(context.renames.apply(entry.text(event, EVENT_NAME_LENGTH - 1)))),
        time_(entry.number<int32>(time, 1)),
        deadline_(entry.time(deadline)),
        is_last_attached_(entry.flag(is_last_attached)) {
    // A permit for another event of the NPC must not start its timer.
    const std::string_view name = entry.bytes(event);
    require(name.substr(std::min(name.find("::"), name.size())) == label, "a player's NPC timer names another event");
  }

  /// Call outside scripts.
  void load_npc() const {
    context.guests.load(npc_);
    context.guests.want(npc_);
  }

  /// Labels that are overdue fire in order. If the label has been edited away, the next one follows at its own time.
  void start(map_session_data& sd) const {
    npc_data* npc = npc_name2id(npc_.c_str());
    if (npc == nullptr || npc->subtype != NPCTYPE_SCRIPT) {
      return report("Dropped the timer of " + std::string(sd.status.name) + ": the NPC '" + npc_ + "' does not exist");
    }
    if (sd.npc_timer_id != INVALID_TIMER) return;
    auto& script = npc->u.scr;
    const int32 attached = std::exchange(script.rid, block(sd).id);
    const auto elapsed = std::exchange(script.timer, time_ - 1);
    npc_timerevent_start(npc, block(sd).id);
    script.timer = elapsed;
    if (!is_last_attached_) script.rid = attached;
    const TimerData* started = get_timer(sd.npc_timer_id);
    if (started == nullptr) return;
    const t_tick later = reinterpret_cast<const Progress*>(started->data)->time - time_;
    settick_timer(sd.npc_timer_id, std::max<t_tick>(to_tick(deadline_) + later, 1));
  }

 private:
  /// Field 2 is the deadline of an `addtimer` timer.
  enum Field : std::uint32_t { event = 1, time = 3, deadline, is_last_attached };

  static constexpr std::string_view label = "::OnTimer";

  /// The layout of npc.cpp's `timer_event_data`. `encode` compares every member with the NPC's own data.
  struct Progress {
    int32 player;
    int32 index;
    int32 time;
  };

  static npc_data* npc_of(const map_session_data& sd) {
    const TimerData* running = get_timer(sd.npc_timer_id);
    return running != nullptr && running->data != 0 ? map_id2nd(running->id) : nullptr;
  }

  std::string npc_;
  int32 time_;
  std::int64_t deadline_;
  bool is_last_attached_;
};

}  // namespace mesh
