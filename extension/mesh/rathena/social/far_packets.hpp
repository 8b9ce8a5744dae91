// Client packets that name a player who is on another shard.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_Check(int32 fd, map_session_data* sd);
void clif_parse_GMKick(int32 fd, map_session_data* sd);
void clif_parse_GMRecall2(int32 fd, map_session_data* sd);
void clif_parse_GMRemove2(int32 fd, map_session_data* sd);
void clif_parse_GMReqNoChat(int32 fd, map_session_data* sd);
void clif_parse_GuildExpulsion(int32 fd, map_session_data* sd);
void clif_parse_Mail_Receiver_Check(int32 fd, map_session_data* sd);
void clif_parse_macro_reporter_ack(int32 fd, map_session_data* sd);
void clif_parse_partybooking_join(int32 fd, map_session_data* sd);

namespace mesh {

class FarPackets : public Module {
 public:
  void install() override {
    context.relay.serve(Topic::client_packet, [this](const RelayMessage& message) { return receive(message); });
  }

  void baseline() override {
    for (const Rule& rule : rules) {
      const auto ids =
          wrap_client_packet(rule.handler, [&rule](PacketHandler original, int32 fd, map_session_data* sd) {
            const RemotePlayer* named = rule.naming.remote_player(received_packet(fd));
            if (named == nullptr || !rule.permits(*sd)) return original(fd, sd);
            if (rule.method == Method::command) return give_command(rule, *sd, named->name);
            if (rule.method != Method::here) return forward(rule, *sd, *named);
            ProxyPlayer other(*named);
            other.list();
            original(fd, sd);
          });
      for (const std::uint16_t id : ids) by_id_[id] = &rule;
    }
  }

 private:
  enum class Method {
    /// The handler only reads what the directory has, so it gets a proxy for the named player.
    here,
    /// The handler runs on the named player's shard, with a proxy for the sender.
    there,
    there_from_class_0,
    /// The handler would give an `@` command, which finds the player by itself.
    command,
  };

  struct Rule {
    PacketHandler handler;
    Naming naming;
    Method method;
    /// The `@` command, or the name of a missed call.
    const char* command;
    /// Without it, the handler refuses at once.
    std::optional<e_pc_permission> permission;

    bool permits(map_session_data& sd) const { return !permission || pc_has_permission(&sd, *permission); }
  };

  static constexpr Rule rules[] = {
      {&clif_parse_Mail_Receiver_Check, {Naming::name, 2}, Method::here, "", {}},
      {&clif_parse_GuildExpulsion, {Naming::account, 6}, Method::here, "", {}},
      {&clif_parse_partybooking_join, {Naming::account, 6}, Method::there, "", {}},
      {&clif_parse_Check, {Naming::name, 2}, Method::there, "", PC_PERM_USE_CHECK},
      {&clif_parse_macro_reporter_ack,
       {Naming::account, 2},
       Method::there_from_class_0,
       "macro_detector",
       PC_PERM_MACRO_DETECT},
      {&clif_parse_GMKick, {Naming::account, 2}, Method::command, "kick", {}},
      {&clif_parse_GMRecall2, {Naming::account, 2}, Method::command, "recall", {}},
      {&clif_parse_GMRemove2, {Naming::account, 2}, Method::command, "jumpto", {}},
      {&clif_parse_GMReqNoChat, {Naming::account, 2}, Method::command, "mute", {}},
  };

  static void give_command(const Rule& rule, map_session_data& sd, const std::string& name) {
    std::string text = atcommand_symbol + std::string(rule.command) + " ";
    if (rule.handler == &clif_parse_GMReqNoChat) {
      enum Kind : std::uint32_t { pardon, penalty, own_penalty };
      const std::string_view packet = received_packet(sd.fd);
      if (packet_field(packet, 6, 1) == own_penalty) return;
      text += (packet_field(packet, 6, 1) == pardon ? "-" : "") + std::to_string(packet_field(packet, 7, 2)) + " ";
    }
    is_atcommand(sd.fd, &sd, (text + name).c_str(), 1);
  }

  static void forward(const Rule& rule, map_session_data& sd, const RemotePlayer& named) {
    if (rule.method == Method::there_from_class_0 && context.relay.trust_class() != 0) {
      context.relay.miss(rule.command, "", mapindex_id2name(sd.mapindex), named.name);
      return rule.handler(sd.fd, &sd);
    }
    const auto show = [sender = sd.status.char_id](const Answers& answers) {
      for (const RelayMessage& reply : answers.replies) {
        show_echo(sender, Reader(reply.body), Echo::text | Echo::acknowledgement);
      }
    };
    const Destination to = Destination::character(named.character);
    context.relay.ask(Topic::client_packet, to, received_packet(sd.fd), sd.status.char_id, show);
  }

  std::string receive(const RelayMessage& message) const {
    const auto found = by_id_.find(packet_id(message.body));
    require(found != by_id_.end() && packet_db[found->first].len == static_cast<int32>(message.body.size()),
            "it is not a packet that names a player");
    const Rule& rule = *found->second;
    require(rule.method == Method::there || (rule.method == Method::there_from_class_0 && message.trust_class == 0),
            "its host may not forward this packet");
    if (addressee_of(message) == nullptr) return {};
    ProxyPlayer sender(actor_of(message));
    sender.receive(rule.handler, message.body);
    return Echo::encode(sender.take_packets()).bytes();
  }

  std::map<std::uint16_t, const Rule*> by_id_;
};

}  // namespace mesh
