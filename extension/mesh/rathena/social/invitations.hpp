// Party and guild invitations to a player on another shard, and answers to such a player's requests.
#pragma once

#include "party_news.hpp"

void clif_parse_PartyInvite2(int32 fd, map_session_data* sd);
void clif_parse_PartyInvite(int32 fd, map_session_data* sd);
void clif_parse_partybooking_join(int32 fd, map_session_data* sd);
void clif_parse_partybooking_reply(int32 fd, map_session_data* sd);
void clif_parse_ReplyPartyInvite(int32 fd, map_session_data* sd);
void clif_parse_ReplyPartyInvite2(int32 fd, map_session_data* sd);
void clif_parse_GuildInvite2(int32 fd, map_session_data* sd);
void clif_parse_GuildInvite(int32 fd, map_session_data* sd);
void clif_parse_GuildReplyAlliance(int32 fd, map_session_data* sd);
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
    wrap_invitation(&clif_parse_PartyInvite, Topic::party_invitation, Naming::account);
    wrap_invitation(&clif_parse_PartyInvite2, Topic::party_invitation, Naming::name);
    wrap_invitation(&clif_parse_GuildInvite, Topic::guild_invitation, Naming::account);
    wrap_invitation(&clif_parse_GuildInvite2, Topic::guild_invitation, Naming::name);
    wrap_answer(&clif_parse_ReplyPartyInvite, &map_session_data::party_invite_account);
    wrap_answer(&clif_parse_ReplyPartyInvite2, &map_session_data::party_invite_account);
    wrap_answer(&clif_parse_GuildReplyInvite, &map_session_data::guild_invite_account);
    wrap_answer(&clif_parse_GuildReplyAlliance, &map_session_data::guild_alliance_account);
    wrap_client_packet(&clif_parse_partybooking_join, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      const std::uint32_t leader = packet_field(received_packet(fd), 2, 4);
      if (context.directory.find_character(leader) != nullptr) applications_[sd->status.char_id].insert(leader);
      original(fd, sd);
    });
    wrap_client_packet(&clif_parse_partybooking_reply, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      answer_application(original, fd, *sd);
    });
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != party_member_added && frame.command() != guild_member_added) return;
    const map_session_data* sd = map_id2sd(frame.u32(6));
    if (sd == nullptr) return;
    begin_answer(*sd, frame.command() == guild_member_added ? sd->guild_invite_account : sd->party_invite_account);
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
    for (auto entry = applications_.begin(); entry != applications_.end();) {
      entry = map_charid2sd(entry->first) == nullptr ? applications_.erase(entry) : std::next(entry);
    }
  }

 private:
  static constexpr std::uint16_t party_member_added = 0x3822;
  static constexpr std::uint16_t guild_member_added = 0x3832;
  static constexpr std::size_t most_waiting = 1000;

  /// An invitation waits for the roster, because a copy that this map-server has may be outdated.
  struct Waiting {
    RelayMessage message;
    int32 group;
    bool answers_application;
    t_tick deadline;
  };

  static void wrap_invitation(PacketHandler handler, Topic topic, Naming::Kind kind) {
    wrap_client_packet(handler, [topic, kind](PacketHandler original, int32 fd, map_session_data* sd) {
      const RemotePlayer* remote = Naming{kind, 2}.remote_player(received_packet(fd));
      remote != nullptr ? invite(topic, *remote, original, fd, *sd) : original(fd, sd);
    });
  }

  void wrap_answer(PacketHandler handler, int32 map_session_data::* asker) {
    wrap_client_packet(handler, [this, asker](PacketHandler original, int32 fd, map_session_data* sd) {
      begin_answer(*sd, sd->*asker);
      original(fd, sd);
      end_answer();
    });
  }

  /// A leader's consent to a request from the adventurer agency travels as an invitation.
  void answer_application(PacketHandler original, int32 fd, map_session_data& sd) {
    const std::string_view packet = received_packet(fd);
    begin_answer(sd, packet_field(packet, 6, 4));
    // This keeps rAthena from adding the proxy to the party.
    if (asker_) (*asker_)->party_joining = true;
    original(fd, &sd);
    if (!end_answer() || packet_field(packet, 10, 1) == 0) return;
    context.relay.send(Topic::party_invitation, Destination::character(packet_field(packet, 2, 4)),
                       Writer().number(1, sd.status.party_id).flag(2, true).bytes(), sd.status.char_id);
  }

  static void invite(Topic topic, const RemotePlayer& remote, PacketHandler original, int32 fd, map_session_data& sd) {
    ProxyPlayer invitee(remote);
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
    const Destination to = Destination::character(remote.character);
    if (!context.relay.ask(topic, to, Writer().number(1, group).bytes(), sd.status.char_id, show)) show({});
  }

  static bool is_loaded(const Waiting& invitation) {
    return invitation.message.topic == Topic::party_invitation ? party_search(invitation.group) != nullptr
                                                               : guild_search(invitation.group) != nullptr;
  }

  void receive(const RelayMessage& message) {
    const Reader body(message.body);
    const Waiting invitation{message, body.number<int32>(1, 1), body.flag(2), gettick() + Relay::timeout};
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
  void deliver(const Waiting& invitation) {
    const RelayMessage& message = invitation.message;
    map_session_data* invitee = addressee_of(message);
    if (invitee == nullptr) return;
    ProxyPlayer inviter(actor_of(message));
    if (message.topic == Topic::party_invitation) {
      as_member(*party_search(invitation.group), inviter, [&](const party_member& entry) {
        const bool has_applied =
            invitation.answers_application && applications_[invitee->status.char_id].erase(message.actor) > 0;
        if (has_applied && entry.leader) return party_join(either(*invitee), invitation.group);
        inviter.receive(&clif_parse_PartyInvite2, packet_with_name(*invitee));
      });
    } else {
      inviter->status.guild_id = invitation.group;
      inviter->guild = guild_search(invitation.group);
      if (guild_getindex(inviter->guild->guild, message.account, message.actor) >= 0) {
        inviter.receive(&clif_parse_GuildInvite2, packet_with_name(*invitee));
      }
    }
    context.relay.reply(message, Echo::encode(inviter.take_packets()).bytes());
  }

  void begin_answer(const map_session_data& answerer, std::uint32_t account) {
    const RemotePlayer* remote = account != 0 ? context.directory.find_account(account) : nullptr;
    if (remote == nullptr) return;
    asker_.emplace(*remote).list();
    (*asker_)->guild = guild_search(remote->guild);
    answerer_ = answerer.status.char_id;
  }

  /// Returns whether an answer is on its way to another shard.
  bool end_answer() {
    if (!asker_) return false;
    const Writer answer = Echo::encode(asker_->take_packets());
    const Destination to = Destination::character((*asker_)->status.char_id);
    asker_.reset();
    return !answer.empty() && context.relay.send(Topic::invitation_answer, to, answer.bytes(), answerer_);
  }

  std::deque<Waiting> waiting_;
  /// The leaders on other shards whom each local character has asked for a place. Only they need no further consent.
  std::map<std::uint32_t, std::set<std::uint32_t>> applications_;
  /// While rAthena handles an answer.
  std::optional<ProxyPlayer> asker_;
  std::uint32_t answerer_ = 0;
};

}  // namespace mesh
