// The instances of other shards that this process knows.
#pragma once

#include "../../pure/base/text.hpp"
#include "../access/context.hpp"

namespace mesh {

/// rAthena's table has an entry without maps for each of them. `InstanceMirrors` keeps both up to date.
struct FarInstance {
  struct Map {
    /// The name on the instance's shard, and the index that it has here. The index is 0 if none was free.
    std::string name;
    uint16 index = 0;
  };

  /// A map of the instance's shard.
  std::string gate;
  /// Its shard is on a class 0 host.
  bool is_trusted = false;
  /// By the name of the template.
  std::map<std::string, Map> maps;
};

/// The gate of the shard that has a map or an NPC of an instance under this name.
inline std::optional<std::string> gate_to_instance(const std::string& name) {
  if (begins_with(name, "dup_")) {
    const auto found = context.far_instances.find(atoi(name.c_str() + strlen("dup_")));
    if (found != context.far_instances.end()) return found->second.gate;
  }
  if (name.find('#') == std::string::npos) return std::nullopt;
  for (const auto& [id, instance] : context.far_instances) {
    for (const auto& [source, copy] : instance.maps) {
      if (copy.name == name) return instance.gate;
    }
  }
  return std::nullopt;
}

}  // namespace mesh
