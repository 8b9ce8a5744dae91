// Lets players on any shard use the battleground queues, which are kept on the arenas' shards.
#pragma once

#include "../players/session_listeners.hpp"
#include "../scripts/other_shards.hpp"
#include "../travel/door_changes.hpp"
#include "battleground_types.hpp"
#include "queue_record.hpp"

void clif_parse_bg_queue_apply_request(int32 fd, map_session_data* sd);
void clif_parse_bg_queue_lobby_reply(int32 fd, map_session_data* sd);

namespace mesh {

class BattlegroundQueues : public Module {
 public:
  BattlegroundQueues(const ScriptParts& scripts, TeamExits& exits) : scripts_(scripts), arena_(exits) {}

  void install() override {
    types_.install();
    context.relay.on(Topic::queue_request, [this](const RelayMessage& message) { receive_request(message); });
    context.relay.on(Topic::queue_news, [this](const RelayMessage& message) { receive_news(message); });
    context.relay.on(Topic::queue_members, [this](const RelayMessage& message) { receive_members(message); });
    context.relay.on(Topic::hello, [this](const RelayMessage&) { queued_.clear(); });
    SessionListeners::on_departure.push_back(
        [this](map_session_data& sd) { arena_.depart(sd, DoorChanges::is_under_way()); });
  }

  void baseline() override {
    BattlegroundTypes::publish();
    wrap_client_packet(&clif_parse_bg_queue_apply_request,
                       [this](PacketHandler original, int32 fd, map_session_data* sd) { apply(original, fd, *sd); });
    wrap(&clif_parse_bg_queue_cancel_request, QueueAction::cancel);
    wrap(&clif_parse_bg_queue_lobby_reply, QueueAction::accept);
    if (packet_db[count_packet].len == 2 + NAME_LENGTH) wrap(packet_db[count_packet].func, QueueAction::count);
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::players) return;
    queue_records_.restore(restoration, scripts_, [this](const std::string& name, const Reader& value) {
      QueueRecord::restore(require_number<int32>(name), value, arena_);
    });
    consent_records_.restore(restoration, scripts_, [this](const std::string& name, const Reader& value) {
      require(consents_.size() < most_restored_consents, "5,000 players have accepted an invitation");
      consents_.emplace(require_number<std::uint32_t>(name), to_tick(value.time(1)));
    });
  }

  void checkpoint() override {
    std::map<std::string, Writer> queues;
    for (const auto& queue : bg_queues) queues[std::to_string(queue->id)] = QueueRecord::encode(*queue, arena_);
    queue_records_.replace_all(queues);
    std::map<std::string, Writer> consents;
    for (const auto& [character, end] : consents_) consents[std::to_string(character)].number(1, to_unix(end));
    consent_records_.replace_all(consents);
  }

  void after_frame(const Frame& frame) override {
    if (const map_session_data* sd = new_login_in(frame)) arena_.end_login(sd->status.char_id);
  }

  /// For a player without a client, whose crossing counts as a logout.
  void sent_frame(Frame& frame) override {
    if (map_session_data* sd = crossing_player(frame)) arena_.depart(*sd, false);
  }

  void before_timers(std::int64_t now) override { arena_.before_timers(now); }

  void after_timers() override { arena_.end_round(); }

  void scan(const Budget&) override {
    arena_.publish_members();
    for (auto entry = consents_.begin(); entry != consents_.end();) {
      entry = gettick() >= entry->second ? consents_.erase(entry) : std::next(entry);
    }
    for (auto entry = orphans_.begin(); entry != orphans_.end();) {
      const bool is_lost = gettick() >= entry->second;
      if (map_session_data* sd = is_lost ? map_charid2sd(entry->first) : nullptr) clif_bg_queue_entry_init(sd);
      entry = is_lost ? orphans_.erase(entry) : std::next(entry);
    }
  }

