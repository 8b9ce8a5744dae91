// A guest has no map, and so no sprite. Copies that a script makes of it must look like the original.
#pragma once

#include "../scripts/call_arguments.hpp"

namespace mesh {

class GuestLooks {
 public:
  /// Call before `Forwarding::install`.
  static void install() { wrap_script_commands({"duplicate", "duplicate_dynamic"}, &copy); }

  static int32 sprite_of(const NpcDefinition& definition) {
    const char* const source = "- copied by athena-mesh -\n";
    return npc_parseview(definition.sprite.c_str(), source, source, "DUPLICATE");
  }

 private:
  static int32 copy(ScriptCommand original, script_state* st) {
    npc_data* guest = npc_name2id(argument_at(st, 0)->text.c_str());
    if (guest == nullptr || !is_guest(*guest)) return original(st);
    const NpcDefinition* definition = context.other_shards.npcs().find(guest->exname);
    if (definition == nullptr) return original(st);
    const int32 id = block(*guest).id;
    const auto sprite = guest->class_;
    guest->class_ = sprite_of(*definition);
    guest->ud.dir = atoi(definition->place.c_str() + definition->place.rfind(',') + 1);
    const int32 result = original(st);
    // The copy's OnInit has run, and may have unloaded its source.
    if (map_id2nd(id) != nullptr) guest->class_ = sprite;
    return result;
  }
};

}  // namespace mesh
