// Continues a player's login across a crossing, a change of doors, a planned move and a failover.
#pragma once

#include "../../pure/relay/call_receipts.hpp"
#include "../access/debug_messages.hpp"
#include "../access/event_gate.hpp"
#include "../script_state/script_parts.hpp"
#include "../social/friend_states.hpp"
#include "../travel/carried_scripts.hpp"
#include "../travel/departures.hpp"
#include "../travel/door_changes.hpp"
#include "../travel/free_cell.hpp"
#include "../travel/warp_output.hpp"
#include "late_logouts.hpp"
#include "login_effects.hpp"
#include "players.hpp"
#include "quiet_entries.hpp"
#include "same_map_entries.hpp"
#include "session_arrivals.hpp"
#include "session_listeners.hpp"

namespace mesh {

/// An entry continues a login only if its session has arrived, in a `carry` message or a record. Otherwise the `@`
/// variables are gone, and the login events run to set them up again.
class Sessions : public Module {
 public:
  Sessions(Players& players, const ScriptParts& scripts, WarpOutput& output, SessionFights fights)
      : players_(players), scripts_(scripts), output_(output), fights_(fights) {}

  void install() override {
    login_gate_.install();
    logout_gate_.install();
    same_map_.install();
    arrivals_.install();
    late_logouts_.install();
    fork_timers_.install();
    // An earlier crossing of the same round may have removed its player's NPC, and with it the gates.
    Departures::before_crossing.emplace_back([this] { arm(); });
  }

  void baseline() override {
    logouts_.baseline([this] { arm(); });
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::players) return;
    arrivals_.restore(restoration, scripts_.may_be_from_volunteer());
    arm();
  }

  void after_reload() override { arm(); }

  void before_timers(std::int64_t) override {
    arm();
    logouts_.follow_timers();
    late_logouts_.advance(logouts_);
    same_map_.finish();
    finish_first_maps();
    for (const std::uint32_t character : std::exchange(returned_, {})) {
      if (const map_session_data* sd = map_charid2sd(character)) LoginEffects::take_back_pet_greeting(*sd);
    }
  }

  /// No timers follow once the map-server is stopping.
  bool before_commit() override {
    same_map_.finish();
    return false;
  }

  bool wants_more_play() override { return logouts_.hasten(); }

  void after_timers() override { quiet_.end_round(); }

  void before_frame(Frame& frame) override {
    login_effects_.before_frame(frame);
    if (frame.command() == command::entry_accepted) {
      // The node gives an entry a last map that does not exist.
      entry_silence_.emplace();
      begin_entry(frame);
    } else if (frame.command() == command::change_map_server_answer) {
      end_crossing(frame);
    } else if (frame.command() == command::variables) {
      begin_variables(frame.u32(4));
    } else if (frame.command() == command::statuses) {
      map_session_data* sd = is_arriving(frame.u32(4)) ? map_id2sd(frame.u32(4)) : nullptr;
      if (sd != nullptr && !sd->state.pc_loaded) present_.at(frame.u32(4)).arrival->state.apply_loaded(*sd);
    } else if (frame.command() == command::party) {
      for (const auto& [account, session] : present_) {
        const map_session_data* sd = session.arrival ? map_id2sd(account) : nullptr;
        if (sd != nullptr) quiet_.withhold_party_notice(*sd);
      }
    } else if (frame.command() == command::guild && frame.size() == 4 + sizeof(mmo_guild)) {
      const auto& guild = *reinterpret_cast<const mmo_guild*>(frame.data() + 4);
      if (guild_search(guild.guild_id) != nullptr) return;
      for (const guild_member& member : guild.member) {
        if (const map_session_data* sd = map_charid2sd(member.char_id)) begin_guild(*sd, guild);
      }
    }
  }

  void after_frame(const Frame& frame) override {
    entry_silence_.reset();
    quiet_.end_frame();
    login_effects_.after_frame(frame);
    if (frame.command() == command::entry_accepted) finish_entry(frame.u32(4));
    if (const std::uint32_t account = std::exchange(activating_, 0)) give_own_fields(account);
    if (const std::uint32_t account = std::exchange(early_login_, 0)) block_guild_skills(account);
  }

  void sent_frame(Frame& frame) override {
    quiet_.filter(frame);
    if (frame.command() != command::change_map_server) return;
    map_session_data* sd = map_id2sd(frame.u32(2));
    const auto entry = present_.find(frame.u32(2));
    if (sd == nullptr || entry == present_.end()) return;
    quiet_.depart(*sd);
    carry(*sd, entry->second);
  }

