// A chat channel that a player or a script has created, so that another shard can create it too.
#pragma once

#include <map/channel.hpp>

#include "../scripts/script_values.hpp"

namespace mesh {

inline Channel* find_channel(const std::string& name) {
  return static_cast<Channel*>(strdb_get(channel_get_db(), name.c_str()));
}

template <typename Visit>
void each_channel(Visit visit) {
  each_entry(channel_get_db(), [&](DBKey, DBData* data) { visit(*static_cast<Channel*>(db_data2ptr(data))); });
}

class ChannelDefinition {
 public:
  static Writer encode(const Channel& channel) {
    Writer value;
    value.text(1, channel.name).text(2, channel.pass).text(3, channel.alias).number(4, channel.color);
    value.number(5, channel.opt).number(6, channel.msg_delay).number(7, channel.char_id);
    value.flag(8, channel.type == CHAN_TYPE_PUBLIC);
    std::size_t count = 0;
    each_entry(channel.banned, [&](DBKey, DBData* data) {
      const auto& ban = *static_cast<const struct chan_banentry*>(db_data2ptr(data));
      if (++count > most_bans) return;
      value.message(9, Writer().number(1, ban.char_id).text(2, ban.char_name));
    });
    const auto subject = [&channel] { return std::string("the channel #") + channel.name; };
    context.reports.measure(count, most_bans, "bans", subject);
    if (count > most_bans) report_limit(subject() + " has more than 1,000 bans, and the others hold only on one shard");
    for (uint16 index = 0; index < channel.group_count; ++index) {
      value.message(10, Writer().number(1, channel.groups[index]));
    }
    return value;
  }

  /// Throws `BadRecord`.
  explicit ChannelDefinition(const Reader& value) {
    safestrncpy(settings_.name, value.text(1, CHAN_NAME_LENGTH - 1).c_str(), CHAN_NAME_LENGTH);
    safestrncpy(settings_.pass, value.text(2, CHAN_NAME_LENGTH - 1).c_str(), CHAN_NAME_LENGTH);
    safestrncpy(settings_.alias, value.text(3, CHAN_NAME_LENGTH - 1).c_str(), CHAN_NAME_LENGTH);
    settings_.color = value.number<uint32>(4);
    settings_.opt = value.number<uint8>(5);
    settings_.msg_delay = value.number<uint16>(6);
    settings_.char_id = value.number<uint32>(7);
    settings_.type = value.flag(8) ? CHAN_TYPE_PUBLIC : CHAN_TYPE_PRIVATE;
    require(settings_.name[0] != '\0', "a channel has no name");
    // Up to 0.4.0, the bans after the first 100 are in field 11.
    for (const std::uint32_t field : {9, 11}) {
      for (const Reader& ban : value.messages(field, most_bans))
        bans_[ban.number<uint32>(1)] = ban.text(2, NAME_LENGTH - 1);
    }
    for (const Reader& group : value.messages(10, most_groups)) groups_.push_back(group.number<uint16>(1));
  }

  std::string name() const { return settings_.name; }
  bool is_public() const { return settings_.type == CHAN_TYPE_PUBLIC; }

  /// An existing channel of that name is returned unchanged.
  Channel* create() const {
    if (Channel* existing = find_channel(settings_.name)) return existing;
    Channel settings = settings_;
    // Nobody may be put into another player's channel.
    if (!is_public()) settings.opt &= ~CHAN_OPT_AUTOJOIN;
    Channel* channel = channel_create(&settings);
    for (const auto& [character, player] : bans_) {
      struct chan_banentry* ban = nullptr;
      CREATE(ban, struct chan_banentry, 1);
      ban->char_id = character;
      safestrncpy(ban->char_name, player.c_str(), NAME_LENGTH);
      idb_put(channel->banned, character, ban);
    }
    if (!groups_.empty()) {
      CREATE(channel->groups, uint16, groups_.size());
      std::copy(groups_.begin(), groups_.end(), channel->groups);
      channel->group_count = static_cast<uint16>(groups_.size());
    }
    return channel;
  }

 private:
  static constexpr std::size_t most_bans = 1000;
  static constexpr std::size_t most_groups = 1000;

  Channel settings_{};
  std::map<uint32, std::string> bans_;
  std::vector<uint16> groups_;
};

/// Whether the player would be in that guild's channel on a single map-server.
inline bool hears_allies_of(int32 guild, map_session_data& sd) {
  if (sd.guild == nullptr || channel_haspc(sd.guild->channel, &sd) != 1) return false;
  return sd.status.guild_id == guild || guild_isallied(sd.status.guild_id, guild);
}

}  // namespace mesh
