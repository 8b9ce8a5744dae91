// Tells a guild's local members that a member has logged in on another shard.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

class GuildLogins : public Module {
 public:
  void before_frame(Frame& frame) override {
    if (frame.command() == command::guild && frame.size() == 4 + sizeof(mmo_guild)) keep_offline_marks(frame);
    if (frame.command() == command::guild_member_state && frame.u8(14) != 0) announce(frame);
  }

 private:
  /// The member's entry, if it says "offline" and a local member would hear of a login.
  static guild_member* awaited(uint32 guild, uint32 account, uint32 character) {
    const auto known = guild_search(static_cast<int32>(guild));
    if (known == nullptr || guild_getavailablesd(known->guild) == nullptr) return nullptr;
    const int32 index = guild_getindex(known->guild, account, character);
    return index >= 0 && !known->guild.member[index].online ? &known->guild.member[index] : nullptr;
  }

  /// All shards get the roster that an entering member's shard has asked for. It has the member online already, and
  /// rAthena announces only a change.
  static void keep_offline_marks(Frame& frame) {
    for (std::size_t index = 0; index < MAX_GUILD; ++index) {
      const std::size_t entry = 4 + offsetof(mmo_guild, member) + index * sizeof(guild_member);
      const uint32 account = frame.u32(entry + offsetof(guild_member, account_id));
      const uint32 character = frame.u32(entry + offsetof(guild_member, char_id));
      if (character == 0 || awaited(frame.u32(4), account, character) == nullptr) continue;
      frame.set(entry + offsetof(guild_member, online), 0, sizeof guild_member::online);
    }
  }

  /// rAthena takes the portrait in the notice from the member's session.
  static void announce(const Frame& frame) {
    const RemotePlayer* remote = context.directory.find_character(frame.u32(10));
    guild_member* entry = remote != nullptr ? awaited(frame.u32(2), frame.u32(6), remote->character) : nullptr;
    if (entry == nullptr) return;
    const ProxyPlayer member(*remote);
    member->status.guild_id = static_cast<int32>(frame.u32(2));
    member->guild = guild_search(member->status.guild_id);
    member->status.sex = entry->gender;
    member->status.hair = entry->hair;
    member->status.hair_color = entry->hair_color;
    entry->online = 1;
    entry->sd = member.get();
    clif_guild_memberlogin_notice(member->guild->guild, static_cast<int32>(entry - member->guild->guild.member), 1);
    entry->sd = nullptr;
  }
};

}  // namespace mesh
