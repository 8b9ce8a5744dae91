// Recognises the packets that tell a client about a change to its inventory or cart.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mesh {

/// The size of the descriptions of units with which these packets begin. They are nearly all of a crowd's output.
inline std::size_t leading_unit_packets(const std::uint8_t* bytes, std::size_t size) {
  std::size_t offset = 0;
  // 09fd, 09fe and 09ff state their length.
  while (offset + 4 <= size && bytes[offset] >= 0xfd && bytes[offset + 1] == 0x09) {
    const std::size_t length = bytes[offset + 2] | bytes[offset + 3] << 8;
    if (length < 4 || length > size - offset) break;
    offset += length;
  }
  return offset;
}

/// Looks at every offset instead of splitting packets, whose lengths depend on the client's version. A false match
/// only costs a comparison of the items. These ids are the same in all versions that have the packet.
inline bool has_item_news(const std::uint8_t* bytes, std::size_t size) {
  constexpr std::uint8_t weight = 24;
  for (std::size_t offset = 0; offset + 4 <= size; ++offset) {
    switch (bytes[offset] | bytes[offset + 1] << 8) {
      case 0x00b0:  // A parameter. The weight is sent for each item gained or lost, even one that weighs nothing.
        if (bytes[offset + 2] == weight) return true;
        break;
      case 0x00af:  // Item removed
      case 0x07fa:  // Item removed, with a reason
      case 0x0121:  // The cart's count and weight
      case 0x0179:  // Item identified
      case 0x017d:  // Card inserted
      case 0x0188:  // Item refined
      case 0x01fe:  // Item repaired
      case 0x02bb:  // Item broken
        return true;
      default: break;
    }
  }
  return false;
}

}  // namespace mesh
