// Describes this shard's players to the others, and keeps the directory of theirs.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../runs/suspended_runs.hpp"
#include "friend_notices.hpp"
#include "party_bookings.hpp"
#include "party_news.hpp"

namespace mesh {

inline const block_list* banner_of(const map_session_data& sd) {
  return sd.state.gmaster_flag && sd.guild != nullptr ? map_id2bl(sd.guild->chargeshout_flag_id) : nullptr;
}

inline RemotePlayer describe_player(map_session_data& sd) {
  RemotePlayer player;
  player.character = sd.status.char_id;
  player.account = sd.status.account_id;
  player.name = sd.status.name;
  player.group = sd.group_id;
  player.server = context.relay.self();
  if (const char* name = sd.mapindex != 0 ? mapindex_id2name(sd.mapindex) : nullptr) player.map = name;
  player.x = std::max<int16>(block(sd).x, 0);
  player.y = std::max<int16>(block(sd).y, 0);
  player.job = sd.status.class_;
  player.base_level = sd.status.base_level;
  player.job_level = sd.status.job_level;
  player.party = sd.status.party_id;
  player.guild = sd.status.guild_id;
  player.clan = sd.status.clan_id;
  player.battleground = sd.bg_id;
  player.partner = sd.status.partner_id;
  if (const party_data* party = party_search(sd.status.party_id)) player.party_name = party->party.name;
  if (sd.guild != nullptr) player.guild_name = sd.guild->guild.name;
  player.is_male = sd.status.sex == SEX_MALE;
  player.is_hidden = pc_isinvisible(&sd);
  player.is_dead = pc_isdead(&sd);
  player.is_autotrading = sd.state.autotrade != 0;
  player.refuses_calls = sd.status.disable_call;
  player.is_on_gvg_map = map_flag_gvg2(block(sd).m);
  if (const block_list* flag = banner_of(sd)) player.banner = {map_getmapdata(flag->m)->name, flag->x, flag->y};
  return player;
}

class Presence : public Module {
 public:
  explicit Presence(PartyBookings& bookings) : bookings_(bookings) {}

  void install() override {
    context.relay.has_character = [](std::uint32_t character) {
      const map_session_data* sd = map_charid2sd(character);
      // Until then, the char-server's answers would overwrite a change.
      return sd != nullptr && (sd->state.pc_loaded || is_clientless(*sd));
    };
    // On one server, the player's script would have ended before the command.
    context.relay.is_untimely = [this](const RelayMessage& request) {
      const bool is_command = request.topic == Topic::gm_command || request.topic == Topic::script_command;
      if (!is_command || !is_held(request.target_id())) return false;
      return asked_for_.insert(request.target_id()), true;
    };
    context.relay.on(Topic::presence, [this](const RelayMessage& message) { receive(message); });
    context.relay.on(Topic::hello, [this](const RelayMessage&) {
      context.directory.each([&](const RemotePlayer& player) { unconfirmed_.insert(player.character); });
      confirmation_deadline_ = gettick() + longest_confirmation;
    });
    context.relay.on(Topic::ready, [this](const RelayMessage&) { sent_.clear(); });
  }

  /// The last frame with variables makes a player active. The one with status changes completes the entry, which other
  /// shards' requests wait for.
  void after_frame(const Frame& frame) override {
    if (map_session_data* loaded = frame.command() == command::statuses ? map_id2sd(frame.u32(4)) : nullptr)
      update(*loaded);
    map_session_data* sd = frame.command() == command::variables ? map_id2sd(frame.u32(4)) : nullptr;
    if (sd == nullptr) return;
    if (const RemotePlayer* known = context.directory.find_character(sd->status.char_id)) {
      tell_party(*known, describe_player(*sd));
    }
    context.directory.erase(sd->status.char_id);
    sent_.erase(sd->status.char_id);
    update(*sd);
  }

  /// The bridge does not send a shard its own messages, so it notes a departing player itself.
  void sent_frame(Frame& frame) override {
    map_session_data* sd = crossing_player(frame);
    if (sd == nullptr) return;
    RemotePlayer player = describe_player(*sd);
    player.server = 0;
    context.directory.put(std::move(player));
  }

  void scan(const Budget&) override {
    if (sent_.size() > static_cast<std::size_t>(map_usercount())) {
      erase_where(sent_, [](const auto& entry) { return map_charid2sd(entry.first) == nullptr; });
    }
    erase_where(asked_for_,
                [this](std::uint32_t character) { return !is_held(character) && (sent_.erase(character), true); });
    each_local_player([this, tick = gettick()](map_session_data& sd) { update(sd, tick); });
    if (unconfirmed_.empty() || gettick() < confirmation_deadline_) return;
    for (const std::uint32_t character : std::exchange(unconfirmed_, {})) remove(character);
  }

