// Copies NPCs into instances, including the portals that lead to another shard.
#pragma once

#include "../scripts/other_shards.hpp"

namespace mesh {

/// Calls `visit(npc)` for each NPC on a map, in the order in which rAthena copies them for an instance.
template <typename Visit>
void each_npc_on(int16 map_id, Visit visit) {
  std::vector<int32> ids;
  const auto gather = [](block_list* unit, va_list arguments) -> int32 {
    va_arg(arguments, std::vector<int32>*)->push_back(unit->id);
    return 0;
  };
  const map_data& map = *map_getmapdata(map_id);
  map_foreachinallarea(gather, map_id, 0, 0, map.xs, map.ys, BL_NPC, &ids);
  for (const int32 id : ids) {
    if (npc_data* npc = map_id2nd(id)) visit(*npc);
  }
}

inline std::string name_of_copy(int32 instance_id, int32 source_id) {
  return "dup_" + std::to_string(instance_id) + "_" + std::to_string(source_id);
}

/// rAthena gives an instance no copy of a portal whose destination it has not loaded.
class InstanceExits {
 public:
  /// Call before a script can name one of the instance's NPCs, and before a player can enter.
  void add(int32 id) {
    const s_instance_data* instance = find_instance(id);
    if (instance == nullptr || instance->map.empty() || instance->nonpc || !complete_.insert(id).second) return;
    for (const s_instance_map& copy : instance->map) {
      each_npc_on(copy.src_m, [&](npc_data& source) {
        if (is_exit(source) && find_copy(source, id) == nullptr) copy_npc(source, id, copy.m);
      });
    }
  }

  /// Like `npc_duplicate4instance`, for any NPC. Returns the copy, or null.
  static npc_data* copy_npc(npc_data& source, int32 id, int16 map_id) {
    if (!is_exit(source)) {
      npc_duplicate4instance(&source, map_id);
      return find_copy(source, id);
    }
    const auto destination = std::exchange(source.u.warp.mapindex, map_getmapdata(block(source).m)->index);
    npc_duplicate4instance(&source, map_id);
    source.u.warp.mapindex = destination;
    npc_data* copy = find_copy(source, id);
    if (copy != nullptr) copy->u.warp.mapindex = destination;
    return copy;
  }

  void forget(int32 id) { complete_.erase(id); }
  void forget_all() { complete_.clear(); }

 private:
  static bool is_exit(const npc_data& npc) {
    return npc.subtype == NPCTYPE_WARP && npc.u.warp.mapindex != 0 && map_mapindex2mapid(npc.u.warp.mapindex) < 0 &&
           context.other_shards.exist();
  }

  static npc_data* find_copy(const npc_data& source, int32 id) {
    return npc_name2id(name_of_copy(id, block(source).id).c_str());
  }

  std::set<int32> complete_;
};

}  // namespace mesh
