// Gives each NPC a name that means the same in every process.
#pragma once

#include "script_values.hpp"

namespace mesh {

struct NpcName {
  /// Where the NPC was created.
  std::string place;
  /// The unique name; for an instance's NPC, that of the template's NPC.
  std::string name;

  bool operator<(const NpcName& other) const { return std::tie(place, name) < std::tie(other.place, other.name); }

  Writer encode() const { return Writer().text(1, place).text(2, name); }
  static NpcName decode(const Reader& value) {
    return {value.text(1, Key::longest_name), value.text(2, NPC_NAME_LENGTH)};
  }
};

/// Tombs belong to their bosses, and an NPC from `duplicate_dynamic` to its player's session.
inline bool is_script_owned(const npc_data& npc) {
  return &npc != fake_nd && npc.subtype != NPCTYPE_TOMB && npc.dynamicnpc.owner_char_id == 0;
}

/// Whether the `duplicate` command created the NPC.
inline bool is_runtime_duplicate(const npc_data& npc) {
  return npc.path != nullptr && strcmp(npc.path, "DUPLICATE") == 0;
}

/// The NPC on a template map that an instance's NPC is a copy of, or null.
inline npc_data* template_of(const npc_data& npc) {
  int32 instance = 0;
  int32 source = 0;
  return npc.src_id != 0 && sscanf(npc.exname, "dup_%d_%d", &instance, &source) == 2 ? map_id2nd(source) : nullptr;
}

class NpcDirectory {
 public:
  /// Names the NPC if it is new. An NPC that was loaded again takes over its name.
  const NpcName& name_of(const npc_data& npc) {
    const auto [entry, is_new] = names_.try_emplace(block(npc).id);
    if (is_new) {
      const npc_data* source = template_of(npc);
      entry->second = {place_of(block(npc).m), (source != nullptr ? *source : npc).exname};
      ids_[entry->second] = block(npc).id;
      if (npc.src_id != 0) duplicates_[npc.src_id].insert(block(npc).id);
    }
    return entry->second;
  }

  npc_data* find(const NpcName& name) const {
    const auto found = ids_.find(name);
    return found != ids_.end() ? map_id2nd(found->second) : nullptr;
  }

  npc_data& require_npc(const NpcName& name) const {
    npc_data* found = find(name);
    require(found != nullptr, "the NPC does not exist");
    return *found;
  }

  std::vector<npc_data*> duplicates_of(const npc_data& npc) const {
    std::vector<npc_data*> found;
    const auto ids = duplicates_.find(block(npc).id);
    if (ids == duplicates_.end()) return found;
    for (const int32 id : ids->second) {
      if (npc_data* duplicate = map_id2nd(id)) found.push_back(duplicate);
    }
    return found;
  }

  void forget(int32 id, int32 source_id) {
    const auto entry = names_.find(id);
    if (entry == names_.end()) return;
    const auto named = ids_.find(entry->second);
    if (named != ids_.end() && named->second == id) ids_.erase(named);
    names_.erase(entry);
    duplicates_.erase(id);
    if (const auto siblings = duplicates_.find(source_id); siblings != duplicates_.end()) siblings->second.erase(id);
  }

 private:
  std::unordered_map<int32, NpcName> names_;
  std::map<NpcName, int32> ids_;
  std::unordered_map<int32, std::set<int32>> duplicates_;
};

}  // namespace mesh
