#pragma once

#include <cstdint>

namespace mesh {

inline constexpr std::uint8_t protocol_version = 1;

/// Nodes and `mesh-ctl` look for this text in the map-server's binary. The second word says that it can be a template.
inline constexpr char version_marker[] = "athena-mesh-extension/1\0template";

}  // namespace mesh
