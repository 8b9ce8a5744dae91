// What lasts from a login to its logout and is saved nowhere.
#pragma once

#include "../npcs/guest_npcs.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "../social/channel_definition.hpp"
#include "attached_timer.hpp"
#include "fork_timers.hpp"
#include "session_fights.hpp"
#include "session_grants.hpp"
#include "session_look.hpp"
#include "session_switches.hpp"
#include "session_variables.hpp"
#include "stay.hpp"
#include "unfinished_warp.hpp"

namespace mesh {

class SessionState {
 public:
  /// `stated_group` is the group with which the player has entered. `stays` is false during a warp.
  /// `has_script`: a script may yet lift the player's blocks. `timers` comes from `ForkTimers`.
  static Writer encode(map_session_data& sd, int32 stated_group, bool stays, bool has_script, const Writer& fights,
                       const Writer& timers) {
    Writer value;
    value.message(switches, SessionSwitches::encode(sd, has_script));
    value.number(expiry, std::max<time_t>(sd.expiration_time, 0));
    for (int index = 0; index < sd.channel_count && index < int{most_channels}; ++index) {
      const Channel& joined = *sd.channels[index];
      Writer entry;
      entry.text(1, joined.name).flag(2, sd.gcbind == &joined);
      if (joined.type == CHAN_TYPE_PRIVATE && value.size() < most_channel_bytes) {
        entry.message(3, ChannelDefinition::encode(joined));
      }
      value.message(channel, entry);
    }
    for (int32 slot = 0; sd.eventcount > 0 && slot < MAX_EVENTTIMER; ++slot) {
      const TimerData* running = get_timer(sd.eventtimer[slot]);
      const char* event = running != nullptr ? reinterpret_cast<const char*>(running->data) : nullptr;
      if (event == nullptr || strlen(event) >= EVENT_NAME_LENGTH || begins_with(event, "MeshEntry::")) continue;
      add_timer_entry(value, Writer().text(1, event).number(2, to_unix(running->tick)), sd);
    }
    if (const auto attached = AttachedTimer::encode(sd)) add_timer_entry(value, *attached, sd);
    value.text(own_timers, timers.bytes());
    const std::string own_values = encode_own_fields(sd);
    const std::size_t used = value.size() + own_values.size();
    value.message(variables, SessionVariables::encode(sd, most_bytes - std::min(used, most_bytes)));
    if (stays) value.text(own_fields, own_values);
    value.message(look, SessionLook::encode(sd)).message(grants, SessionGrants::encode(sd, stated_group));
    const Writer on_map = stays && block(sd).prev != nullptr ? Stay::encode(sd) : Writer();
    if (value.size() + on_map.size() > most_bytes_with_stay) {
      report_limit(std::string("the session of ") + sd.status.name +
                   " exceeds 54,000 bytes, so a re-entry counts as a warp");
    } else if (!on_map.empty()) {
      value.message(stay, on_map);
    }
    if (value.size() + fights.size() > most_bytes_with_stay) {
      report_limit(std::string("the session of ") + sd.status.name +
                   " exceeds 54,000 bytes, so its fights are not kept");
    } else {
      value.text(fight, fights.bytes());
    }
    const std::size_t room = most_bytes - std::min(value.size(), most_bytes);
    if (SessionCaptcha::is_open(sd)) value.message(captcha, SessionCaptcha::encode(sd, room));
    return value;
  }

  /// To be appended to the session of a warp, once the fork's code has seen the player leave the map.
  static std::string encode_after_warp(const map_session_data& sd) {
    return Writer().text(own_fields, encode_own_fields(sd)).bytes() +
           encode_warp(sd, sd.mapindex, block(sd).x, block(sd).y);
  }

  /// To be appended to an encoded session.
  static std::string encode_warp(const map_session_data& sd, uint16 index, int16 x, int16 y) {
    return Writer().message(warp, UnfinishedWarp::encode(sd, index, x, y)).bytes();
  }

  /// To be appended to the session of a player whose logout events have begun.
  static std::string encode_logout() { return Writer().flag(logout, true).bytes(); }

