// Answers that rAthena wrote for a player on another shard, on their way to that player's client.
#pragma once

#include <algorithm>

#include "../base/codec.hpp"

namespace mesh {

using Packets = std::vector<std::string>;

/// The little-endian number of `width` bytes at `offset`. Bytes beyond the end count as zero.
inline std::uint32_t packet_field(std::string_view packet, std::size_t offset, std::size_t width) {
  std::uint32_t value = 0;
  for (std::size_t index = 0; index < width && offset + index < packet.size(); ++index) {
    value |= std::uint32_t{static_cast<std::uint8_t>(packet[offset + index])} << 8 * index;
  }
  return value;
}

inline std::uint16_t packet_id(std::string_view packet) {
  return static_cast<std::uint16_t>(packet_field(packet, 0, 2));
}

/// The text in a field of at most `size` bytes, up to its first NUL.
inline std::string packet_text(std::string_view packet, std::size_t offset, std::size_t size = std::string::npos) {
  const std::string_view field = packet.substr(std::min(offset, packet.size()), size);
  return std::string(field.substr(0, field.find('\0')));
}

/// Only a few kinds of packet may pass, and none of them changes anything but what the client shows or plays.
class Echo {
 public:
  /// `display` is the output of a script, and is only for trusted senders. The others reach the chat window or a dialogue.
  enum Kind : unsigned { text = 1, acknowledgement = 2, queue = 4, announcement = 8, display = 16 };

  static bool permits(std::string_view packet, unsigned kinds) { return (kind_of(packet) & kinds) != 0; }

  /// Leaves out other packets, and those that do not fit in a message.
  static Writer encode(const Packets& packets, unsigned kinds = text | acknowledgement | queue) {
    Writer value;
    for (const std::string& packet : packets) {
      if (permits(packet, kinds) && value.size() < most_bytes) value.element(1, packet);
    }
    return value;
  }

  /// `kinds` is a set of `Kind`. Throws `BadRecord`.
  static Packets decode(const Reader& value, unsigned kinds) {
    Packets packets;
    for (const std::string_view packet : value.elements(1, most_bytes)) {
      require(permits(packet, kinds), "an answer is not a permitted packet");
      packets.emplace_back(packet);
    }
    return packets;
  }

 private:
  static constexpr std::size_t most_bytes = 50000;
  static constexpr std::size_t longest_text = 300;

  static unsigned kind_of(std::string_view packet) {
    struct Layout {
      std::uint16_t id;
      std::size_t size;
      Kind kind;
      /// The offsets of names, or 0.
      std::size_t names[2];
    };
    static constexpr Layout layouts[] = {
        {0x0cd, 3, acknowledgement, {}},        // kick
        {0x14a, 6, acknowledgement, {}},        // mute
        {0x169, 3, acknowledgement, {}},        // guild invitation
        {0x173, 3, acknowledgement, {}},        // alliance
        {0x214, 42, acknowledgement, {}},       // a GM's check
        {0x2c5, 30, acknowledgement, {2}},      // party invitation
        {0x8d8, 27, queue, {3}},                // application
        {0x8d9, 30, queue, {2}},                // place in the queue
        {0x8db, 27, queue, {3}},                // cancellation
        {0x8df, 50, queue, {2, 26}},            // invitation
        {0x8e1, 51, queue, {3, 27}},            // admission
        {0x90e, 2, queue, {}},                  // reset
        {0xa57, 6, acknowledgement, {}},        // macro detector
        {0xada, 30, announcement, {2}},         // refining, with short item ids
        {0xada, 32, announcement, {2}},         // refining
        {0xafa, 58, acknowledgement, {2, 26}},  // request to join a party
        {0xb5e, 33, announcement, {2}},         // grading
    };
    const std::uint16_t id = packet_id(packet);
    if (id == 0x08e || id == 0x2c1) {
      const std::size_t header = id == 0x08e ? 4 : 12;
      const bool is_whole = packet_field(packet, 2, 2) == packet.size() && packet.back() == '\0';
      return is_whole && packet.size() > header && packet.size() <= longest_text ? unsigned{text} : 0;
    }
    for (const Layout& layout : layouts) {
      if (layout.id != id || layout.size != packet.size()) continue;
      for (const std::size_t name : layout.names) {
        if (name != 0 && packet_text(packet, name, 24).size() == 24) return 0;
      }
      return layout.kind;
    }
    return is_display(packet) ? unsigned{display} : 0;
  }

  static bool is_display(std::string_view packet) {
    struct Layout {
      std::uint16_t id;
      /// Without the text.
      std::size_t size;
      bool has_text;
    };
    static constexpr Layout layouts[] = {
        {0x09a, 4, true},    // announcement
        {0x0b4, 8, true},    // line of a page
        {0x0b5, 6, false},   // next
        {0x0b6, 6, false},   // close
        {0x0b7, 8, true},    // menu
        {0x0c0, 7, false},   // emotion
        {0x11a, 15, false},  // skill effect, for older clients
        {0x142, 6, false},   // input of a number
        {0x144, 23, false},  // mark on the minimap
        {0x1b3, 67, false},  // picture
        {0x1c3, 16, true},   // coloured announcement
        {0x1d3, 35, false},  // sound
        {0x1d4, 6, false},   // input of a text
        {0x1f3, 10, false},  // effect
        {0x7fe, 26, false},  // music, for older clients
        {0x8b3, 8, true},    // text above a unit
        {0x8d6, 6, false},   // empty page
        {0x8e2, 27, false},  // navigation
        {0x9cb, 17, false},  // skill effect
        {0xb8c, 5, true},    // music
    };
    for (const Layout& layout : layouts) {
      if (layout.id != packet_id(packet)) continue;
      if (!layout.has_text) return packet.size() == layout.size;
      return packet.size() > layout.size && packet_field(packet, 2, 2) == packet.size() && packet.back() == '\0';
    }
    return false;
  }
};

}  // namespace mesh
