// The record of a battleground's queue and of its reserved maps.
#pragma once

#include "queue_arena.hpp"

namespace mesh {

class QueueRecord {
 public:
  static Writer encode(const s_battleground_queue& queue, const QueueArena& arena) {
    Writer value;
    value.number(state, queue.state).number(accepted, queue.accepted_players);
    if (queue.map != nullptr) value.text(location, mapindex_id2name(queue.map->mapindex));
    for (const s_battleground_map& one : battleground_db.find(queue.id)->maps) {
      if (one.isReserved) value.element(reserved, mapindex_id2name(one.mapindex));
    }
    for (const map_session_data* sd : queue.teama_members) value.message(first_team, arena.encode(*sd, queue));
    for (const map_session_data* sd : queue.teamb_members) value.message(second_team, arena.encode(*sd, queue));
    value.flag(invites, queue.tid_expire != INVALID_TIMER).number(start, timer_deadline(queue.tid_start));
    // rAthena keeps the id of this timer after it has fired.
    const TimerData* timer = get_timer(queue.tid_requeue);
    if (timer != nullptr && timer->data == queue.queue_id && timer->func == timer_function(retry_timer)) {
      value.number(retry, timer_deadline(queue.tid_requeue));
    }
    return value;
  }

  /// Throws `BadRecord` before it changes anything.
  static void restore(int32 battleground, const Reader& value, QueueArena& arena) {
    const auto found =
        std::find_if(bg_queues.begin(), bg_queues.end(), [&](const auto& one) { return one->id == battleground; });
    // An idle queue of a battleground that a deploy has removed is no loss.
    if (found == bg_queues.end() && !value.has(first_team) && !value.has(second_team)) return;
    require(found != bg_queues.end(), "the battleground is not on this shard");
    s_battleground_queue& queue = **found;
    s_battleground_type& type = *battleground_db.find(battleground);
    const auto phase = static_cast<e_queue_state>(value.number(state, 0, QUEUE_STATE_ENDED));
    const auto acceptances = value.number<int32>(accepted, 0, INT32_MAX / 2);
    const std::vector<std::string_view> booked = value.elements(reserved, most_locations);
    const bool is_inviting = value.flag(invites);
    const t_tick now = gettick();
    const t_tick starts_at = std::clamp(to_tick(value.time(start)), now, now + t_tick{type.start_delay} * 1000);
    const t_tick retries_at = std::clamp(to_tick(value.time(retry)), now, now + retry_interval);
    s_battleground_map* chosen = nullptr;
    for (s_battleground_map& one : type.maps) {
      if (value.bytes(location) == mapindex_id2name(one.mapindex)) chosen = &one;
    }
    require(chosen != nullptr || (phase == QUEUE_STATE_SETUP && !value.has(start)),
            "its map is not the battleground's");
    arena.restore(queue, chosen != nullptr ? chosen->mapindex : 0, value.messages(first_team, type.max_players),
                  value.messages(second_team, type.max_players));

    queue.state = phase;
    queue.accepted_players = acceptances;
    queue.map = chosen;
    for (s_battleground_map& one : type.maps) {
      one.isReserved = std::count(booked.begin(), booked.end(), mapindex_id2name(one.mapindex)) > 0;
    }
    const auto run = [&](const char* name, t_tick tick) {
      return add_timer(tick, timer_function(name), 0, queue.queue_id);
    };
    if (is_inviting) queue.tid_expire = run("bg_on_ready_expire", now + QueueArena::answer_time);
    if (value.has(start)) queue.tid_start = run("bg_on_ready_start", starts_at);
    if (value.has(retry)) queue.tid_requeue = run(retry_timer, retries_at);
  }

 private:
  enum Field : std::uint32_t {
    state = 1,
    accepted,
    location,
    reserved,
    first_team,
    second_team,
    invites,
    start,
    retry
  };

  static constexpr const char* retry_timer = "bg_on_ready_loopback";
  static constexpr t_tick retry_interval = 10000;
  static constexpr std::size_t most_locations = 100;
};

}  // namespace mesh