  /// Changes with whatever must be recorded in the same batch as its effects, except variables.
  static std::uint64_t signs(const map_session_data& sd, const Writer& timers) {
    Fingerprint print;
    for (int32 slot = 0; sd.eventcount > 0 && slot < MAX_EVENTTIMER; ++slot) {
      if (const TimerData* running = get_timer(sd.eventtimer[slot])) print.add(slot, running->tick);
    }
    if (const TimerData* running = get_timer(sd.npc_timer_id)) print.add(running->tick);
    print.add(sd.macro_detect.retry, sd.state.block_action, sd.roulette.stage, sd.roulette.claimPrize);
    print.add(sd.state.block_action != 0 && SessionSwitches::is_in_script(sd));
    if (const auto* to = Departures::destination_of(sd)) print.add(to->map, to->x, to->y);
    PlayerFields::add_signs(sd, print);
    SessionFights::add_signs(sd, print.add_text(timers.bytes()));
    Stay::add_signs(sd, print.add(SessionLook::changed_job(sd)));
    return print.value();
  }

  /// Before a crossing. rAthena turns only one queued event at a time into a timer, and only timers travel.
  static void schedule_queued_events(map_session_data& sd) {
    constexpr int32 interval = 100;
    int32 delay = interval;
    for (auto& slot : sd.eventqueue) {
      const std::string event = slot;
      slot[0] = '\0';
      const std::string label = event.substr(event.rfind(':') + 1);
      // rAthena drops a touch once the player has left the NPC's area.
      if (event.empty() || label == "OnTouch" || label == "OnTouch_") continue;
      if (!pc_addeventtimer(&sd, delay += interval, event.c_str())) {
        report("Dropped the event " + event + " at a crossing: its player has no free timer");
      }
    }
  }

  /// Ends the timers that rAthena would leave running for a player who crosses.
  static void stop_timers(map_session_data& sd) {
    AttachedTimer::stop(sd);
    SessionCaptcha::stop(sd);
    if (sd.expiration_tid != INVALID_TIMER) {
      delete_timer(std::exchange(sd.expiration_tid, INVALID_TIMER), pc_expiration_timer);
    }
  }

  /// Throws `BadRecord`.
  SessionState(std::string_view bytes, SessionSource source)
      : bytes_(bytes),
        source_(source),
        switches_(Reader(bytes).message(switches)),
        look_(Reader(bytes).message(look)),
        grants_(Reader(bytes).message(grants)) {
    const Reader value(bytes);
    variables_ = SessionVariables(value.message(variables));
    own_fields_ = PlayerFields(value.message(own_fields));
    own_timers_ = value.bytes(own_timers);
    fights_ = value.bytes(fight);
    has_logged_out_ = value.flag(logout);
    expiry_ = value.number<std::uint32_t>(expiry);
    for (const Reader& entry : value.messages(timer, MAX_EVENTTIMER + 1)) {
      const std::string event = context.renames.apply(entry.text(1, EVENT_NAME_LENGTH - 1));
      marks_.emplace_back(event, VolunteerMark::in(entry));
      if (AttachedTimer::describes(entry)) {
        attached_timer_.emplace(entry);
      } else {
        timers_.emplace_back(event, entry.time(2));
      }
    }
    if (value.has(captcha)) captcha_.emplace(value.message(captcha));
    if (value.has(warp)) warp_.emplace(value.message(warp));
    // A volunteer could otherwise skip the events that guard another shard's map.
    if (value.has(stay) && source != SessionSource::volunteer_shard) stay_.emplace(value.message(stay));
    for (const Reader& entry : value.messages(channel, most_channels)) {
      channels_.push_back({entry.text(1, CHAN_NAME_LENGTH - 1), entry.flag(2), {}});
      if (!entry.has(3)) continue;
      require(!channels_.back().definition.emplace(entry.message(3)).is_public(), "a player's channel is public");
    }
  }

  const std::string& bytes() const { return bytes_; }
  SessionSource source() const { return source_; }
  bool has_logged_out() const { return has_logged_out_; }
  /// Null for a player who was between two maps.
  const map_data* map() const { return stay_ ? stay_->map() : nullptr; }

  /// Null unless the player re-enters the same map.
  const Stay* stay_of(const map_session_data& sd) const { return stay_ && stay_->is_on_map_of(sd) ? &*stay_ : nullptr; }

  /// When the char-server has accepted the player, before any script runs.
  void apply(map_session_data& sd) const {
    variables_.give_to(sd);
    grants_.apply(sd, source_);
    switches_.apply(sd, source_);
    if (attached_timer_) attached_timer_->load_npc();
  }

  /// When the variables have arrived, with which a fork sets its fields for a login. No script has run yet.
  void apply_own_fields(map_session_data& sd) const {
    for (const std::string& problem : own_fields_.apply(sd, field_translation(is_believed(source_)))) report(problem);
  }

