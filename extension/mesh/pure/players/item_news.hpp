// Recognises the packets that tell a client about a change to its inventory or cart.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "crowd_packets.hpp"

namespace mesh {

/// The weight is such a parameter. It is sent for each item gained or lost, even one that weighs nothing.
inline constexpr std::uint16_t parameter_packet = 0x00b0;

/// These ids are the same in all versions that have the packet.
inline constexpr std::array<std::uint16_t, 9> item_packets = {
    parameter_packet,
    0x00af,  // Item removed
    0x07fa,  // Item removed, with a reason
    0x0121,  // The cart's count and weight
    0x0179,  // Item identified
    0x017d,  // Card inserted
    0x0188,  // Item refined
    0x01fe,  // Item repaired
    0x02bb,  // Item broken
};

/// Looks at every offset instead of splitting packets, whose lengths depend on the client's version. A false match
/// only costs a comparison of the items.
inline bool has_item_news(const std::uint8_t* bytes, std::size_t size) {
  constexpr std::uint8_t weight = 24;
  static constexpr std::array<bool, 256> begins_id = [] {
    std::array<bool, 256> table{};
    for (const std::uint16_t id : item_packets) table[id & 0xff] = true;
    return table;
  }();
  for (std::size_t offset = 0; offset + 4 <= size; ++offset) {
    if (!begins_id[bytes[offset]]) continue;
    const int id = bytes[offset] | bytes[offset + 1] << 8;
    if (id == parameter_packet && bytes[offset + 2] != weight) continue;
    if (std::find(item_packets.begin(), item_packets.end(), id) != item_packets.end()) return true;
  }
  return false;
}

}  // namespace mesh
