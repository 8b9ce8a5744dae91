// What lasts from a login to its logout and is saved nowhere.
#pragma once

#include "channel_definition.hpp"
#include "../scripts/guest_npcs.hpp"
#include "session_switches.hpp"
#include "session_variables.hpp"

namespace mesh {

class SessionState {
 public:
  static Writer encode(map_session_data& sd) {
    Writer value;
    value.message(switches, SessionSwitches::encode(sd)).number(expiry, std::max<time_t>(sd.expiration_time, 0));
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
      value.message(timer, Writer().text(1, event).number(2, to_unix(running->tick)));
    }
    const Writer list = SessionVariables::encode(sd);
    if (value.size() + list.size() <= most_bytes) {
      value.message(variables, list);
    } else {
      report(std::string("The @ variables of ") + sd.status.name + " exceed 48,000 bytes and are not kept");
    }
    return value;
  }

  /// Throws `BadRecord`.
  SessionState(std::string_view bytes, SessionSource source)
      : bytes_(bytes), source_(source), switches_(Reader(bytes).message(switches)) {
    const Reader value(bytes);
    variables_ = SessionVariables(value.message(variables));
    expiry_ = value.number<std::uint32_t>(expiry);
    for (const Reader& entry : value.messages(timer, MAX_EVENTTIMER)) {
      timers_.emplace_back(renames.apply(entry.text(1, EVENT_NAME_LENGTH - 1)), entry.time(2));
    }
    for (const Reader& entry : value.messages(channel, most_channels)) {
      channels_.push_back({entry.text(1, CHAN_NAME_LENGTH - 1), entry.flag(2), {}});
      if (!entry.has(3)) continue;
      require(!channels_.back().definition.emplace(entry.message(3)).is_public(), "a player's channel is public");
    }
  }

  const std::string& bytes() const { return bytes_; }
  SessionSource source() const { return source_; }

  /// When the char-server has accepted the player, before any script runs.
  void apply(map_session_data& sd) const {
    variables_.give_to(sd);
    switches_.apply(sd, source_);
  }

  /// When the player is on the map.
  void apply_on_map(map_session_data& sd) const {
    switches_.apply_on_map(sd, source_);
    const std::int64_t now = unix_now();
    for (const auto& [event, deadline] : timers_) {
      if (source_ == SessionSource::volunteer_shard && !other_shards.npcs().is_timer_event(event)) {
        report_miss(GuestNpcs::npc_of(event), "addtimer", mapindex_id2name(sd.mapindex));
        continue;
      }
      guests.want(event);
      pc_addeventtimer(&sd, static_cast<int32>(std::clamp<std::int64_t>(deadline - now, 1, INT32_MAX)), event.c_str());
    }
    for (const Membership& membership : channels_) join(sd, membership);
    if (expiry_ != 0) {
      sd.expiration_time = std::max<time_t>(expiry_, time(nullptr) + 1);
      pc_expire_check(&sd);
    }
  }

 private:
  enum Field : std::uint32_t { switches = 1, expiry, channel, timer, variables };

  /// Leaves room in a message for the player's status changes.
  static constexpr std::size_t most_bytes = 48000;
  static constexpr std::size_t most_channel_bytes = 16000;
  static constexpr std::size_t most_channels = 200;

  struct Membership {
    std::string name;
    bool is_bound;
    std::optional<ChannelDefinition> definition;
  };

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
  SessionSource source_;
  SessionSwitches switches_;
  SessionVariables variables_;
  time_t expiry_ = 0;
  std::vector<std::pair<std::string, std::int64_t>> timers_;
  std::vector<Membership> channels_;
};

}  // namespace mesh
