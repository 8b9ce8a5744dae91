// The frame with which a map-server announces and acknowledges a mail's attachment.
#pragma once

#include <cstdint>
#include <string>

#include "message.hpp"

namespace mesh {

/// Sets the character's variable `mesh_mail[mail]` and deletes it again. With failover of home, a trigger in the database
/// acts on it (docs/internals/home-failover.md). Any other bridge drops the frame, or the char-server writes it in vain.
struct MailMark {
  static constexpr std::uint32_t zeny = 1;
  static constexpr std::uint32_t items = 2;
  /// The player has these parts now. Without it, the map-server is about to ask for them.
  static constexpr std::uint32_t received = 4;

  std::uint32_t account;
  std::uint32_t character;
  std::uint32_t mail;
  std::uint32_t value;

  std::string frame() const {
    const std::string variable = std::string("\x0amesh_mail", 10) + '\0' + little_endian(mail);
    const std::string changes = variable + '\0' + little_endian(value) + std::string(4, '\0') + variable + '\1';
    const auto size = static_cast<std::uint32_t>(14 + changes.size());
    return little_endian(0x3004 | size << 16) + little_endian(account) + little_endian(character) + std::string("\2\0", 2) +
           changes;
  }
};

}  // namespace mesh
