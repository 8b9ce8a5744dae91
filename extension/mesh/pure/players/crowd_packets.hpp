// Recognises the packets that make up most of a crowd's output. rAthena has no table of the packets that it sends.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mesh {

/// The size of the first packet if it is whole and tells of a unit, or else 0. These ids have the same size in all
/// versions that have them.
inline std::size_t crowd_packet_size(const std::uint8_t* bytes, std::size_t size) {
  if (size < 4) return 0;
  const auto whole = [size](std::size_t length) { return length >= 4 && length <= size ? length : 0; };
  switch (bytes[0] | bytes[1] << 8) {
    case 0x09fd:  // Walks
    case 0x09fe:  // Appears
    case 0x09ff:  // Stands
      return whole(bytes[2] | bytes[3] << 8);
    case 0x0080: return whole(7);   // Leaves
    case 0x009c: return whole(9);   // Turns
    case 0x0196: return whole(9);   // Status icon
    case 0x0088: return whole(10);  // Stops
    case 0x0087: return whole(12);  // The player walks
    case 0x09cb: return whole(17);  // Skill without damage
    case 0x0117: return whole(18);  // Skill on the ground
    case 0x0983: return whole(29);  // Status icon with a duration
    case 0x01de: return whole(33);  // Skill with damage
    case 0x08c8: return whole(34);  // Attack
    default: return 0;
  }
}

/// The size of all such packets at the start.
inline std::size_t leading_unit_packets(const std::uint8_t* bytes, std::size_t size) {
  std::size_t offset = 0;
  while (const std::size_t length = crowd_packet_size(bytes + offset, size - offset)) offset += length;
  return offset;
}

}  // namespace mesh
