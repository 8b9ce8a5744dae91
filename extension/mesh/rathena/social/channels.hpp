// Chat channels that span all shards.
#pragma once

#include "../../pure/commands/command_line.hpp"
#include "../travel/proxy_player.hpp"
#include "channel_definition.hpp"

void clif_parse_GlobalMessage(int32 fd, map_session_data* sd);
void clif_parse_WisMessage(int32 fd, map_session_data* sd);

namespace mesh {

/// Every shard has its own copy of a channel, with its own members. A shard publishes the channels that are in use on
/// it, and the others create what they lack. Only an owner's or administrator's command changes an existing copy.
class Channels : public Module {
 public:
  void install() override {
    context.relay.on(Topic::channel_message, &receive_message);
    context.relay.on(Topic::channel_command, [this](const RelayMessage& message) { receive_command(message); });
    context.relay.on(Topic::channel_list, [this](const RelayMessage& message) { receive_list(message); });
    context.relay.on(Topic::hello, [this](const RelayMessage&) { published_.clear(); });
    wrap_at_command("channel", [this](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command,
                                      const char* text) { return run_command(original, fd, *sd, command, text); });
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_GlobalMessage, [](PacketHandler original, int32 fd, map_session_data* sd) {
      if (sd->gcbind == nullptr) return original(fd, sd);
      speak(original, fd, *sd, std::string("#") + sd->gcbind->name);
    });
    wrap_client_packet(&clif_parse_WisMessage, [](PacketHandler original, int32 fd, map_session_data* sd) {
      const std::string_view packet = received_packet(fd);
      const std::string target = packet_text(packet, field_offset(packet, 1), NAME_LENGTH - 1);
      begins_with(target, "#") ? speak(original, fd, *sd, target) : original(fd, sd);
    });
  }

  void scan(const Budget&) override {
    mirror();
    Writer list;
    each_channel([&](const Channel& channel) {
      if (db_size(channel.users) == 0 || channel.type != CHAN_TYPE_PRIVATE) return;
      const Writer definition = ChannelDefinition::encode(channel);
      if (list.size() + definition.size() <= most_list_bytes) {
        list.message(1, definition);
      } else {
        report_limit(std::string("private channels have more than 50,000 bytes of settings, so #") + channel.name +
                     " is not shared");
      }
    });
    context.relay.publish(Topic::channel_list, "channels", list.bytes());
  }

 private:
  static constexpr std::size_t most_list_bytes = 50000;
  static constexpr std::uint16_t coloured_text = 0x2c1;
  static constexpr t_tick longest_withdrawal = 2000;

  /// The speaker hears the message too, which shows that rAthena has accepted it.
  static void speak(PacketHandler original, int32 fd, map_session_data& sd, std::string name) {
    const uint32 character = sd.status.char_id;
    const Packets packets = watch_packets(fd, [&] { original(fd, &sd); });
    if (context.directory.size() == 0 || map_charid2sd(character) != &sd) return;
    const Channel* channel = channel_name2channel(name.data(), &sd, 0);
    if (channel == nullptr || channel->type == CHAN_TYPE_MAP) return;
    const std::string start = std::string(channel->alias) + " " + sd.status.name + " : ";
    for (const std::string& packet : packets) {
      const std::string line = packet_id(packet) == coloured_text ? packet_text(packet, 12) : "";
      if (!begins_with(line, start)) continue;
      Writer body;
      body.text(1, channel->name).text(2, line.substr(start.size())).number(3, packet_field(packet, 8, 4));
      body.number(4, channel->type == CHAN_TYPE_ALLY ? channel->gid : 0);
      context.relay.send(Topic::channel_message, Destination::all(), body.bytes(), character);
    }
  }

  static void receive_message(const RelayMessage& message) {
    const Reader body(message.body);
    const std::string text = body.text(2, CHAT_SIZE_MAX);
    const auto guild = body.number<int32>(4);
    Channel* channel = guild != 0 ? &channel_config.ally_tmpl : find_channel(body.text(1, CHAN_NAME_LENGTH - 1));
    if (channel == nullptr || !may_speak(*channel, message)) return;
    const char* alias = channel->alias[0] != '\0' ? channel->alias : channel->name;
    const std::string line = (alias + (" " + message.actor_name) + " : " + text).substr(0, CHAT_SIZE_MAX - 13);
    const unsigned long colour = channel->opt & CHAN_OPT_COLOR_OVERRIDE ? body.number<uint32>(3) : channel->color;
    if (guild == 0) return clif_channel_msg(channel, line.c_str(), colour);
    if (!is_member(message, guild)) return;
    // Allies join a guild's channel only where the guild has members, so the listeners are collected here.
    Channel listeners{};
    listeners.users = idb_alloc(DB_OPT_BASE);
    each_local_player([&](map_session_data& sd) {
      if (hears_allies_of(guild, sd)) idb_put(listeners.users, sd.status.char_id, &sd);
    });
    clif_channel_msg(&listeners, line.c_str(), colour);
    db_destroy(listeners.users);
  }

