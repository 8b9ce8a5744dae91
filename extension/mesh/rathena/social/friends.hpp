// Friend requests, their answers and removals between players on different shards.
#pragma once

#include "friend_notices.hpp"

void clif_parse_FriendsListAdd(int32 fd, map_session_data* sd);
void clif_parse_FriendsListReply(int32 fd, map_session_data* sd);
void clif_parse_FriendsListRemove(int32 fd, map_session_data* sd);

namespace mesh {

/// Each shard runs rAthena's handler with a proxy for the other player, and so changes only its own player's list.
class Friends : public Module {
 public:
  void install() override {
    context.relay.serve(Topic::friend_request, &receive_request);
    context.relay.on(Topic::friend_answer, &receive_answer);
    context.relay.on(Topic::friend_removal, &receive_removal);
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_FriendsListAdd, &request);
    wrap_client_packet(&clif_parse_FriendsListReply, &answer);
    wrap_client_packet(&clif_parse_FriendsListRemove, &remove);
  }

 private:
  /// No client version has moved these two packets.
  static constexpr std::uint16_t answer_packet = 0x208;
  static constexpr std::uint16_t removal_packet = 0x203;

  static std::string build(std::uint16_t id, std::initializer_list<std::uint32_t> fields) {
    std::string packet = little_endian(id).substr(0, 2);
    for (const std::uint32_t field : fields) packet += little_endian(field);
    return packet;
  }

  static void request(PacketHandler original, int32 fd, map_session_data* sd) {
    const std::string_view packet = received_packet(fd);
    const RemotePlayer* remote = find_remote_player(packet_text(packet, field_offset(packet, 0), NAME_LENGTH - 1));
    if (remote == nullptr) return original(fd, sd);
    ProxyPlayer other(*remote);
    other.list();
    original(fd, sd);
    if (other->friend_req == 0) return;
    const auto show = [character = sd->status.char_id](const Answers& answers) {
      if (!answers.replies.empty()) return show_echo(character, Reader(answers.replies.front().body), Echo::text);
      if (map_session_data* sd = map_charid2sd(character)) clif_displaymessage(sd->fd, msg_txt(sd, 3));
    };
    const Destination to = Destination::character(remote->character);
    if (!context.relay.ask(Topic::friend_request, to, {}, sd->status.char_id, show)) show({});
  }

  static std::string receive_request(const RelayMessage& message) {
    const map_session_data* sd = addressee_of(message);
    if (sd == nullptr) return {};
    ProxyPlayer other(actor_of(message));
    other.receive(&clif_parse_FriendsListAdd, packet_with_name(*sd));
    return Echo::encode(other.take_packets()).bytes();
  }

  static void answer(PacketHandler original, int32 fd, map_session_data* sd) {
    const std::string_view packet = received_packet(fd);
    const RemotePlayer* remote = context.directory.find_account(packet_field(packet, field_offset(packet, 0), 4));
    if (remote == nullptr || static_cast<std::uint32_t>(sd->friend_req) != remote->character) return original(fd, sd);
    const bool accepts = packet_field(packet, field_offset(packet, 2), 4) != 0;
    if (accepts && battle_config.friend_auto_add && !has_friend(*sd, remote->character)) settle(*sd, *remote, true);
    sd->friend_req = 0;
    context.relay.send(Topic::friend_answer, Destination::character(remote->character),
                       Writer().flag(1, accepts).bytes(), sd->status.char_id);
  }

  static void receive_answer(const RelayMessage& message) {
    const bool accepts = Reader(message.body).flag(1);
    map_session_data* sd = addressee_of(message);
    if (sd == nullptr || static_cast<std::uint32_t>(sd->friend_req) != message.actor) return;
    settle(*sd, actor_of(message), accepts);
    sd->friend_req = 0;
  }

  /// Gives a local player the answer of `remote`, and so adds `remote` to the player's list or not.
  static void settle(const map_session_data& sd, const RemotePlayer& remote, bool accepts) {
    ProxyPlayer other(remote);
    other->friend_req = sd.status.char_id;
    // With this entry rAthena adds nothing to the proxy's list, and counts no achievement for it.
    other->status.friends[0].char_id = sd.status.char_id;
    other.receive(&clif_parse_FriendsListReply,
                  build(answer_packet, {sd.status.account_id, sd.status.char_id, accepts ? 1u : 0u}));
  }

  static void remove(PacketHandler original, int32 fd, map_session_data* sd) {
    const std::string_view packet = received_packet(fd);
    const std::uint32_t character = packet_field(packet, field_offset(packet, 1), 4);
    const bool was_friend = has_friend(*sd, character);
    original(fd, sd);
    if (!was_friend || has_friend(*sd, character) || context.directory.find_character(character) == nullptr) return;
    context.relay.send(Topic::friend_removal, Destination::character(character), {}, sd->status.char_id);
  }

  static void receive_removal(const RelayMessage& message) {
    const map_session_data* sd = addressee_of(message);
    if (sd == nullptr) return;
    ProxyPlayer other(actor_of(message));
    other->status.friends[0].account_id = sd->status.account_id;
    other->status.friends[0].char_id = sd->status.char_id;
    other.receive(&clif_parse_FriendsListRemove, build(removal_packet, {sd->status.account_id, sd->status.char_id}));
  }
};

}  // namespace mesh
