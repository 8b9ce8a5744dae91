// Lets the private airship fly to a map of another shard.
#pragma once

#include "../access/client_packets.hpp"
#include "remote_maps.hpp"

namespace mesh {

class PrivateAirship : public Module {
 public:
  /// rAthena's handler is private.
  void baseline() override {
#if PACKETVER >= 20180321
    wrap_client_packet(packet_db[request].func, &fly);
#endif
  }

 private:
  static constexpr int request = 0xa49;
  static constexpr std::uint32_t answer = 0xa4a;

  /// The client's numbers.
  enum class Refusal : std::uint32_t { try_again = 1, no_ticket = 2, wrong_destination = 3, wrong_ticket = 5 };

  /// rAthena checks the place of departure, and then ignores a destination that it has not loaded.
  static void fly(PacketHandler original, int32 fd, map_session_data* sd) {
    const std::string_view packet = received_packet(fd);
    const std::string file = packet_text(packet, 2, MAP_NAME_LENGTH_EXT);
    const std::string name = file.substr(0, file.find('.'));
    const uint16 destination = remote_map_index(name);
    if (destination == 0 || !battle_config.feature_privateairship ||
        !map_getmapflag(block(*sd).m, MF_PRIVATEAIRSHIP_SOURCE)) {
      return original(fd, sd);
    }
    if (!RemoteMaps::rules_of(name).is_airship_destination) return refuse(fd, Refusal::wrong_destination);
    const t_itemid ticket = packet_field(packet, 2 + MAP_NAME_LENGTH_EXT, 4);
    if (!itemdb_group.item_exists(IG_PRIVATE_AIRSHIP, ticket)) return refuse(fd, Refusal::wrong_ticket);
    const int32 slot = pc_search_inventory(sd, ticket);
    if (slot < 0) return refuse(fd, Refusal::no_ticket);
    if (pc_delitem(sd, slot, 1, 0, 0, LOG_TYPE_PRIVATE_AIRSHIP) != 0) return refuse(fd, Refusal::try_again);
    pc_setpos(sd, destination, 0, 0, CLR_TELEPORT);
  }

  static void refuse(int32 fd, Refusal refusal) {
    send_packets(fd, {little_endian(answer).substr(0, 2) + little_endian(static_cast<std::uint32_t>(refusal))});
  }
};

}  // namespace mesh
