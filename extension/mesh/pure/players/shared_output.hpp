// Writes players' output to the play link, so that a packet with many viewers crosses it once.
#pragma once

#include <cstring>
#include <utility>
#include <vector>

#include "crowd_packets.hpp"
#include "play_frames.hpp"

namespace mesh {

/// The node keeps a packet in a slot until the link ends. A wrong guess of a packet's size only shares less.
class SharedOutput {
 public:
  void add(std::uint64_t connection, std::string_view output, Outbox& outbox) {
    while (const std::size_t taken = add_shared(connection, output, outbox)) output.remove_prefix(taken);
    if (!output.empty()) PlayFrame{PlayFrame::Kind::data, connection, output}.add_to(outbox);
  }

 private:
  static constexpr int slot_bits = 12;
  static constexpr std::size_t longest_packet = 128;
  /// Of the output in one frame.
  static constexpr std::size_t most_bytes = 0x3fff;
  static constexpr std::size_t new_packet = 0x4000;
  static constexpr std::size_t known_packet = 0x8000;

  struct Slot {
    std::uint8_t size;
    std::uint8_t bytes[longest_packet];
  };

  /// Writes one frame with the leading packets that can be shared, and returns their size.
  std::size_t add_shared(std::uint64_t connection, std::string_view output, Outbox& outbox) {
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(output.data());
    const std::size_t limit = std::min(output.size(), most_bytes);
    char* end = items_;
    const auto add_number = [&end](std::size_t number) {
      *end++ = static_cast<char>(number);
      *end++ = static_cast<char>(number >> 8);
    };
    std::size_t taken = 0;
    for (std::size_t size; (size = crowd_packet_size(bytes + taken, limit - taken)) > 0 && size <= longest_packet;) {
      const std::uint8_t* packet = bytes + std::exchange(taken, taken + size);
      if (slots_.empty()) slots_.resize(1 << slot_bits);
      const std::size_t number = slot_of(packet, size);
      Slot& slot = slots_[number];
      if (slot.size == size && std::memcmp(slot.bytes, packet, size) == 0) {
        add_number(known_packet + number);
        continue;
      }
      slot.size = static_cast<std::uint8_t>(size);
      std::memcpy(slot.bytes, packet, size);
      add_number(new_packet + number);
      *end++ = static_cast<char>(size);
      end = std::copy_n(packet, size, end);
    }
    if (taken == 0) return 0;
    add_number(0);
    PlayFrame{PlayFrame::Kind::shared, connection, std::string_view(items_, end - items_)}.add_to(outbox);
    return taken;
  }

  /// The first bytes name the kind of packet and its units, so a unit's next step replaces its last one.
  static std::size_t slot_of(const std::uint8_t* packet, std::size_t size) {
    std::uint32_t words[3];
    for (std::size_t index = 0; index < 3; ++index)
      std::memcpy(&words[index], packet + std::min(4 * index, size - 4), 4);
    constexpr std::uint64_t factor = 0x9e3779b97f4a7c15;
    return (((words[0] * factor + words[1]) * factor + words[2]) * factor) >> (64 - slot_bits);
  }

  std::vector<Slot> slots_;
  /// The smallest packet has four bytes, and its item has seven.
  char items_[2 * most_bytes + 2] = {};
};

}  // namespace mesh
