// The frame with which a map-server announces and acknowledges a mail's attachment.
#pragma once

#include <cstdint>
#include <string>

#include "../records/message.hpp"

namespace mesh {

/// A frame 3004 that sets a character's variable and deletes it again.
inline std::string mark_frame(std::uint32_t account, std::uint32_t character, const std::string& name,
                              std::uint32_t index, std::uint64_t value) {
  const std::string variable = static_cast<char>(name.size() + 1) + name + '\0' + little_endian(index);
  const std::string changes = variable + '\0' + little_endian(static_cast<std::uint32_t>(value)) +
                              little_endian(static_cast<std::uint32_t>(value >> 32)) + variable + '\1';
  const auto size = static_cast<std::uint32_t>(14 + changes.size());
  return little_endian(0x3004 | size << 16) + little_endian(account) + little_endian(character) +
         std::string("\2\0", 2) + changes;
}

/// Sets the character's variable `mesh_mail[mail]` and deletes it again. With failover of home, a trigger in the database
/// acts on it (docs/design/home.md). Any other bridge drops the frame, or the char-server writes it in vain.
struct MailMark {
  static constexpr std::uint32_t zeny = 1;
  static constexpr std::uint32_t items = 2;
  /// The player has these parts now. Without it, the map-server is about to ask for them.
  static constexpr std::uint32_t received = 4;

  std::uint32_t account;
  std::uint32_t character;
  std::uint32_t mail;
  std::uint32_t value;

  std::string frame() const { return mark_frame(account, character, "mesh_mail", mail, value); }
};

}  // namespace mesh
