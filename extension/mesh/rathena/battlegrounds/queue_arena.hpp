// The battleground queues of this shard's arenas, with members who are on other shards.
#pragma once

#include "../social/presence.hpp"
#include "team_exits.hpp"

void clif_parse_bg_queue_cancel_request(int32 fd, map_session_data* sd);

namespace mesh {

/// The fields of the messages about queues.
namespace queue_field {
enum Request : std::uint32_t { action = 1, battleground, member };
enum News : std::uint32_t { echo = 1, map, x, y };
}  // namespace queue_field

enum class QueueAction : std::uint8_t { apply, cancel, accept, decline, count };

/// rAthena's own queue holds a proxy for each remote member. A proxy cannot join a team, so its player is called here
/// before the battle starts.
class QueueArena {
 public:
  explicit QueueArena(TeamExits& exits) : exits_(exits) {}

  /// A map of the shard that has the battleground's queue.
  static std::string home_of(const s_battleground_type& type) {
    return type.maps.empty() ? "" : mapindex_id2name(type.maps.front().mapindex);
  }

  /// `members` begins with the applicant.
  void apply(const std::shared_ptr<s_battleground_type>& type, const std::vector<std::uint32_t>& members) {
    std::vector<map_session_data*> players;
    for (const std::uint32_t character : members) {
      if (map_session_data* sd = represent(character)) players.push_back(sd);
    }
    if (!players.empty()) bg_queue_join_multi(type->name.c_str(), players.front(), players);
  }

  void act(QueueAction action, std::uint32_t character, const std::string& name) {
    const auto found = guests_.find(character);
    const auto queue = found != guests_.end() ? bg_search_queue(found->second.proxy->bg_queue_id) : nullptr;
    if (queue == nullptr) return;
    Guest& guest = found->second;
    if (action == QueueAction::cancel) {
      guest.proxy.receive(&clif_parse_bg_queue_cancel_request,
                          std::string(2, '\0') + name + std::string(NAME_LENGTH, '\0'));
    } else if (action == QueueAction::count) {
      clif_bg_queue_apply_notify(name.c_str(), guest.proxy.get());
    } else if (action == QueueAction::decline) {
      dismiss(*guest.proxy);
    } else if (queue->map != nullptr && queue->state == QUEUE_STATE_ACTIVE) {
      call(guest, *queue);
    } else if (queue->map != nullptr && queue->state == QUEUE_STATE_SETUP_DELAY &&
               !std::exchange(guest.has_accepted, true)) {
      bg_queue_on_accept_invite(guest.proxy.get());
    }
  }

  /// A member leaves for another shard.
  void depart(map_session_data& sd) {
    if (sd.bg_queue_id == 0) return;
    guests_.erase(sd.status.char_id);
    replace(sd, *guests_.try_emplace(sd.status.char_id, describe_player(sd)).first->second.proxy);
  }

  /// Holds back a battle that is due until its members are here.
  void before_timers(t_tick now) {
    for (auto& [character, guest] : guests_) admit(character, guest, now);
    for (const auto& queue : bg_queues) {
      const TimerData* start = guests_.empty() ? nullptr : get_timer(queue->tid_start);
      if (start == nullptr || start->tick > now) continue;
      bool waits = false;
      for (auto& [character, guest] : guests_) {
        if (guest.proxy->bg_queue_id != queue->queue_id) continue;
        call(guest, *queue);
        waits = true;
      }
      if (waits) settick_timer(queue->tid_start, now + poll_interval);
    }
  }

  /// Sends what rAthena has written to the proxies.
  void end_round() {
    // A guest's shard must know of the membership before the guest can answer an invitation.
    if (!guests_.empty()) publish_members();
    for (auto entry = guests_.begin(); entry != guests_.end();) {
      const Writer echo = Echo::encode(entry->second.proxy.take_packets());
      if (!echo.empty()) send(entry->first, Writer().message(queue_field::echo, echo));
      entry = entry->second.proxy->bg_queue_id == 0 ? guests_.erase(entry) : std::next(entry);
    }
  }

