// The fork's own fields of players and monsters that this build carries.
#pragma once

#include "../../pure/records/own_fields.hpp"

// mesh-ctl writes this file if conf/mesh_fields.txt has lines.
#if __has_include(<custom/mesh/carried_fields.inc>)
#include <custom/mesh/carried_fields.inc>
#else
#define MESH_PLAYER_FIELDS(field)
#define MESH_MONSTER_FIELDS(field)
#endif

namespace mesh {

MESH_FIELD_LIST(PlayerFieldList, MESH_PLAYER_FIELDS);
MESH_FIELD_LIST(MonsterFieldList, MESH_MONSTER_FIELDS);

using PlayerFields = OwnFields<PlayerFieldList>;
using MonsterFields = OwnFields<MonsterFieldList>;

}  // namespace mesh
