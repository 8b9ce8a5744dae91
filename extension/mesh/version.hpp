#pragma once

#include <cstdint>

namespace mesh {

inline constexpr std::uint8_t protocol_version = 1;

/// `mesh-ctl rathena check` looks for this text in the map-server's binary.
inline constexpr char version_marker[] = "athena-mesh-extension/1";

}  // namespace mesh
