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
/// before the battle starts. A proxy also keeps the place of a member who has yet to re-enter.
class QueueArena {
 public:
  /// How long rAthena waits for the answer to an invitation.
  static constexpr t_tick answer_time = 20000;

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
    } else if (queue->map != nullptr && queue->state == QUEUE_STATE_SETUP_DELAY && accepted_.insert(character).second) {
      bg_queue_on_accept_invite(guest.proxy.get());
    }
  }

  /// A member on this shard accepts an invitation.
  void note_acceptance(const map_session_data& sd) {
    if (sd.bg_queue_id != 0) accepted_.insert(sd.status.char_id);
  }

  /// A member leaves for another shard or another door.
  void depart(map_session_data& sd, bool comes_back) {
    // The timer of an invitation outlasts its queue, and points to the player.
    if (sd.bg_queue_id == 0) return pc_delete_bg_queue_timer(&sd);
    guests_.erase(sd.status.char_id);
    Guest& guest = guests_.try_emplace(sd.status.char_id, describe_player(sd)).first->second;
    replace(sd, *guest.proxy);
    if (!comes_back) return;
    guest.origin = origin_of(sd, *bg_search_queue(guest.proxy->bg_queue_id));
    guest.awaited_until = gettick() + longest_battle_pause;
  }

  /// The character's earlier login is over.
  void end_login(std::uint32_t character) {
    if (const auto guest = guests_.find(character); guest != guests_.end())
      bg_queue_leave(guest->second.proxy.get(), false);
  }

  /// For a member or its proxy.
  Writer encode(const map_session_data& sd, const s_battleground_queue& queue) const {
    const auto guest = guests_.find(sd.status.char_id);
    const bool is_guest = guest != guests_.end() && guest->second.proxy.get() == &sd;
    Writer value;
    value.message(identity, encode_member(sd))
        .flag(is_in_arena, queue.map != nullptr && queue.map->mapindex == sd.mapindex);
    value.flag(has_accepted, accepted_.count(sd.status.char_id) > 0)
        .flag(is_invited, sd.tid_queue_active != INVALID_TIMER);
    value.flag(is_called, is_guest && guest->second.deadline);
    return value.message(called_from, (is_guest ? guest->second.origin : origin_of(sd, queue)).encode());
  }

  /// Fills an empty queue with the members that `encode` has described, or throws `BadRecord` and leaves it empty.
  void restore(s_battleground_queue& queue, uint16 arena, const std::vector<Reader>& first,
               const std::vector<Reader>& second) {
    try {
      for (const Reader& member : first) restore(member, queue.queue_id, arena, queue.teama_members);
      for (const Reader& member : second) restore(member, queue.queue_id, arena, queue.teamb_members);
    } catch (const BadRecord&) {
      bg_queue_clear(bg_search_queue(queue.queue_id), true);
      throw;
    }
  }

  /// Holds back a battle that is due until its members are here.
  void before_timers(t_tick now) {
    for (auto entry = accepted_.begin(); entry != accepted_.end();) {
      entry = is_starting(*entry) ? std::next(entry) : accepted_.erase(entry);
    }
    for (auto& [character, guest] : guests_) admit(character, guest, now);
    for (const auto& queue : bg_queues) {
      const TimerData* start = guests_.empty() ? nullptr : get_timer(queue->tid_start);
      if (start == nullptr || start->tick > now) continue;
      bool waits = false;
      for (auto& [character, guest] : guests_) {
        if (guest.proxy->bg_queue_id != queue->queue_id) continue;
        if (!guest.awaited_until) call(guest, *queue);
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
      if (!echo.empty() && !entry->second.awaited_until) {
        send(entry->first, Writer().message(queue_field::echo, echo));
      }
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
  enum MemberField : std::uint32_t { identity = 1, is_in_arena, has_accepted, is_invited, is_called, called_from };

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
    /// Set after a restore and during a change of doors, until the player is found.
    std::optional<t_tick> awaited_until;
    /// Set when the player is called.
    std::optional<t_tick> deadline;
    BattlePlace origin;
  };

  /// Once the battle has begun, the seat in the team has the origin.
  BattlePlace origin_of(const map_session_data& sd, const s_battleground_queue& queue) const {
    return queue.state < QUEUE_STATE_ACTIVE ? exits_.origin_of(sd.status.char_id).value_or(BattlePlace())
                                            : BattlePlace();
  }

  void restore(const Reader& value, int32 queue, uint16 arena, std::vector<map_session_data*>& team) {
    const RemotePlayer player = decode_member(value.message(identity));
    require(guests_.size() < most_guests, "500 players are queued");
    const auto [entry, is_new] = guests_.try_emplace(player.character, player);
    require(is_new, "a player is queued twice");
    Guest& guest = entry->second;
    guest.awaited_until = gettick() + longest_battle_pause;
    guest.origin = BattlePlace::decode(value.message(called_from));
    // With each newcomer, rAthena invites all members who are elsewhere.
    if (value.flag(is_in_arena)) guest.proxy->mapindex = arena;
    if (value.flag(is_called)) guest.deadline = guest.awaited_until;
    if (value.flag(is_invited)) pc_set_bg_queue_timer(guest.proxy.get());
    if (value.flag(has_accepted)) accepted_.insert(player.character);
    guest.proxy->bg_queue_id = queue;
    team.push_back(guest.proxy.get());
  }

  /// Whether the character's queue has invited its members, and the battle has not begun.
  bool is_starting(std::uint32_t character) const {
    const auto guest = guests_.find(character);
    const map_session_data* sd = guest != guests_.end() ? guest->second.proxy.get() : map_charid2sd(character);
    const auto queue = sd != nullptr ? bg_search_queue(sd->bg_queue_id) : nullptr;
    return queue != nullptr && queue->state == QUEUE_STATE_SETUP_DELAY;
  }

  /// The invitation or its answer may have been lost, and a loading screen closes its window.
  void invite_again(map_session_data& sd, const s_battleground_queue& queue) const {
    const bool is_open = queue.tid_expire != INVALID_TIMER && accepted_.count(sd.status.char_id) == 0;
    if (is_open) settick_timer(queue.tid_expire, gettick() + answer_time);
    if (is_open || sd.tid_queue_active != INVALID_TIMER) {
      clif_bg_queue_lobby_notify(battleground_db.find(queue.id)->name.c_str(), &sd);
    }
  }

  /// For an awaited guest who is not on a map of this shard.
  void await(std::uint32_t character, Guest& guest, const s_battleground_queue& queue, t_tick now) {
    const RemotePlayer* remote = context.directory.find_character(character);
    if (remote != nullptr && context.relay.is_ready() && remote_map_index(remote->map) != 0) {
      guest.awaited_until.reset();
      return invite_again(*guest.proxy, queue);
    }
    if (now >= *guest.awaited_until) return dismiss(*guest.proxy);
    for (const int32 id : {queue.tid_expire, guest.proxy->tid_queue_active}) {
      if (id != INVALID_TIMER && get_timer(id)->tick <= now) settick_timer(id, now + poll_interval);
    }
  }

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
    report_limit("500 players of other shards are queued for battlegrounds, so an application was refused");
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
    // A later message might find the player gone.
    news.message(queue_field::echo, Echo::encode(guest.proxy.take_packets()));
    news.text(queue_field::map, mapindex_id2name(queue.map->mapindex));
    send(character, news.number(queue_field::x, team.warp_x).number(queue_field::y, team.warp_y));
  }

  /// Gives the proxy's place to its player, or frees the place of a player who does not come.
  void admit(std::uint32_t character, Guest& guest, t_tick now) {
    const auto queue = bg_search_queue(guest.proxy->bg_queue_id);
    if (queue == nullptr) return;
    map_session_data* sd = map_charid2sd(character);
    if (sd != nullptr && block(*sd).prev != nullptr) {
      replace(*guest.proxy, *sd);
      if (!guest.origin.map.empty()) exits_.note_origin(character, guest.origin);
      if (guest.awaited_until) invite_again(*sd, *queue);
      if (guest.deadline && queue->state == QUEUE_STATE_ACTIVE) bg_queue_on_accept_invite(sd);
    } else if (guest.awaited_until) {
      await(character, guest, *queue, now);
    } else if ((guest.deadline && now >= *guest.deadline) ||
               (sd == nullptr && !context.directory.find_character(character))) {
      dismiss(*guest.proxy);
    }
  }

  TeamExits& exits_;
  /// By character.
  std::map<std::uint32_t, Guest> guests_;
  /// The characters who have accepted an invitation to a battle that has not begun.
  std::set<std::uint32_t> accepted_;
  bool has_had_members_ = false;
};

}  // namespace mesh
