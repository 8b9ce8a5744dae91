// Hides from scripts and from the player that a map was loaded again, although the player never left it.
#pragma once

#include "../../pure/commands/written_text.hpp"
#include "../access/event_gate.hpp"
#include "../social/channel_definition.hpp"
#include "stay.hpp"

namespace mesh {

class SameMapEntries {
 public:
  void install() { gate_.install(); }
  void arm() { gate_.arm(); }

  /// Call in place of the login event. rAthena runs `OnPCLoadMapEvent` and touches NPCs later in the same function.
  void begin(map_session_data& sd, const Stay& stay) {
    const bool blocks_touches = stay.npc_contacts().are_current(sd) && (sd.state.block_action & PCBLOCK_NPCCLICK) == 0;
    if (blocks_touches) sd.state.block_action |= PCBLOCK_NPCCLICK;
    entries_.insert_or_assign(sd.status.char_id, Entry{stay, blocks_touches, is_in_map_channel(sd), true});
  }

  /// For a player who leaves before `finish`.
  void cancel(map_session_data& sd) {
    const auto entry = entries_.extract(sd.status.char_id);
    if (entry && entry.mapped().blocks_touches) sd.state.block_action &= ~PCBLOCK_NPCCLICK;
  }

  /// Call before the next timers, and before rAthena sends what it has written.
  void finish() {
    const auto entries = std::exchange(entries_, {});
    for (const auto& [character, entry] : entries) {
      map_session_data* sd = map_charid2sd(character);
      if (sd == nullptr) continue;
      if (entry.blocks_touches) sd->state.block_action &= ~PCBLOCK_NPCCLICK;
      if (block(*sd).prev == nullptr) continue;
      take_back_notices(*sd);
      if (!entry.was_in_map_channel && is_in_map_channel(*sd)) channel_clean(map_of(*sd).channel, sd, 0);
      entry.stay.resume(*sd);
    }
  }

 private:
  struct Entry {
    Stay stay;
    bool blocks_touches;
    bool was_in_map_channel;
    bool is_loading;
  };

  static constexpr TextPacket broadcast{0x9a, 4};
  static constexpr TextPacket coloured_message{0x2c1, 12};
  static constexpr TextPacket speech_bubble{0x8b3, 8};

  static map_data& map_of(const map_session_data& sd) { return *map_getmapdata(block(sd).m); }

  static bool is_in_map_channel(map_session_data& sd) {
    return map_of(sd).channel != nullptr && channel_haspc(map_of(sd).channel, &sd) == 1;
  }

  bool admits_event(const map_session_data& sd) {
    const auto entry = entries_.find(sd.status.char_id);
    return entry == entries_.end() || !std::exchange(entry->second.is_loading, false);
  }

  static void take_back_notices(map_session_data& sd) {
    if (!session_isValid(sd.fd)) return;
    const auto take_back = [&](TextPacket kind, std::string_view format) {
      const socket_data& socket = *session[sd.fd];
      const std::string_view written(reinterpret_cast<const char*>(socket.wdata), socket.wdata_size);
      const std::string packet(find_written_text(written, kind, format));
      if (!packet.empty()) unsend_packet(sd.fd, packet, packet.size());
    };
    // About kill stealing, the map's channel, and a PK zone.
    take_back(broadcast, "blue[ Kill Steal");
    take_back(coloured_message, msg_txt(&sd, 1435));
    for (const int number : {1503, 1504}) take_back(speech_bubble, msg_txt(&sd, number));
  }

  EventGate gate_{NPCE_LOADMAP, [this](map_session_data& sd) { return admits_event(sd); }};
  /// By character.
  std::map<std::uint32_t, Entry> entries_;
};

}  // namespace mesh