 private:
  static constexpr std::uint16_t count_packet = 0x90a;
  static constexpr std::uint16_t result_packet = 0x8d8;
  static constexpr std::uint16_t cancellation_packet = 0x8db;
  static constexpr std::uint32_t as_party = 2;
  static constexpr std::uint32_t as_guild = 4;
  static constexpr t_tick delay_after_leaving = 60000;
  /// Long enough for a takeover of the arena's shard, which then waits for members and invites them again.
  static constexpr t_tick longest_consent = 180000;
  static constexpr t_tick longest_takeover = 60000;
  static constexpr std::size_t most_restored_consents = 5000;

  bool is_queued_elsewhere(std::uint32_t character) const {
    return orphans_.count(character) > 0 || std::any_of(queued_.begin(), queued_.end(), [&](const auto& shard) {
             return shard.second.count(character) > 0;
           });
  }

  static Writer request(QueueAction action, const std::string& name) {
    return Writer()
        .number(queue_field::action, static_cast<std::uint8_t>(action))
        .text(queue_field::battleground, name);
  }

  static void start_delay(map_session_data& sd) {
    sc_start(nullptr, &block(sd), SC_ENTRY_QUEUE_APPLY_DELAY, 100, 1, delay_after_leaving);
  }

  /// Every shard hears these requests, because the player may cross before the battle starts.
  void wrap(PacketHandler handler, QueueAction usual) {
    wrap_client_packet(handler, [this, usual](PacketHandler original, int32 fd, map_session_data* sd) {
      const std::string_view packet = received_packet(fd);
      const bool is_reply = usual == QueueAction::accept;
      const QueueAction action = is_reply && packet_field(packet, 2, 1) != 1 ? QueueAction::decline : usual;
      const std::string name = packet_text(packet, is_reply ? 3 : 2, NAME_LENGTH - 1);
      if (action == QueueAction::accept) {
        note_consent(sd->status.char_id, name);
        arena_.note_acceptance(*sd);
      }
      if (!is_queued_elsewhere(sd->status.char_id)) return original(fd, sd);
      if (action == QueueAction::decline) start_delay(*sd);
      context.relay.send(Topic::queue_request, Destination::all(), request(action, name).bytes(), sd->status.char_id);
    });
  }

  void note_consent(std::uint32_t character, const std::string& name) {
    const auto type = bg_search_name(name.c_str());
    if (type != nullptr) consents_[character] = gettick() + longest_consent + t_tick{type->start_delay} * 1000;
  }

  void apply(PacketHandler original, int32 fd, map_session_data& sd) {
    const std::string_view packet = received_packet(fd);
    const std::string name = packet_text(packet, 4, NAME_LENGTH - 1);
    const auto type = bg_search_name(name.c_str());
    if (type == nullptr || !context.other_shards.exist()) return original(fd, &sd);
    if (is_queued_elsewhere(sd.status.char_id)) {
      return clif_bg_queue_apply_result(BG_APPLY_DUPLICATE, name.c_str(), &sd);
    }
    // Without queues, rAthena makes all its checks and then asks the player to apply again.
    auto queues = std::exchange(bg_queues, {});
    const Packets answer = capture_packets(fd, [&] { original(fd, &sd); });
    bg_queues = std::move(queues);
    const bool has_passed = answer.size() == 1 && packet_id(answer[0]) == result_packet &&
                            packet_field(answer[0], 2, 1) == BG_APPLY_RECONNECT;
    if (!has_passed) return send_packets(fd, answer);
    const std::vector<std::uint32_t> members = members_with(sd, packet_field(packet, 2, 2));
    const std::string home = QueueArena::home_of(*type);
    if (find_map(home) != nullptr) return arena_.apply(type, members);
    Writer body = request(QueueAction::apply, name);
    for (const std::uint32_t member : members) body.message(queue_field::member, Writer().number(1, member));
    const auto check = [answer, applicant = sd.status.char_id](const Answers& answers) {
      const map_session_data* sd = answers.replies.empty() ? map_charid2sd(applicant) : nullptr;
      if (sd != nullptr) send_packets(sd->fd, answer);
    };
    if (!context.relay.ask(Topic::queue_request, Destination::map(home), body.bytes(), sd.status.char_id, check))
      check({});
  }