  void scan(const Budget&) override {
    turn_ = (turn_ + 1) % turns;
    for (auto& [account, session] : present_) session.is_due |= account % turns == turn_;
    if (turn_ == 0) arrivals_.expire();
  }

  /// A timer that has fired leaves the record in the batch that has its effects, so it never fires twice.
  void checkpoint() override {
    finish_first_maps();
    fork_timers_.look();
    for (auto entry = present_.begin(); entry != present_.end();) {
      map_session_data* sd = map_id2sd(entry->first);
      const auth_node* node = sd == nullptr ? chrif_search(entry->first) : nullptr;
      if (sd != nullptr && !sd->state.autotrade) {
        record(*sd, entry->second);
      } else if (node == nullptr || node->state == ST_LOGOUT) {
        entry = forget(entry);
        continue;
      }
      ++entry;
    }
    changed_tables_.clear();
  }

  void seal() override {
    same_map_.finish();
    for (auto& entry : present_) entry.second.is_due = true;
    checkpoint();
  }

  /// A player's variable is assigned or removed.
  static void observe(DBMap* table, DBKey, DBData, DBData*) { changed_tables_.insert(table); }
  static void observe(DBMap* table, DBKey, DBData*) { changed_tables_.insert(table); }

 private:
  static constexpr std::size_t character_offset = 25 + entry_frame_shift;
  /// Of a field in a `carry` message, and of the one that the bridge adds.
  static constexpr std::size_t framing = 24;
  /// Switches and channels are recorded once a second.
  static constexpr std::uint32_t turns = 10;

  /// A crossing player as it was before rAthena took it off the map.
  struct Departure {
    std::string session;
    /// Only for a change of doors, which must not end the status changes that a warp ends.
    std::optional<Writer> player;
  };

  struct Session {
    Key key;
    int32 stated_group = 0;
    /// The guild with which a continued login has arrived.
    std::optional<int32> carried_guild;
    std::optional<Departure> departure;
    /// What the player carries, until the bridge has answered the crossing.
    std::optional<std::string> crossing;
    /// Until the player is on the map.
    std::optional<Arrival> arrival;
    bool is_on_map = false;
    bool is_due = false;
    std::uint64_t signs = 0;
  };

  using Present = std::unordered_map<std::uint32_t, Session>;

  void arm() {
    login_gate_.arm();
    logout_gate_.arm();
    same_map_.arm();
  }

  bool is_arriving(std::uint32_t account) const {
    const auto entry = present_.find(account);
    return entry != present_.end() && entry->second.arrival.has_value();
  }

  void depart(map_session_data& sd, Session& session, bool stays) {
    same_map_.cancel(sd);
    finish_first_maps();
    const Writer timers = fork_timers_.depart(sd);
    SessionState::schedule_queued_events(sd);
    Departure& departure = session.departure.emplace();
    // The player is in the logout gate's script, which lifts no block. The next map-server records these bytes.
    departure.session =
        session.arrival
            ? session.arrival->state.bytes()
            : SessionState::encode(sd, session.stated_group, stays, false, fights_.depart(sd, stays), timers).bytes();
    if (stays) departure.player = PlayerState::encode(sd);
    if (!stays) CompanionState::leave_map(sd);
    SessionState::stop_timers(sd);
    if (stays) Stay::leave_for_now(sd);
  }

  void carry(map_session_data& sd, Session& session) {
    // Before the first map has loaded, the login events are still to come.
    if (!session.is_on_map && !session.arrival) return;
    if (!session.departure) depart(sd, session, false);
    Departure departure = *std::exchange(session.departure, std::nullopt);
    if (!departure.player && !session.arrival) departure.session += SessionState::encode_after_warp(sd);
    // If this map-server ends before the bridge has granted the crossing, the player re-enters here.
    if (!session.arrival) {
      SessionArrivals::put(session.key, session.crossing.emplace(departure.session), SessionSource::record);
    }
    Writer value;
    value.element(carry_field::session, departure.session);
    const bool is_own = !session.arrival || is_believed(session.arrival->state.source());
    value.number(carry_field::author, is_own ? carry_author::sender : carry_author::volunteer);
    if (!is_own) value.number(carry_field::host, volunteer_of(*session.arrival));
    if (sd.state.pc_loaded) {
      value.message(carry_field::player, departure.player ? *departure.player : PlayerState::encode(sd));
    }
    value.flag(carry_field::checks_cell, Departures::wants_free_cell());
    value.text(carry_field::online_friends, online_friends_of(sd));
    value.text(carry_field::receipts, context.receipts.of_character(sd.status.char_id).bytes());
    // Only class 0 continues a run, and only that of class 0.
    if (context.relay.trust_class() == 0 && !departure.player &&
        RemoteMaps::is_operators(mapindex_id2name(sd.mapindex))) {
      value.text(carry_field::runs,
                 context.take_runs(sd, RelayMessage::longest_body - 2 * framing - value.size()).bytes());
    }
    value.message(carry_field::scripts, CarriedScripts::take(sd, RelayMessage::longest_body - framing - value.size()));
    const std::size_t room = RelayMessage::longest_body - std::min(value.size() + framing, RelayMessage::longest_body);
    value.text(carry_field::output, output_.take(sd, carried_output(session), room).bytes());
    context.relay.send(Topic::session, Destination::carry(), value.bytes(), sd.status.char_id);
  }

