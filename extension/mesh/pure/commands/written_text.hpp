// Finds a message among the packets that wait to be sent to a client.
#pragma once

#include "echo.hpp"

namespace mesh {

/// A packet whose length follows its id, and whose text begins at `offset`.
struct TextPacket {
  std::uint16_t id;
  std::size_t offset;
};

/// The last whole packet of this kind whose text begins like `format` up to its first `%`. Empty if there is none.
inline std::string_view find_written_text(std::string_view written, TextPacket kind, std::string_view format) {
  const std::string_view start = format.substr(0, format.find('%'));
  const std::size_t at = start.empty() ? std::string_view::npos : written.rfind(start);
  if (at == std::string_view::npos || at < kind.offset) return {};
  const std::string_view rest = written.substr(at - kind.offset);
  const std::size_t size = packet_field(rest, 2, 2);
  if (packet_id(rest) != kind.id || size < kind.offset + start.size() || size > rest.size()) return {};
  return rest.substr(0, size);
}

}  // namespace mesh
