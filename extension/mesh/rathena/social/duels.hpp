// Duels whose members and invitees are on several shards.
#pragma once

#include <list>
#include <map/duel.hpp>

#include "../scripts/other_shards.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

/// Every shard keeps a copy of each duel in rAthena's table, with the whole world's counts, so rAthena's own commands
/// apply. A shard tells the others whom its players invite, and which duel they are in.
class Duels : public Module {
 public:
  void install() override {
    context.relay.on(Topic::duel_seat, [this](const RelayMessage& message) { receive(message); });
    for (const char* name : {"duel", "invite"}) {
      wrap_at_command(name, [this](AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
        const auto run = [&] { return original(fd, sd, command, text); };
        return context.other_shards.exist() ? run_with_far_players(*sd, text, run) : run();
      });
    }
  }

  /// An invitation outlasts a warp.
  void after_frame(const Frame& frame) override {
    Player sd = frame.command() == command::variables ? map_id2sd(frame.u32(4)) : nullptr;
    const Seat seat = sd != nullptr ? seat_of(sd->status.char_id) : Seat{};
    if (seat.duel != 0 && !seat.is_member && !sd->state.pc_loaded) sd->duel_invite = seat.duel;
  }

  void scan(const Budget&) override {
    if (context.other_shards.exist() && (duel_counttotal() > 0 || !seats_.empty() || !keys_.empty())) settle();
  }

 private:
  using Player = map_session_data*;

  struct Seat {
    /// This process's number, or 0.
    std::size_t duel = 0;
    /// Otherwise invited.
    bool is_member = false;
  };

  /// A message says that its actor is a member of the duel with this key, or has no seat.
  enum Field : std::uint32_t { key_field = 1, limit_field, invitee_field };

  /// Each needs a file descriptor.
  static constexpr std::size_t most_listed = 50;

  Seat seat_of(uint32 character) const {
    const auto found = seats_.find(character);
    return found != seats_.end() ? found->second : Seat{};
  }

  Player seated(const ProxyPlayer& proxy) const {
    const Seat seat = seat_of(proxy->status.char_id);
    proxy->duel_group = seat.is_member ? seat.duel : 0;
    proxy->duel_invite = seat.is_member ? 0 : seat.duel;
    return proxy.get();
  }

  /// rAthena finds the named player and the other members.
  template <typename Command>
  int32 run_with_far_players(map_session_data& sd, const char* name, Command command) {
    std::list<ProxyPlayer> proxies;
    const auto list = [&](const RemotePlayer* player) {
      if (player == nullptr || proxies.size() == most_listed) return;
      proxies.emplace_back(*player).list();
      seated(proxies.back());
    };
    list(find_remote_player(name, true));
    const map_session_data* invitee = map_nick2sd(name, true);
    for (const auto& [character, seat] : seats_) {
      if (name[0] == '\0' && seat.is_member && seat.duel == sd.duel_group)
        list(context.directory.find_character(character));
    }
    const bool was_free = invitee != nullptr && invitee->duel_invite == 0;
    const int32 result = command();
    if (was_free && invitee->duel_invite != 0) announce(sd, invitee->status.char_id);
    return result;
  }

  void announce(const map_session_data& sd, uint32 invitee = 0) {
    const uint32 character = sd.status.char_id;
    Writer body;
    seats_[character] = {sd.duel_group, true};
    if (duel_exist(sd.duel_group)) {
      const std::uint64_t new_key = std::uint64_t{character} << 32 | static_cast<uint32>(unix_now());
      body.number(key_field, keys_.emplace(sd.duel_group, new_key).first->second).number(invitee_field, invitee);
      body.number(limit_field, duel_get_duelid(sd.duel_group).max_players_limit);
      if (invitee != 0) seats_[invitee] = {sd.duel_group, false};
    }
    context.relay.send(Topic::duel_seat, Destination::all(), body.bytes(), character);
  }

  void receive(const RelayMessage& message) {
    const Reader body(message.body);
    const std::uint64_t key = body.number(key_field);
    const auto limit = body.number<uint16>(limit_field);
    const auto invitee = body.number<uint32>(invitee_field);
    if (context.directory.find_character(message.actor) == nullptr) return;
    settle();
    const ProxyPlayer proxy(actor_of(message));
    Player actor = seated(proxy);
    const auto known = std::find_if(keys_.begin(), keys_.end(), [&](const auto& entry) { return entry.second == key; });
    if (known == keys_.end()) {
      actor->duel_group = 0;
      if (key != 0) keys_[duel_create(actor, limit)] = key;
    } else if (actor->duel_invite == known->first) {
      duel_accept(known->first, actor);
    } else if (actor->duel_group != known->first) {
      // No host can put its player into a duel without an invitation.
      actor->duel_group = 0;
    }
    seats_[message.actor] = {actor->duel_group, true};
    if (actor->duel_group != 0 && seat_of(invitee).duel == 0) invite(*actor, invitee);
    settle();
  }

  void invite(map_session_data& inviter, uint32 character) {
    with_listed(context.directory.find_character(character), [&] {
      Player invitee = map_charid2sd(character);
      if (invitee != nullptr && duel_invite(inviter.duel_group, &inviter, invitee))
        seats_[character] = {inviter.duel_group, false};
    });
  }

  /// Announces what rAthena has changed, and gives it the counts.
  void settle() {
    each_local_player([this](const map_session_data& sd) {
      const Seat seat = seat_of(sd.status.char_id);
      const bool is_same =
          seat.is_member ? sd.duel_group == seat.duel : sd.duel_group == 0 && (seat.duel == 0 || sd.duel_invite != 0);
      // After a change of doors, the player gets the seat back once the map has loaded.
      if (!is_same && sd.state.pc_loaded && !sd.state.connect_new) announce(sd);
    });
    std::map<std::size_t, std::pair<int32, int32>> counts;
    for (auto entry = seats_.begin(); entry != seats_.end();) {
      const auto [character, seat] = *entry;
      const bool is_online =
          map_charid2sd(character) != nullptr || context.directory.find_character(character) != nullptr;
      const bool is_valid = is_online && duel_exist(seat.duel);
      if (is_valid) ++(seat.is_member ? counts[seat.duel].first : counts[seat.duel].second);
      entry = is_valid ? std::next(entry) : seats_.erase(entry);
    }
    for (auto entry = keys_.begin(); entry != keys_.end();) {
      if (duel_exist(entry->first)) {
        duel& copy = duel_get_duelid(entry->first);
        std::tie(copy.members_count, copy.invites_count) = counts[entry->first];
        if (copy.members_count == 0) dissolve(entry->first);
      }
      entry = duel_exist(entry->first) ? std::next(entry) : keys_.erase(entry);
    }
  }

  /// rAthena ends a duel only when its last member leaves, and notes the time in a variable of that player.
  static void dissolve(std::size_t id) {
    const ProxyPlayer last(RemotePlayer{});
    last->vars_ok = true;
    last->regs.vars = i64db_alloc(DB_OPT_BASE);
    duel_get_duelid(id).members_count = 1;
    duel_leave(id, last.get());
    last->regs.vars->destroy(last->regs.vars, script_reg_destroy);
  }

  /// By character, for all shards.
  std::map<uint32, Seat> seats_;
  /// What all shards call a duel, by this process's number.
  std::map<std::size_t, std::uint64_t> keys_;
};

}  // namespace mesh