  /// The node also passes on an answer that comes after rAthena has given up. A refusal has no login id.
  void end_crossing(const Frame& answer) {
    const std::uint32_t account = answer.u32(2), login_id1 = answer.u32(6);
    if (const auto entry = present_.find(account); entry != present_.end()) entry->second.crossing.reset();
    if (login_id1 != 0) arrivals_.release(SessionArrivals::key_of(account, answer.u32(14), login_id1));
  }

  /// For a session that is not believed.
  static std::uint64_t volunteer_of(const Arrival& arrival) {
    if (is_record(arrival.state.source())) return context.relay.last_volunteer();
    return Reader(arrival.message).number(carry_field::host);
  }

  static Packets carried_output(const Session& session) {
    if (!session.arrival) return {};
    const bool is_trusted = session.arrival->state.source() == SessionSource::trusted_shard;
    return WarpOutput::read(Reader(session.arrival->message).bytes(carry_field::output), is_trusted);
  }

  void begin_entry(Frame& frame) {
    const std::uint32_t account = frame.u32(4);
    const auth_node* node = chrif_search(account);
    if (frame.size() != character_offset + sizeof(mmo_charstatus)) {
      return report("Every entry counts as a login: frame 2afd does not have the expected size");
    }
    if (map_id2sd(account) != nullptr || node == nullptr || node->state != ST_LOGIN || node->sd == nullptr ||
        node->sd->state.autotrade) {
      return;
    }
    if (const auto earlier = present_.find(account); earlier != present_.end()) forget(earlier);
    auto& character = *reinterpret_cast<mmo_charstatus*>(frame.data() + character_offset);
    Session& session = present_[account];
    session.key = SessionArrivals::key_of(account, character.char_id, frame.u32(8));
    const bool is_changing_servers = frame.u8(24) != 0;
    session.arrival = arrivals_.claim(session.key, character.char_id, is_changing_servers);
    const bool is_late = LateLogouts::is_late(*node->sd);
    const bool has_logged_out = session.arrival && session.arrival->state.has_logged_out();
    // Without its variables, a logout event would save wrong values.
    if (is_late && !(session.arrival && LateLogouts::place(*session.arrival, character))) return drop_entry(*node->sd);
    logouts_.begin(character.char_id, is_late && has_logged_out);
    if (has_logged_out && !is_late) session.arrival.reset();
    if (!session.arrival) return;
    session.carried_guild = static_cast<int32>(character.guild_id);
    quiet_.begin_entry(*node->sd);
    if (Reader(session.arrival->message).flag(carry_field::checks_cell)) find_free_cell(*node->sd, character);
  }

  /// rAthena then ignores the entry frame. Frees the player.
  static void drop_entry(map_session_data& sd) {
    chrif_char_offline(&sd);
    chrif_auth_delete(sd.status.account_id, sd.status.char_id, ST_LOGIN);
  }

  void finish_entry(std::uint32_t account) {
    map_session_data* sd = find_player(account);
    const auto entry = present_.find(account);
    if (sd == nullptr || sd->state.active || sd->regs.vars == nullptr || entry == present_.end()) return;
    TableObserver<Sessions, &DBMap::put>::attach(sd->regs.vars);
    TableObserver<Sessions, &DBMap::remove>::attach(sd->regs.vars);
    entry->second.stated_group = sd->group_id;
    const std::optional<Arrival>& arrival = entry->second.arrival;
    if (!arrival) return show_remote_friends(*sd);
    arrival->state.apply(*sd);
    const Reader message(arrival->message);
    show_changed_friends(*sd, message.bytes(carry_field::online_friends));
    try_or_report(std::string("Dropped the receipts of calls to ") + sd->status.name,
                  [&] { context.receipts.adopt(message.message(carry_field::receipts)); });
    try {
      const bool is_outdated = arrival->is_repeated && players_.has_state_for(*sd);
      const std::string_view player = message.bytes(carry_field::player);
      if (!player.empty() && !is_outdated) players_.offer(*sd, Reader(player));
    } catch (const BadRecord& error) {
      report(std::string("Used the saved status changes of ") + sd->status.name + ": " + error.what());
    }
    login_effects_.withhold(*sd, players_.has_state_for(*sd));
  }