  /// When rAthena and the fork have finished with the first map.
  void apply_after_first_map(map_session_data& sd, ForkTimers& timers) const {
    own_fields_.apply(sd, field_translation(is_believed(source_)), [](const char* name, const auto&) {
      return std::count(carried::login_fields.begin(), carried::login_fields.end(), name) > 0;
    });
    try_or_report(std::string("Dropped the fork's timers of ") + sd.status.name,
                  [&] { timers.arrive(sd, Reader(own_timers_)); });
  }

  /// When the character's data have arrived, before the player appears on the map.
  void apply_loaded(map_session_data& sd) const {
    look_.apply(sd);
    grants_.apply_roulette(sd, source_);
    if (const Stay* same_map = stay_of(sd)) same_map->npc_contacts().apply(sd);
  }

  /// When the player is on the map. Unless the session is believed, its timers' gains count against `volunteer`.
  void apply_on_map(map_session_data& sd, SessionFights& fights, std::uint64_t volunteer) const {
    for (const auto& [event, mark] : marks_) {
      if (!is_believed(source_) || mark) {
        context.volunteer_scripts.expect(sd, event, is_believed(source_) ? mark->host : volunteer);
      }
    }
    fights.arrive(sd, fights_, source_);
    switches_.apply_on_map(sd, source_);
    const std::int64_t now = unix_now();
    for (const auto& [event, deadline] : timers_) {
      if (source_ == SessionSource::volunteer_shard && !context.other_shards.npcs().is_timer_event(event)) {
        report_miss(npc_of_event(event), "addtimer", mapindex_id2name(sd.mapindex));
        continue;
      }
      context.guests.want(event);
      pc_addeventtimer(&sd, static_cast<int32>(std::clamp<std::int64_t>(deadline - now, 1, INT32_MAX)), event.c_str());
    }
    if (attached_timer_) attached_timer_->start(sd);
    if (captcha_) captcha_->show(sd, source_);
    for (const Membership& membership : channels_) join(sd, membership);
    if (expiry_ != 0) {
      sd.expiration_time = std::max<time_t>(expiry_, time(nullptr) + 1);
      pc_expire_check(&sd);
    }
    if (warp_) warp_->finish(sd, source_);
  }

 private:
  enum Field : std::uint32_t {
    switches = 1,
    expiry,
    channel,
    timer,
    variables,
    look,
    grants,
    stay,
    captcha,
    warp,
    fight,
    own_fields,
    own_timers,
    logout
  };

  /// Leaves room in a message for the player's status changes.
  static constexpr std::size_t most_bytes = 48000;
  static constexpr std::size_t most_bytes_with_stay = 54000;
  static constexpr std::size_t most_channel_bytes = 16000;
  static constexpr std::size_t most_channels = 200;

  struct Membership {
    std::string name;
    bool is_bound;
    std::optional<ChannelDefinition> definition;
  };

  static void add_timer_entry(Writer& value, Writer entry, const map_session_data& sd) {
    const auto mark = context.volunteer_scripts.mark_of_event(sd, Reader(entry.bytes()).bytes(1));
    value.message(timer, VolunteerMark::add(entry, mark));
  }

  static std::string encode_own_fields(const map_session_data& sd) {
    return encode_fork_fields<carried::Player>(sd).bytes();
  }

  static void join(map_session_data& sd, const Membership& membership) {
    if (membership.definition && channel_config.private_channel.allow) membership.definition->create();
    std::string name = "#" + membership.name;
    Channel* found = channel_name2channel(name.data(), &sd, 1);
    if (found == nullptr) return;
    // Nobody is told that the player has joined.
    sd.stealth = true;
    channel_join(found, &sd);
    sd.stealth = false;
    if (found->type == CHAN_TYPE_ALLY) channel_gjoin(&sd, 2);
    if (membership.is_bound && channel_haspc(found, &sd) == 1) sd.gcbind = found;
  }

  std::string bytes_;
  std::string fights_;
  SessionSource source_;
  SessionSwitches switches_;
  SessionLook look_;
  SessionGrants grants_;
  SessionVariables variables_;
  PlayerFields own_fields_;
  std::string own_timers_;
  std::optional<AttachedTimer> attached_timer_;
  std::optional<SessionCaptcha> captcha_;
  std::optional<Stay> stay_;
  std::optional<UnfinishedWarp> warp_;
  time_t expiry_ = 0;
  bool has_logged_out_ = false;
  std::vector<std::pair<std::string, std::int64_t>> timers_;
  /// For the event of each timer.
  std::vector<std::pair<std::string, VolunteerScripts::Mark>> marks_;
  std::vector<Membership> channels_;
};

}  // namespace mesh
