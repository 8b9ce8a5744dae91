// New monsters whose ids are outside rAthena's sequence.
#pragma once

#include <cstdint>
#include <vector>

namespace mesh {

/// `MonsterIds` adds to it, and `MonsterTracker` empties it.
inline std::vector<std::int32_t> renumbered_monsters;

}  // namespace mesh