  static bool may_speak(Channel& channel, const RelayMessage& message) {
    const auto group = player_group_db.find(message.group);
    if (group != nullptr && group->has_permission(PC_PERM_CHANNEL_ADMIN)) return true;
    return (channel.opt & CHAN_OPT_CAN_CHAT) && channel_pccheckgroup(&channel, message.group) &&
           (channel.banned == nullptr || !idb_exists(channel.banned, message.actor));
  }

  /// An allied guild may not be loaded here. Then only the speaker's shard can tell.
  static bool is_member(const RelayMessage& message, int32 guild) {
    const auto known = guild_search(guild);
    return known != nullptr ? guild_getindex(known->guild, message.account, message.actor) >= 0
                            : actor_of(message).guild == guild;
  }

  static bool changes_channel(const std::string& text) {
    static const std::set<std::string> actions{"ban", "delete", "kick", "setcolor", "setopt", "unban", "unbanall"};
    return actions.count(lower_case(CommandLine::first_word(text))) > 0;
  }

  static std::string channel_in(const std::string& text) {
    const std::string word = CommandLine::first_word(CommandLine::after_words(text, 1));
    return begins_with(word, "#") ? word.substr(1) : "";
  }

  int32 run_command(AtCommandFunc original, int32 fd, map_session_data& sd, const char* command, const char* text) {
    mirror();
    const std::string name = channel_in(text);
    if (!changes_channel(text) || find_channel(name) == nullptr) return original(fd, &sd, command, text);
    std::optional<ProxyPlayer> other;
    if (const RemotePlayer* remote = find_remote_player(CommandLine::after_words(text, 2))) {
      other.emplace(*remote).list();
    }
    const int32 result = original(fd, &sd, command, text);
    if (find_channel(name) == nullptr && lower_case(CommandLine::first_word(text)) == "delete") {
      deleted_[name] = gettick() + longest_withdrawal;
    }
    if (result >= 0 && map_charid2sd(sd.status.char_id) == &sd && context.directory.size() > 0) {
      context.relay.send(Topic::channel_command, Destination::all(), Writer().text(1, text).bytes(), sd.status.char_id);
    }
    return result;
  }

  /// rAthena checks that the actor owns the channel or administers channels.
  void receive_command(const RelayMessage& message) {
    const std::string text = Reader(message.body).text(1, CHAT_SIZE_MAX - 1);
    require(changes_channel(text), "it does not change a channel");
    Channel* channel = find_channel(channel_in(text));
    AtCommandFunc* command = at_command_slot("channel");
    ProxyPlayer actor(actor_of(message));
    if (channel == nullptr || command == nullptr || !pc_can_use_command(actor.get(), "channel", COMMAND_ATCOMMAND)) {
      return;
    }
    actor->stealth = true;
    channel_join(channel, actor.get());
    (*command)(actor->fd, actor.get(), "@channel", text.c_str());
    if (actor->channel_count > 0) channel_clean(actor->channels[0], actor.get(), 1);
  }

  void receive_list(const RelayMessage& message) {
    require(message.route == Route::shard, "it is not published by a shard");
    std::vector<ChannelDefinition> list;
    for (const Reader& entry : Reader(message.body).messages(1, most_list_bytes)) {
      require(!list.emplace_back(entry).is_public(), "a player's channel is public");
    }
    published_[message.source] = std::move(list);
    if (message.body.empty()) published_.erase(message.source);
    mirror();
  }

  /// rAthena deletes a private channel when its last local member leaves, although other shards may have members.
  void mirror() {
    for (auto entry = deleted_.begin(); entry != deleted_.end();) {
      entry = gettick() >= entry->second ? deleted_.erase(entry) : std::next(entry);
    }
    std::set<const Channel*> in_use;
    for (const auto& [server, list] : published_) {
      for (const ChannelDefinition& definition : list) {
        if (deleted_.count(definition.name()) == 0) in_use.insert(definition.create());
      }
    }
    std::vector<Channel*> unused;
    each_channel([&](Channel& channel) {
      if (in_use.count(&channel) > 0) mirrored_.insert(channel.name);
      if (in_use.count(&channel) > 0 || mirrored_.erase(channel.name) == 0) return;
      if (channel.type == CHAN_TYPE_PRIVATE && db_size(channel.users) == 0) unused.push_back(&channel);
    });
    for (Channel* channel : unused) channel_delete(channel, false);
  }

  /// By map-server.
  std::map<std::uint32_t, std::vector<ChannelDefinition>> published_;
  std::set<std::string> mirrored_;
  /// Until other shards have withdrawn them.
  std::map<std::string, t_tick> deleted_;
};

}  // namespace mesh
