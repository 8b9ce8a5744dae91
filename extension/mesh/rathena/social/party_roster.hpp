// Shows a party's local members who has joined, logged in or become the leader, when that happens on another shard.
#pragma once

#include "party_news.hpp"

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
    if (frame.command() == member_state && frame.u8(14) != 0) show_login(frame);
    if (frame.command() == command::party) correct_jobs(frame);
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
    if (has_new_leader) clif_party_info(*party);
    for (const uint32 character : after.members) {
      if (before->members.count(character) > 0 || map_charid2sd(character) != nullptr) continue;
      // The newcomer's shard introduces it for the roster, and again for the answer that only it gets.
      introduce_member(*party, character);
      clif_party_info(*party);
      introduce_member(*party, character);
    }
  }

 private:
  static constexpr std::uint16_t change_leader = 0x3029;
  static constexpr std::uint16_t member_state = 0x3825;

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

  static void show_login(const Frame& frame) {
    party_data* party = party_search(frame.u32(2));
    if (party == nullptr) return;
    for (const party_member& member : party->party.member) {
      if (member.char_id == frame.u32(10) && !member.online) introduce_member(*party, member.char_id);
    }
  }

  /// The char-server's roster has the job with which a member joined, and shards get it again at crossings.
  static void correct_jobs(Frame& frame) {
    for (std::size_t index = 0; index < MAX_PARTY && frame.size() == 8 + sizeof(party); ++index) {
      const std::size_t entry = 8 + offsetof(party, member) + index * sizeof(party_member);
      const uint32 character = frame.u32(entry + offsetof(party_member, char_id));
      const map_session_data* sd = map_charid2sd(character);
      const RemotePlayer* remote = context.directory.find_character(character);
      if (sd == nullptr && (remote == nullptr || !job_db.exists(remote->job))) continue;
      frame.set(entry + offsetof(party_member, class_), sd != nullptr ? sd->status.class_ : remote->job, 2);
    }
  }

  /// Runs `action` as if `remote` were on this map-server.
  template <typename Action>
  static void with_member(map_session_data& sd, const RemotePlayer* remote, Action action) {
    party_data* party = remote != nullptr ? party_search(sd.status.party_id) : nullptr;
    if (party == nullptr) return action();
    ProxyPlayer member(*remote);
    member.list();
    if (!as_member(*party, member, [&](party_member&) { action(); })) action();
  }

  std::vector<int32> changed_;
  std::vector<int32> announced_;
  std::optional<Roster> before_;
};

}  // namespace mesh
