// Withholds what rAthena shows and does at a login or logout from a player who only changes map-servers.
#pragma once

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

  void withhold_friend_notices(const map_session_data& sd, bool is_online) {
    friend_notices_.emplace_back(sd.status.account_id, sd.status.char_id, is_online);
  }

  /// The player's party and guild are not told that the player is offline.
  void depart(const map_session_data& sd) {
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
    take_back_friend_notices();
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
  static constexpr std::uint16_t friend_list = 0x201;
  static constexpr std::uint16_t friend_state = 0x206;
  static constexpr std::uint16_t party_member_state = 0x3025;
  static constexpr std::uint16_t guild_member_state = 0x3035;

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
  std::vector<std::tuple<std::uint32_t, std::uint32_t, bool>> friend_notices_;
  std::unordered_set<std::uint32_t> departed_;
};

}  // namespace mesh
