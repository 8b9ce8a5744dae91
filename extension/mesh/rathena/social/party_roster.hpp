// Shows a party's local members who has joined and who leads, when that changes on another shard.
#pragma once

#include "../travel/proxy_player.hpp"

void clif_parse_PartyChangeLeader(int32 fd, map_session_data* sd);

namespace mesh {

class PartyRoster : public Module {
 public:
  void install() override {
    // The char-server tells nobody of a new leader. The message is only a hint to ask it.
    context.relay.on(Topic::party_leader, [](const RelayMessage& message) {
      const auto party = Reader(message.body).number<int32>(1, 1);
      if (party_search(party) != nullptr) party_request_info(party, 0);
    });
    wrap_at_command("changeleader",
                    [](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
                      int32 result = 0;
                      with_member(*sd, find_remote_player(text), [&] { result = original(fd, sd, command, text); });
                      return result;
                    });
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_PartyChangeLeader, [](PacketHandler original, int32 fd, map_session_data* sd) {
      const std::string_view packet = received_packet(fd);
      const RemotePlayer* remote = context.directory.find_account(packet_field(packet, field_offset(packet, 0), 4));
      with_member(*sd, remote, [&] { original(fd, sd); });
    });
  }

  void sent_frame(Frame& frame) override {
    if (frame.command() == change_leader) changed_.push_back(frame.u32(2));
  }

  /// A batch's messages leave before its frames, so the hint waits for a later batch.
  void scan(const Budget&) override {
    for (const int32 party : std::exchange(announced_, std::exchange(changed_, {}))) {
      context.relay.send(Topic::party_leader, Destination::all(), Writer().number(1, party).bytes());
    }
  }

  void before_frame(Frame& frame) override {
    party_data* party = frame.command() == command::party ? party_search(frame.u32(8)) : nullptr;
    if (party != nullptr) before_ = roster_of(*party);
  }

  void after_frame(const Frame& frame) override {
    const std::optional<Roster> before = std::exchange(before_, std::nullopt);
    party_data* party = before ? party_search(frame.u32(8)) : nullptr;
    map_session_data* member = party != nullptr ? party_getavailablesd(party) : nullptr;
    if (member == nullptr) return;
    const Roster after = roster_of(*party);
    const bool has_new_leader = before->leader != 0 && after.leader != 0 && before->leader != after.leader;
    if (has_new_leader) clif_party_leaderchanged(member, before->leader, after.leader);
    const bool has_remote_newcomer = std::any_of(after.members.begin(), after.members.end(), [&](uint32 character) {
      return before->members.count(character) == 0 && map_charid2sd(character) == nullptr;
    });
    if (has_new_leader || has_remote_newcomer) clif_party_info(*party);
  }

 private:
  static constexpr std::uint16_t change_leader = 0x3029;

  struct Roster {
    /// An account.
    uint32 leader = 0;
    std::set<uint32> members;
  };

  static Roster roster_of(const party_data& party) {
    Roster roster;
    for (const party_member& member : party.party.member) {
      if (member.char_id != 0) roster.members.insert(member.char_id);
      if (member.char_id != 0 && member.leader) roster.leader = member.account_id;
    }
    return roster;
  }

  /// Runs `action` as if `remote` were on this map-server.
  template <typename Action>
  static void with_member(map_session_data& sd, const RemotePlayer* remote, Action action) {
    party_data* party = remote != nullptr ? party_search(sd.status.party_id) : nullptr;
    if (party == nullptr) return action();
    ProxyPlayer member(*remote);
    const int32 index = party_getmemberid(party, member.get());
    if (index < 0) return action();
    member->status.party_id = sd.status.party_id;
    member.list();
    map_session_data* local = std::exchange(party->data[index].sd, member.get());
    action();
    party->data[index].sd = local;
  }

  std::vector<int32> changed_;
  std::vector<int32> announced_;
  std::optional<Roster> before_;
};

}  // namespace mesh