  void publish_members() {
    Writer members;
    for (const auto& queue : bg_queues) {
      for (const auto* team : {&queue->teama_members, &queue->teamb_members}) {
        for (const map_session_data* sd : *team) members.message(1, Writer().number(1, sd->status.char_id));
      }
    }
    // An empty body would mean that this map-server has gone.
    has_had_members_ |= !members.empty();
    if (has_had_members_) context.relay.publish(Topic::queue_members, "queues", members.flag(2, true).bytes());
  }

 private:
  static constexpr t_tick poll_interval = 20;
  static constexpr t_tick longest_journey = 15000;
  /// Each proxy takes a file descriptor.
  static constexpr std::size_t most_guests = 500;

  struct Guest {
    explicit Guest(const RemotePlayer& player) : proxy(player) {}
    Guest(const Guest&) = delete;
    Guest& operator=(const Guest&) = delete;
    ~Guest() { pc_delete_bg_queue_timer(proxy.get()); }

    ProxyPlayer proxy;
    bool has_accepted = false;
    /// Set when the player is called.
    std::optional<t_tick> deadline;
    TeamExits::Place origin;
  };

  static void send(std::uint32_t character, const Writer& news) {
    context.relay.send(Topic::queue_news, Destination::character(character), news.bytes());
  }

  static void dismiss(map_session_data& sd) {
    bg_queue_leave(&sd, false);
    clif_bg_queue_entry_init(&sd);
  }

  static void replace(map_session_data& old, map_session_data& next) {
    if (const auto queue = bg_search_queue(old.bg_queue_id)) {
      for (auto* team : {&queue->teama_members, &queue->teamb_members}) {
        std::replace(team->begin(), team->end(), &old, &next);
      }
    }
    next.bg_queue_id = std::exchange(old.bg_queue_id, 0);
    if (old.tid_queue_active != INVALID_TIMER) pc_set_bg_queue_timer(&next);
    pc_delete_bg_queue_timer(&old);
  }

  map_session_data* represent(std::uint32_t character) {
    if (const auto known = guests_.find(character); known != guests_.end()) return known->second.proxy.get();
    if (map_session_data* sd = map_charid2sd(character)) return sd;
    const RemotePlayer* remote = context.directory.find_character(character);
    if (remote == nullptr) return nullptr;
    if (guests_.size() < most_guests) return guests_.try_emplace(character, *remote).first->second.proxy.get();
    report("Refused a battleground application: 500 players of other shards are queued");
    return nullptr;
  }

  static void call(Guest& guest, const s_battleground_queue& queue) {
    const std::uint32_t character = guest.proxy->status.char_id;
    if (guest.deadline || queue.map == nullptr) return;
    guest.deadline = gettick() + longest_journey;
    pc_delete_bg_queue_timer(guest.proxy.get());
    if (const RemotePlayer* remote = context.directory.find_character(character)) {
      guest.origin = {remote->map, remote->x, remote->y};
    }
    const auto& first = queue.teama_members;
    const s_battleground_team& team =
        std::count(first.begin(), first.end(), guest.proxy.get()) ? queue.map->team1 : queue.map->team2;
    Writer news;
    news.text(queue_field::map, mapindex_id2name(queue.map->mapindex));
    send(character, news.number(queue_field::x, team.warp_x).number(queue_field::y, team.warp_y));
  }

  /// Gives the proxy's place to its player, or frees the place of a player who does not come.
  void admit(std::uint32_t character, Guest& guest, t_tick now) {
    const auto queue = bg_search_queue(guest.proxy->bg_queue_id);
    if (queue == nullptr) return;
    if (queue->state == QUEUE_STATE_SETUP) guest.has_accepted = false;
    map_session_data* sd = map_charid2sd(character);
    if (sd != nullptr && block(*sd).prev != nullptr) {
      replace(*guest.proxy, *sd);
      if (!guest.origin.map.empty()) exits_.note_origin(character, guest.origin);
      if (guest.deadline && queue->state == QUEUE_STATE_ACTIVE) bg_queue_on_accept_invite(sd);
    } else if ((guest.deadline && now >= *guest.deadline) ||
               (sd == nullptr && !context.directory.find_character(character))) {
      dismiss(*guest.proxy);
    }
  }

  TeamExits& exits_;
  /// By character.
  std::map<std::uint32_t, Guest> guests_;
  bool has_had_members_ = false;
};

}  // namespace mesh