  /// The last frame of variables makes the player active.
  void begin_variables(std::uint32_t account) {
    const map_session_data* sd = find_player(account);
    const bool is_inactive = sd != nullptr && !sd->state.active;
    if (is_arriving(account)) {
      if (is_inactive) activating_ = account;
      return quiet_.begin_activation();
    }
    if (is_inactive && !sd->state.connect_new) early_login_ = account;
  }

  void give_own_fields(std::uint32_t account) {
    map_session_data* sd = find_player(account);
    if (sd != nullptr && sd->state.active && is_arriving(account))
      present_.at(account).arrival->state.apply_own_fields(*sd);
  }

  /// A fork's code for a login may stand before or after the login event, so this follows the whole packet.
  void finish_first_maps() {
    for (const auto& [account, state] : std::exchange(on_first_map_, {})) {
      if (map_session_data* sd = map_id2sd(account)) state.apply_after_first_map(*sd, fork_timers_);
    }
  }

  /// rAthena omits a login's block if it knows the guild and the client loads its map before the variables arrive. Here
  /// the roster precedes the player, and the variables may have a long way.
  static void block_guild_skills([[maybe_unused]] std::uint32_t account) {
#ifndef RENEWAL
    map_session_data* sd = map_id2sd(account);
    const int32 delay = battle_config.guild_skill_relog_delay;
    if (sd != nullptr && sd->state.gmaster_flag && delay != 0) guild_block_skill(either(*sd), delay);
#endif
  }

  /// rAthena takes the first frame of a guild for its members' login. It may come after the map has loaded.
  void begin_guild(const map_session_data& sd, const mmo_guild& guild) {
    const auto entry = present_.find(sd.status.account_id);
    if (entry == present_.end()) return;
    const bool is_master = strncmp(guild.master, sd.status.name, NAME_LENGTH) == 0;
    if (is_master && entry->second.carried_guild == static_cast<int32>(guild.guild_id)) quiet_.lift_guild_skill_delay();
    if (entry->second.arrival) quiet_.withhold_guild_notice(sd);
  }

  /// The player's first map has loaded. Returns whether the login events run.
  bool on_first_map(map_session_data& sd) {
    const auto entry = present_.find(sd.status.account_id);
    if (entry == present_.end()) return true;
    Session& session = entry->second;
    session.is_on_map = session.is_due = true;
    if (!session.arrival) return true;
    const std::uint64_t volunteer = volunteer_of(*session.arrival);
    session.arrival->state.apply_on_map(sd, fights_, volunteer);
    quiet_.withhold_friend_notices(sd, true);
    quiet_.withhold_party_notice(sd);
    const Stay* stay = session.arrival->state.stay_of(sd);
    if (stay != nullptr) same_map_.begin(sd, *stay);
    const bool is_warp = stay == nullptr && !session.arrival->message.empty() && !session.arrival->is_repeated;
    if (!is_warp || battle_config.guild_notice_changemap == 0) quiet_.withhold_guild_notice(sd);
    returned_.push_back(sd.status.char_id);
    const bool is_trusted = session.arrival->state.source() == SessionSource::trusted_shard;
    const std::string_view sleepers = Reader(session.arrival->message).bytes(carry_field::scripts);
    CarriedScripts::resume_soon(sd, std::string(sleepers),
                                is_trusted ? std::nullopt : std::optional(VolunteerMark{volunteer}));
    if (const std::string runs(Reader(session.arrival->message).bytes(carry_field::runs));
        is_trusted && !runs.empty()) {
      run_later(0, [runs] {
        try_or_report("Did not continue a waiting script of another shard",
                      [&] { context.continue_runs(Reader(runs)); });
      });
    }
    output_.show(sd, carried_output(session));
    on_first_map_.emplace_back(sd.status.account_id, std::move(session.arrival->state));
    session.arrival.reset();
    return false;
  }

