// The topics of topics.inc.
#pragma once

#include <cstdint>

namespace mesh {

enum class Topic : std::uint8_t {
#define MESH_TOPIC_RANGE(purpose, first)
#define MESH_TOPIC(name, number) name = number,
#include "../../topics.inc"
#undef MESH_TOPIC
#undef MESH_TOPIC_RANGE
};

}  // namespace mesh
