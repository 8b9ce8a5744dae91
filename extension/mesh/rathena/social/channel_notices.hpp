// Tells a channel's members on other shards who has joined or left, if the channel announces that.
#pragma once

#include "../travel/proxy_player.hpp"
#include "channel_definition.hpp"

void clif_parse_WisMessage(int32 fd, map_session_data* sd);

namespace mesh {

/// The player gets the notice too, which shows that rAthena has given it.
class ChannelNotices : public Module {
 public:
  void install() override {
    context.relay.on(Topic::channel_notice, &receive);
    for (const char* name : {"channel", "join"}) {
      wrap_at_command(
          name, [](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
            const Watch watch(sd);
            return original(fd, sd, command, text);
          });
    }
    wrap_script_command("channel_join", [](ScriptCommand original, script_state* st) {
      const Watch watch(script_player(st, 3));
      return original(st);
    });
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_WisMessage, [](PacketHandler original, int32 fd, map_session_data* sd) {
      const Watch watch(sd);
      original(fd, sd);
    });
  }

  /// These frames make a player join the automatic channels.
  void before_frame(Frame& frame) override {
    if (frame.command() == command::variables) entry_.emplace(find_player(frame.u32(4)));
  }

  void after_frame(const Frame&) override { entry_.reset(); }

 private:
  /// Passes on the notices about a player that rAthena gives while it exists.
  class Watch {
   public:
    explicit Watch(map_session_data* sd) {
      if (sd == nullptr) return;
      each_channel([&](const Channel& channel) {
        for (const bool joins : {true, false}) {
          if (announces(channel, joins))
            bodies_[line(channel, joins, sd, sd->status.name)].text(1, channel.name).flag(2, joins);
        }
      });
      std::tie(fd_, character_) = std::tie(sd->fd, sd->status.char_id);
      if (!bodies_.empty()) tap_.emplace(fd_);
    }

    ~Watch() {
      if (!tap_) return;
      const Packets packets = tap_->take();
      tap_.reset();
      send_packets(fd_, packets);
      for (const std::string& packet : packets) {
        const auto body = bodies_.extract(packet_text(packet, 12));
        if (body) context.relay.send(Topic::channel_notice, Destination::all(), body.mapped().bytes(), character_);
      }
    }

   private:
    /// By the notice's text.
    std::map<std::string, Writer> bodies_;
    int32 fd_ = 0;
    std::uint32_t character_ = 0;
    std::optional<PacketTap> tap_;
  };

  static bool announces(const Channel& channel, bool joins) {
    return (channel.opt & (joins ? CHAN_OPT_ANNOUNCE_JOIN : CHAN_OPT_ANNOUNCE_LEAVE)) != 0;
  }

  static std::string line(const Channel& channel, bool joins, map_session_data* reader, const char* name) {
    return phrase(reader, joins ? 761 : 763, channel.alias, name);
  }

  static void receive(const RelayMessage& message) {
    const Reader body(message.body);
    Channel* channel = find_channel(body.text(1, CHAN_NAME_LENGTH - 1));
    if (channel == nullptr || !announces(*channel, body.flag(2))) return;
    clif_channel_msg(channel, line(*channel, body.flag(2), nullptr, message.actor_name.c_str()).c_str(),
                     channel->color);
  }

  std::optional<Watch> entry_;
};

}  // namespace mesh
