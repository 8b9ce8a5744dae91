// Withholds what rAthena shows and does at a login or logout from a player who only changes map-servers.
#pragma once

#include "../fights/status.hpp"
#include "../social/channel_definition.hpp"
#include "../social/friend_notices.hpp"

namespace mesh {

class QuietEntries {
 public:
  /// Call before the entry frame, and `end_frame` after it. The client still has its list of friends.
  void begin_entry(const map_session_data& sd) {
    entering_fd_ = sd.fd;
    tap_.emplace(sd.fd);
  }

  /// Before the frame that makes the player active.
  void begin_activation() {
    lift_guild_skill_delay();
    each_channel([&](Channel& channel) {
      if (channel.opt & CHAN_OPT_AUTOJOIN) automatic_channels_.push_back(channel.name);
      channel.opt &= ~CHAN_OPT_AUTOJOIN;
    });
  }

  /// Until `end_frame`, pre-renewal does not block a guild master's skills.
  void lift_guild_skill_delay() {
    if (!guild_skill_delay_) guild_skill_delay_ = std::exchange(battle_config.guild_skill_relog_delay, 0);
  }

  void end_frame() {
    if (guild_skill_delay_) battle_config.guild_skill_relog_delay = *std::exchange(guild_skill_delay_, std::nullopt);
    for (const std::string& name : std::exchange(automatic_channels_, {})) {
      if (Channel* channel = find_channel(name)) channel->opt |= CHAN_OPT_AUTOJOIN;
    }
    if (!tap_) return;
    Packets packets = tap_->take();
    tap_.reset();
    const auto is_about_friends = [](const std::string& packet) {
      return packet_id(packet) == friend_list || packet_id(packet) == friend_state;
    };
    packets.erase(std::remove_if(packets.begin(), packets.end(), is_about_friends), packets.end());
    send_packets(entering_fd_, packets);
  }

  void withhold_guild_notice(const map_session_data& sd) { guild_notices_.push_back(sd.fd); }

  /// rAthena tells the party of a login as of a new member.
  void withhold_party_notice(const map_session_data& sd) { party_notices_.push_back(sd.status.account_id); }

  void withhold_friend_notices(const map_session_data& sd, bool is_online) {
    friend_notices_.emplace_back(sd.status.account_id, sd.status.char_id, is_online);
  }

  /// The player's party and guild are not told that the player is offline, nor the client that its status changes end.
  void depart(map_session_data& sd) {
    each_status(block(sd), [&](sc_type type, const status_change_entry&) {
      if (!StatusRules::of(type).stands_alone) return;
      const std::string icon = little_endian(status_db.getIcon(type)).substr(0, 2);
      status_ends_.emplace_back(sd.fd,
                                little_endian(status_icon).substr(0, 2) + icon + little_endian(block(sd).id) + '\0');
    });
    // A friend may have crossed earlier in this round, and this player will be gone at its end.
    take_back_friend_notices();
    withhold_friend_notices(sd, false);
    departed_.insert(sd.status.char_id);
  }

  void filter(Frame& frame) const {
    const bool is_member_state = frame.command() == party_member_state || frame.command() == guild_member_state;
    if (is_member_state && frame.u8(14) == 0 && departed_.count(frame.u32(10)) > 0) frame.truncate(0);
  }

  /// Before rAthena sends what it has written in this round.
  void end_round() {
    departed_.clear();
    for (const auto& [fd, packet] : std::exchange(status_ends_, {})) unsend_packet(fd, packet, packet.size());
    take_back_friend_notices();
    for (const std::uint32_t account : std::exchange(party_notices_, {})) take_back_party_notice(account);
    for (const int32 fd : std::exchange(guild_notices_, {})) {
      auto* sd = session_isValid(fd) ? static_cast<map_session_data*>(session[fd]->session_data) : nullptr;
      // Older trees call `clif_guild_notice` only for a member of a guild.
      if (sd == nullptr || sd->guild == nullptr) continue;
      for (const std::string& notice : capture_packets(fd, [&] { clif_guild_notice(either(*sd)); })) {
        unsend_packet(fd, notice, notice.size());
      }
    }
  }

 private:
  static constexpr std::uint16_t status_icon = 0x196;
  static constexpr std::uint16_t friend_list = 0x201;
  static constexpr std::uint16_t friend_state = 0x206;
  static constexpr std::uint16_t party_member_state = 0x3025;
  static constexpr std::uint16_t guild_member_state = 0x3035;

  static void take_back_party_notice(std::uint32_t account) {
    const map_session_data* sd = map_id2sd(account);
    const party_data* party = sd != nullptr ? party_search(sd->status.party_id) : nullptr;
    if (party == nullptr) return;
    const std::string start = little_endian(partymemberinfo).substr(0, 2) + little_endian(account);
    for (const party_member_data& member : party->data) {
      if (member.sd != nullptr) unsend_packet(member.sd->fd, start, sizeof(PACKET_ZC_ADD_MEMBER_TO_GROUP));
    }
  }

  void take_back_friend_notices() {
    for (const auto& [account, character, is_online] : std::exchange(friend_notices_, {})) {
      unsend_friend_state(account, character, is_online);
    }
  }

  std::optional<PacketTap> tap_;
  int32 entering_fd_ = 0;
  std::optional<int32> guild_skill_delay_;
  std::vector<std::string> automatic_channels_;
  std::vector<int32> guild_notices_;
  /// Accounts.
  std::vector<std::uint32_t> party_notices_;
  std::vector<std::pair<int32, std::string>> status_ends_;
  std::vector<std::tuple<std::uint32_t, std::uint32_t, bool>> friend_notices_;
  std::unordered_set<std::uint32_t> departed_;
};

}  // namespace mesh