  /// The applicant comes first.
  std::vector<std::uint32_t> members_with(map_session_data& sd, std::uint32_t kind) const {
    std::vector<std::uint32_t> members{sd.status.char_id};
    const auto add = [&](const auto& roster) {
      for (const auto& member : roster) {
        if (member.online && member.char_id != sd.status.char_id && !is_queued_elsewhere(member.char_id)) {
          members.push_back(member.char_id);
        }
      }
    };
    if (const party_data* party = kind == as_party ? party_search(sd.status.party_id) : nullptr) {
      add(party->party.member);
    }
    if (kind == as_guild && sd.guild != nullptr) add(sd.guild->guild.member);
    return members;
  }

  void receive_request(const RelayMessage& message) {
    const Reader body(message.body);
    const auto action =
        static_cast<QueueAction>(body.number(queue_field::action, 0, static_cast<int>(QueueAction::count)));
    const std::string name = body.text(queue_field::battleground, NAME_LENGTH - 1);
    if (action == QueueAction::accept) note_consent(message.actor, name);
    if (action != QueueAction::apply) return arena_.act(action, message.actor, name);
    const auto type = bg_search_name(name.c_str());
    require(type != nullptr && find_map(QueueArena::home_of(*type)) != nullptr,
            "the battleground is not on this shard");
    std::vector<std::uint32_t> members;
    for (const Reader& member : body.messages(queue_field::member, MAX_GUILD)) {
      members.push_back(member.number<uint32>(1));
    }
    require(!members.empty() && members.front() == message.actor, "the applicant is not the sender's player");
    arena_.apply(type, members);
    context.relay.reply(message, {});
  }

  void receive_news(const RelayMessage& message) {
    const Reader body(message.body);
    const Packets packets = Echo::decode(body.message(queue_field::echo), Echo::queue | Echo::text);
    map_session_data* sd = map_charid2sd(message.target_id());
    if (sd == nullptr) return;
    send_packets(sd->fd, packets);
    for (const std::string& packet : packets) {
      if (packet_id(packet) == cancellation_packet && packet_field(packet, 2, 1) != 0) start_delay(*sd);
    }
    const std::string arena = body.text(queue_field::map, MAP_NAME_LENGTH - 1);
    if (arena.empty() || consents_.erase(sd->status.char_id) == 0) return;
    require(is_arena(arena), "the map is not a battleground's");
    move_player(*sd, arena, body.number<int16>(queue_field::x), body.number<int16>(queue_field::y));
  }

  static bool is_arena(const std::string& name) {
    const uint16 index = remote_map_index(name);
    for (const auto& [id, type] : battleground_db) {
      for (const s_battleground_map& location : type->maps) {
        if (index != 0 && location.mapindex == index) return true;
      }
    }
    return false;
  }

  void receive_members(const RelayMessage& message) {
    std::set<std::uint32_t> members;
    for (const Reader& entry : Reader(message.body).messages(1, Directory::capacity)) {
      members.insert(entry.number<uint32>(1));
    }
    for (const std::uint32_t character : members) orphans_.erase(character);
    const std::set<std::uint32_t> former = std::exchange(queued_[message.source], std::move(members));
    if (!message.body.empty()) return;
    // The map-server has gone. Its successor lists the members again.
    queued_.erase(message.source);
    for (const std::uint32_t character : former) {
      if (!is_queued_elsewhere(character) && map_charid2sd(character) != nullptr)
        orphans_[character] = gettick() + longest_takeover;
    }
  }

  const ScriptParts& scripts_;
  const BattleRecords queue_records_{"@queue"};
  const BattleRecords consent_records_{"@consent"};
  BattlegroundTypes types_;
  QueueArena arena_;
  /// The members of other shards' queues, by map-server.
  std::map<std::uint32_t, std::set<std::uint32_t>> queued_;
  /// Until when each local member of a queue that has lost its map-server counts as queued.
  std::map<std::uint32_t, t_tick> orphans_;
  /// Until when each player who has accepted an invitation may be called to an arena.
  std::map<std::uint32_t, t_tick> consents_;
};

}  // namespace mesh
