// Keeps the map-server alive when a guild lists a player whose character does not name that guild.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// rAthena expels such a player and returns the guild-bound items to the character's own guild. Without one it crashes.
/// Here the player leaves the roster early and keeps the items.
class StrayMembers : public Module {
 public:
  void before_frame(Frame& frame) override {
    if (frame.command() != command::guild_left) return;
    const auto id = static_cast<int32>(frame.u32(2));
    map_session_data* sd = map_charid2sd(frame.u32(10));
    int32 slots[MAX_INVENTORY];
    if (sd == nullptr || sd->status.guild_id == id || pc_bound_chk(sd, BOUND_GUILD, slots) == 0) return;
    const auto guild = guild_search(id);
    if (guild == nullptr) return;
    for (guild_member& member : guild->guild.member) {
      if (member.char_id == sd->status.char_id) member = {};
    }
  }
};

}  // namespace mesh