 private:
  /// A new bridge waits 30 s for the doors to report their players.
  static constexpr t_tick longest_confirmation = 35000;
  static constexpr t_tick standing_interval = 1000;
  static constexpr t_tick walking_interval = 5000;
  /// A hunter walks in short stretches. A shorter pause is part of the walk.
  static constexpr t_tick longest_pause = 1500;
  /// A move of more cells is sent at once.
  static constexpr unsigned far = 30;

  struct Sent {
    std::uint64_t state = 0;
    std::pair<int16, int16> place;
    t_tick time = 0;
    t_tick walks_until = 0;
  };

  static bool is_held(std::uint32_t character) {
    const map_session_data* sd = map_charid2sd(character);
    return sd != nullptr && context.suspended_runs.holds(block(*sd).id);
  }

  std::uint64_t state_of(map_session_data& sd) const {
    const mmo_charstatus& status = sd.status;
    Fingerprint print;
    print.add(sd.state.pc_loaded != 0);
    print.add(sd.mapindex).add(status.class_).add(status.base_level).add(status.job_level).add(status.sex);
    print.add(status.party_id).add(status.guild_id).add(status.clan_id).add(status.partner_id).add(sd.bg_id);
    print.add(status.party_id != 0 && party_search(status.party_id) != nullptr).add(sd.guild != nullptr);
    const std::string booking = bookings_.of(status.char_id);
    print.add(status.disable_call).add(map_flag_gvg2(block(sd).m)).add_bytes(booking.data(), booking.size());
    if (const block_list* flag = banner_of(sd)) print.add(flag->m).add(flag->x).add(flag->y);
    return print.add(pc_isinvisible(&sd) != 0).add(pc_isdead(&sd)).add(sd.state.autotrade != 0).value();
  }

  void update(map_session_data& sd, t_tick tick = gettick()) {
    if (!context.relay.is_ready()) return;
    Sent& sent = sent_[sd.status.char_id];
    if (sd.ud.walktimer != INVALID_TIMER) sent.walks_until = tick + longest_pause;
    const Sent now{state_of(sd), {block(sd).x, block(sd).y}, tick, sent.walks_until};
    const t_tick interval = now.time < sent.walks_until ? walking_interval : standing_interval;
    const bool is_far = distance(now.place.first - sent.place.first, now.place.second - sent.place.second) > far;
    const bool has_moved = now.place != sent.place && (is_far || now.time - sent.time >= interval);
    if (now.state == sent.state && !has_moved) return;
    RemotePlayer player = describe_player(sd);
    player.booking = bookings_.of(player.character);
    if (context.relay.send(Topic::presence, Destination::player(), player.encoded(), sd.status.char_id)) {
      sent = now;
    }
  }

  void receive(const RelayMessage& message) {
    require(message.route == Route::player && message.actor != 0, "it describes no player");
    unconfirmed_.erase(message.actor);
    if (message.body.empty()) return remove(message.actor);
    if (map_charid2sd(message.actor) != nullptr) return;
    RemotePlayer player = actor_of(message);
    player.decode(Reader(message.body));
    bookings_.follow(player);
    const RemotePlayer* known = context.directory.find_character(player.character);
    const bool is_new = known == nullptr;
    if (!is_new) tell_party(*known, player);
    require(context.directory.put(player), "the directory has 65,535 players");
    if (is_new) tell_friends(player, true);
  }

  void remove(std::uint32_t character) {
    RemotePlayer gone;
    gone.character = character;
    if (map_charid2sd(character) == nullptr) bookings_.follow(gone);
    const RemotePlayer* known = context.directory.find_character(character);
    if (known == nullptr) return;
    const RemotePlayer player = *known;
    context.directory.erase(character);
    tell_friends(player, false);
    mark_offline(player);
  }

  static void tell_friends(const RemotePlayer& player, bool is_online) {
    each_local_player(
        [&](map_session_data& sd) { show_friend_state(sd, player.account, player.character, is_online); });
  }

  /// The char-server tells nobody if a player leaves the game between two shards.
  static void mark_offline(const RemotePlayer& player) {
    if (party_data* party = party_search(player.party)) {
      for (const party_member member : party->party.member) {
        if (member.char_id != player.character || !member.online) continue;
        party_recv_movemap(player.party, member.account_id, member.char_id, 0, member.lv, member.map);
      }
    }
    if (const auto guild = guild_search(player.guild)) {
      for (const guild_member& member : guild->guild.member) {
        if (member.char_id != player.character || !member.online) continue;
        guild_recv_memberinfoshort(player.guild, member.account_id, member.char_id, 0, member.lv, member.class_);
      }
    }
  }

  PartyBookings& bookings_;
  /// By character.
  std::unordered_map<std::uint32_t, Sent> sent_;
  /// The characters for whose script a command waits.
  std::set<std::uint32_t> asked_for_;
  /// Known from before the last `hello`.
  std::unordered_set<std::uint32_t> unconfirmed_;
  t_tick confirmation_deadline_ = 0;
};

}  // namespace mesh
