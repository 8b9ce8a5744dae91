// `@partyspy`, `@guildspy` and `@clanspy` on a shard that has no member of the group.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

class Spies : public Module {
 public:
  void install() override {
    wrap("partyspy", &map_session_data::partyspy, &RemotePlayer::party, &RemotePlayer::party_name, 105);
    wrap("guildspy", &map_session_data::guildspy, &RemotePlayer::guild, &RemotePlayer::guild_name, 103);
  }

  /// rAthena shows a spy only what it sends to a member.
  void before_frame(Frame& frame) override {
    if (!enable_spy || frame.size() <= text_offset) return;
    const auto id = static_cast<int32>(frame.u32(4));
    if (frame.command() == party_chat) {
      party_data* party = party_search(id);
      if (party != nullptr && party_getavailablesd(party) != nullptr) return;
      show(frame, &map_session_data::partyspy, 0x109, little_endian(frame.u32(8)));
    } else if (frame.command() == guild_chat) {
      const auto guild = guild_search(id);
      if (guild != nullptr && guild_getavailablesd(guild->guild) != nullptr) return;
      show(frame, &map_session_data::guildspy, 0x17f, "");
    } else if (frame.command() == clan_chat) {
      clan* known = clan_search(id);
      if (known == nullptr || clan_getavailablesd(either(*known)) != nullptr) return;
      show(frame, &map_session_data::clanspy, 0x98e, std::string(NAME_LENGTH, '\0'));
    }
  }

 private:
  using Spied = int32 map_session_data::*;

  static constexpr std::uint16_t party_chat = 0x3827;
  static constexpr std::uint16_t guild_chat = 0x3837;
  static constexpr std::uint16_t clan_chat = 0x38a1;
  static constexpr std::size_t text_offset = 12;

  /// `ended` is the number of a message. The next one says that spying has begun.
  static void wrap(const char* name, Spied spied, std::int32_t RemotePlayer::* id, std::string RemotePlayer::* title,
                   int32 ended) {
    wrap_at_command(
        name, [=](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
          int32 result = 0;
          const Packets answer = capture_packets(fd, [&] { result = original(fd, sd, command, text); });
          const RemotePlayer* member = nullptr;
          context.directory.each([&](const RemotePlayer& player) {
            if ((player.*title).empty()) return;
            if (strcmpi((player.*title).c_str(), text) == 0 || (member == nullptr && player.*id == atoi(text)))
              member = &player;
          });
          if (result == 0 || !enable_spy || member == nullptr) return send_packets(fd, answer), result;
          sd->*spied = sd->*spied == member->*id ? 0 : member->*id;
          clif_displaymessage(fd, phrase(sd, sd->*spied == 0 ? ended : ended + 1, (member->*title).c_str()).c_str());
          return 0;
        });
  }

  /// `fields` are those between the length of the client's packet and its text.
  static void show(Frame& frame, Spied spied, std::uint16_t packet, const std::string& fields) {
    const std::string_view bytes(reinterpret_cast<const char*>(frame.data()), frame.size());
    const std::string body = fields + packet_text(bytes, text_offset, CHAT_SIZE_MAX - 5) + '\0';
    each_local_player([&](const map_session_data& sd) {
      if (sd.*spied == 0 || sd.*spied != static_cast<int32>(frame.u32(4))) return;
      send_packets(sd.fd, {little_endian(packet | (body.size() + 4) << 16) + body});
    });
  }
};

}  // namespace mesh