  /// rAthena is about to remove the player. Returns whether the logout events run.
  bool on_leaving(map_session_data& sd) {
    if (logouts_.take_early_call()) return true;
    const bool has_run_events = logouts_.forget(sd);
    // A logout closes the connection first. The maps prove nothing, because leaving a team is a warp inside the warp.
    const bool is_crossing = sd.state.warping && session_isActive(sd.fd) && !sd.state.autotrade;
    const auto& listeners = is_crossing ? SessionListeners::on_departure : SessionListeners::on_logout;
    for (const auto& listener : listeners) listener(sd);
    // Also for a player who is warped after losing the client.
    if (sd.state.warping) take_pet_loot(sd);
    if (!is_crossing) {
      SessionCaptcha::excuse_logout(sd);
      return !has_run_events;
    }
    const auto entry = present_.find(sd.status.account_id);
    if (entry != present_.end()) depart(sd, entry->second, DoorChanges::is_under_way());
    // rAthena does this only at a logout.
    if (sd.status.clan_id != 0) clan_member_left(either(sd));
    return false;
  }

  /// At a crossing, rAthena gives the loot to the owner only after the last save.
  static void take_pet_loot(map_session_data& sd) {
    if (sd.pd == nullptr) return;
    // A new item runs the conditions of achievements, which would free a script that waits beneath the gate's.
    script_state* const gate = std::exchange(sd.st, nullptr);
    const int32 gate_npc = std::exchange(sd.npc_id, 0);
    pet_lootitem_drop(either(*sd.pd), &sd);
    sd.st = gate;
    sd.npc_id = gate_npc;
  }

  void record(map_session_data& sd, Session& session) {
    if (!session.is_on_map) return;
    const Writer timers = fork_timers_.encode(sd);
    const bool has_logged_out = logouts_.has_run_events(sd);
    const std::uint64_t signs = SessionState::signs(sd, timers) + has_logged_out;
    const bool has_changed = std::exchange(session.signs, signs) != signs;
    if (std::exchange(session.is_due, false) || has_changed || changed_tables_.count(sd.regs.vars) > 0) {
      const bool has_script = SessionSwitches::is_in_script(sd);
      std::string state =
          SessionState::encode(sd, session.stated_group, true, has_script, fights_.encode(sd), timers).bytes();
      if (const auto* to = Departures::destination_of(sd)) {
        state += SessionState::encode_warp(sd, to->map, to->x, to->y);
      }
      if (has_logged_out) state += SessionState::encode_logout();
      SessionArrivals::put(session.key, state, SessionSource::record);
    }
  }

  /// An entry that failed leaves its session for the door's next attempt. So does a crossing that rAthena has given up,
  /// because its `carry` message is only in the node's memory.
  Present::iterator forget(Present::iterator entry) {
    Session& session = entry->second;
    login_effects_.forget(entry->first);
    if (session.crossing) {
      try_or_report("Lost the session of a player who waits to cross",
                    [&] { session.arrival = Arrival{{*session.crossing, SessionSource::record}, {}, 0}; });
    }
    if (session.arrival) {
      arrivals_.give_back(session.key, std::move(*session.arrival));
    } else {
      context.records.erase(session.key);
    }
    return present_.erase(entry);
  }

  static inline std::unordered_set<const DBMap*> changed_tables_;

  Players& players_;
  const ScriptParts& scripts_;
  WarpOutput& output_;
  SessionFights fights_;
  EventGate login_gate_{NPCE_LOGIN, [this](map_session_data& sd) { return on_first_map(sd); }};
  EventGate logout_gate_{NPCE_LOGOUT, [this](map_session_data& sd) { return on_leaving(sd); }};
  Logouts logouts_;
  LateLogouts late_logouts_;
  QuietEntries quiet_;
  std::optional<WithoutDebugMessages> entry_silence_;
  SameMapEntries same_map_;
  LoginEffects login_effects_;
  /// The characters whose map has loaded in this round.
  std::vector<std::uint32_t> returned_;
  /// The same by account, each with the session that has come.
  std::vector<std::pair<std::uint32_t, SessionState>> on_first_map_;
  ForkTimers fork_timers_;
  SessionArrivals arrivals_;
  /// By account.
  Present present_;
  /// During a frame of variables: the account of a new login whose client has loaded its map already.
  std::uint32_t early_login_ = 0;
  /// During such a frame: the account of a continued login that is not active yet.
  std::uint32_t activating_ = 0;
  std::uint32_t turn_ = 0;
};

}  // namespace mesh
