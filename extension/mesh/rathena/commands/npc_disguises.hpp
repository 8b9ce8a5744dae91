// `@disguise` and `@disguiseguild` with the name of another shard's NPC.
#pragma once

#include "guest_looks.hpp"

namespace mesh {

class NpcDisguises : public Module {
 public:
  void install() override {
    for (const char* name : {"disguise", "disguiseguild"}) wrap_at_command(name, &disguise);
  }

 private:
  /// Replaces the name by the number of the sprite.
  static int32 disguise(AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
    const std::string name(text, strcspn(text, ","));
    const NpcDefinition* npc = context.other_shards.foreign_npc(name);
    if (npc == nullptr || atoi(text) > 0 || mobdb_searchname(name.c_str()) != 0) return original(fd, sd, command, text);
    return original(fd, sd, command, (std::to_string(GuestLooks::sprite_of(*npc)) + (text + name.size())).c_str());
  }
};

}  // namespace mesh
