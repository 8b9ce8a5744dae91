// A reload gives an NPC a new id, but a client that still shows its page answers to the old one.
#pragma once

#include "../access/client_packets.hpp"

// clif.cpp exports these without a declaration.
void clif_parse_NpcSelectMenu(int32 fd, map_session_data* sd);
void clif_parse_NpcNextClicked(int32 fd, map_session_data* sd);
void clif_parse_NpcAmountInput(int32 fd, map_session_data* sd);
void clif_parse_NpcStringInput(int32 fd, map_session_data* sd);
void clif_parse_NpcCloseClicked(int32 fd, map_session_data* sd);

namespace mesh {

class ReplacedNpcIds {
 public:
  void baseline() {
    for (const PacketHandler handler : {&clif_parse_NpcSelectMenu, &clif_parse_NpcNextClicked,
                                        &clif_parse_NpcAmountInput, &clif_parse_NpcCloseClicked}) {
      translate(handler, 2);
    }
    translate(&clif_parse_NpcStringInput, 4);
  }

  /// The player's next answer may name this NPC. After several reloads, the client still knows the first id.
  void note(const map_session_data& sd, int32 earlier_id) { earlier_ids_[block(sd).id].insert(earlier_id); }
  void forget(const map_session_data& sd) { earlier_ids_.erase(block(sd).id); }

 private:
  void translate(PacketHandler handler, std::size_t offset) {
    wrap_client_packet(handler, [this, offset](PacketHandler original, int32 fd, map_session_data* sd) {
      const auto earlier = earlier_ids_.extract(block(*sd).id);
      const bool is_earlier = earlier && RFIFOREST(fd) >= offset + 4 && earlier.mapped().count(RFIFOL(fd, offset)) > 0;
      if (is_earlier && sd->npc_id != 0) RFIFOL(fd, offset) = sd->npc_id;
      original(fd, sd);
    });
  }

  /// By account.
  std::unordered_map<int32, std::set<int32>> earlier_ids_;
};

}  // namespace mesh
