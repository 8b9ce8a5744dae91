// Party and guild invitations to a player on another shard.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_PartyInvite2(int32 fd, map_session_data* sd);
void clif_parse_ReplyPartyInvite(int32 fd, map_session_data* sd);
void clif_parse_ReplyPartyInvite2(int32 fd, map_session_data* sd);
void clif_parse_GuildInvite2(int32 fd, map_session_data* sd);
void clif_parse_GuildReplyInvite(int32 fd, map_session_data* sd);

namespace mesh {

/// Both shards run rAthena's own checks, each with a proxy for the other player. The invitee's shard takes the
/// inviter's rank from the char-server, and only the invitee's client can accept.
class Invitations : public Module {
 public:
  void install() override {
    for (const Topic topic : {Topic::party_invitation, Topic::guild_invitation}) {
      context.relay.on(topic, [this](const RelayMessage& message) { receive(message); });
    }
    context.relay.on(Topic::invitation_answer, [](const RelayMessage& message) {
      if (addressee_of(message) != nullptr) show_echo(message.target_id(), Reader(message.body), Echo::acknowledgement);
    });
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_PartyInvite2, [](PacketHandler original, int32 fd, map_session_data* sd) {
      invite(Topic::party_invitation, original, fd, *sd);
    });
    wrap_client_packet(&clif_parse_GuildInvite2, [](PacketHandler original, int32 fd, map_session_data* sd) {
      invite(Topic::guild_invitation, original, fd, *sd);
    });
    for (const PacketHandler handler :
         {&clif_parse_ReplyPartyInvite, &clif_parse_ReplyPartyInvite2, &clif_parse_GuildReplyInvite}) {
      const bool is_guild = handler == &clif_parse_GuildReplyInvite;
      wrap_client_packet(handler, [this, is_guild](PacketHandler original, int32 fd, map_session_data* sd) {
        begin_answer(*sd, is_guild);
        original(fd, sd);
        end_answer();
      });
    }
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != party_member_added && frame.command() != guild_member_added) return;
    if (map_session_data* sd = map_id2sd(frame.u32(6))) begin_answer(*sd, frame.command() == guild_member_added);
  }

  void after_frame(const Frame& frame) override {
    end_answer();
    if (frame.command() != command::party && frame.command() != command::guild) return;
    for (Waiting& waiting : std::exchange(waiting_, {})) {
      const bool is_party = waiting.message.topic == Topic::party_invitation;
      const bool is_answer = is_party == (frame.command() == command::party) &&
                             frame.u32(is_party ? 8 : 4) == static_cast<std::uint32_t>(waiting.group);
      if (is_answer && is_loaded(waiting)) {
        deliver(waiting);
      } else {
        waiting_.push_back(std::move(waiting));
      }
    }
  }

  void scan(const Budget&) override {
    while (!waiting_.empty() && gettick() >= waiting_.front().deadline) waiting_.pop_front();
  }

 private:
  static constexpr std::uint16_t party_member_added = 0x3822;
  static constexpr std::uint16_t guild_member_added = 0x3832;
  static constexpr std::size_t most_waiting = 1000;

  /// An invitation waits for the roster, because a copy that this map-server has may be outdated.
  struct Waiting {
    RelayMessage message;
    int32 group;
    t_tick deadline;
  };

  static void invite(Topic topic, PacketHandler original, int32 fd, map_session_data& sd) {
    const RemotePlayer* remote = find_remote_player(packet_text(received_packet(fd), 2, NAME_LENGTH - 1));
    if (remote == nullptr) return original(fd, &sd);
    ProxyPlayer invitee(*remote);
    invitee.list();
    original(fd, &sd);
    const int32 group = topic == Topic::party_invitation ? invitee->party_invite : invitee->guild_invite;
    if (group == 0) return;
    const auto show = [topic, inviter = sd.status.char_id](const Answers& answers) {
      if (!answers.replies.empty()) {
        show_echo(inviter, Reader(answers.replies.front().body), Echo::text | Echo::acknowledgement);
      } else if (map_session_data* sd = map_charid2sd(inviter); sd != nullptr && topic == Topic::party_invitation) {
        clif_party_invite_reply(*sd, "", PARTY_REPLY_OFFLINE);
      }
    };
    const Destination to = Destination::character(remote->character);
    if (!context.relay.ask(topic, to, Writer().number(1, group).bytes(), sd.status.char_id, show)) show({});
  }

  static bool is_loaded(const Waiting& invitation) {
    return invitation.message.topic == Topic::party_invitation ? party_search(invitation.group) != nullptr
                                                               : guild_search(invitation.group) != nullptr;
  }

  void receive(const RelayMessage& message) {
    const Waiting invitation{message, Reader(message.body).number<int32>(1, 1), gettick() + Relay::timeout};
    if (addressee_of(message) == nullptr) return;
    require(waiting_.size() < most_waiting, "1,000 invitations are waiting for the char-server");
    waiting_.push_back(invitation);
    if (message.topic == Topic::party_invitation) {
      party_request_info(invitation.group, 0);
    } else {
      guild_request_info(invitation.group);
    }
  }

  /// Older versions make some checks, such as that of `@noask`, in the packet's handler.
  static void deliver(const Waiting& invitation) {
    const RelayMessage& message = invitation.message;
    map_session_data* invitee = addressee_of(message);
    if (invitee == nullptr) return;
    ProxyPlayer inviter(actor_of(message));
    if (message.topic == Topic::party_invitation) {
      party_data& party = *party_search(invitation.group);
      inviter->status.party_id = invitation.group;
      if (const int32 index = party_getmemberid(&party, inviter.get()); index >= 0) {
        map_session_data* local = std::exchange(party.data[index].sd, inviter.get());
        inviter.receive(&clif_parse_PartyInvite2, packet_with_name(*invitee));
        party.data[index].sd = local;
      }
    } else {
      inviter->status.guild_id = invitation.group;
      inviter->guild = guild_search(invitation.group);
      if (guild_getindex(inviter->guild->guild, message.account, message.actor) >= 0) {
        inviter.receive(&clif_parse_GuildInvite2, packet_with_name(*invitee));
      }
    }
    context.relay.reply(message, Echo::encode(inviter.take_packets()).bytes());
  }

  void begin_answer(const map_session_data& invitee, bool is_guild) {
    const std::uint32_t account = is_guild ? invitee.guild_invite_account : invitee.party_invite_account;
    const RemotePlayer* remote = account != 0 ? context.directory.find_account(account) : nullptr;
    if (remote == nullptr) return;
    inviter_.emplace(*remote).list();
    invitee_ = invitee.status.char_id;
  }

  void end_answer() {
    if (!inviter_) return;
    const Writer answer = Echo::encode(inviter_->take_packets());
    const Destination to = Destination::character((*inviter_)->status.char_id);
    inviter_.reset();
    if (!answer.empty()) context.relay.send(Topic::invitation_answer, to, answer.bytes(), invitee_);
  }

  std::deque<Waiting> waiting_;
  /// While rAthena handles an answer.
  std::optional<ProxyPlayer> inviter_;
  std::uint32_t invitee_ = 0;
};

}  // namespace mesh
