// `@channel list` counts the members of all shards.
#pragma once

#include "../../pure/commands/command_line.hpp"
#include "../social/channel_definition.hpp"
#include "command_answers.hpp"

namespace mesh {

class ChannelCounts : public Module {
 public:
  explicit ChannelCounts(CommandAnswers& answers) : answers_(answers) {}

  void install() override {
    context.relay.serve(Topic::channel_counts, &count);
    wrap_at_command("channel", [this](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command,
                                      const char* text) {
      const bool lists = lower_case(CommandLine::first_word(text)) == "list";
      if (!lists || context.directory.size() == 0) return original(fd, sd, command, text);
      int32 result = 0;
      const Packets lines = capture_packets(sd->fd, [&] { result = original(fd, sd, command, text); });
      const auto finish = [lines, known = lines_for(*sd), listener = answers_.later(sd->fd)](const Answers& answers) {
        listener([&](map_session_data& reader) { show(reader, lines, known, answers); });
      };
      if (!context.relay.ask(Topic::channel_counts, Destination::all(), "", sd->status.char_id, finish)) finish({});
      return result;
    });
  }

 private:
  /// A channel's name and its members on this shard, by the line that rAthena writes for it.
  using Lines = std::map<std::string, std::pair<std::string, int32>>;

  static constexpr int32 line_message = 1409;
  static constexpr std::size_t most_channels = 2000;

  static Lines lines_for(map_session_data& sd) {
    Lines lines;
    const auto add = [&](const Channel& channel) {
      const int32 members = db_size(channel.users);
      lines[phrase(&sd, line_message, channel.name, members)] = {channel.name, members};
    };
    each_channel(add);
    if (sd.guild != nullptr && sd.guild->channel != nullptr) add(*sd.guild->channel);
    return lines;
  }

  static std::string count(const RelayMessage& message) {
    Writer reply;
    std::size_t channels = 0;
    const auto add = [&](const char* name, std::size_t members) {
      if (members > 0 && ++channels <= most_channels) reply.message(1, Writer().text(1, name).number(2, members));
    };
    std::size_t allies = 0;
    const int32 guild = actor_of(message).guild;
    each_local_player([&](map_session_data& sd) { allies += guild != 0 && hears_allies_of(guild, sd) ? 1 : 0; });
    add(channel_config.ally_tmpl.name, allies);
    each_channel([&](const Channel& channel) { add(channel.name, db_size(channel.users)); });
    return reply.bytes();
  }

  static void show(map_session_data& reader, const Packets& lines, const Lines& known, const Answers& answers) {
    std::map<std::string, uint16> far;
    for (const RelayMessage& reply : answers.replies) {
      for (const Reader& entry : Reader(reply.body).messages(1, most_channels)) {
        far[entry.text(1, CHAN_NAME_LENGTH)] += entry.number<uint16>(2);
      }
    }
    for (const std::string& line : lines) {
      if (const auto channel = known.find(packet_text(line, 4)); channel != known.end()) {
        const auto& [name, members] = channel->second;
        clif_displaymessage(reader.fd, phrase(&reader, line_message, name.c_str(), members + far[name]).c_str());
      } else {
        send_packets(reader.fd, {line});
      }
    }
  }

  CommandAnswers& answers_;
};

}  // namespace mesh
