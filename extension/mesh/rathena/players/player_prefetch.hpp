// Loads the parts of each player that scans and checkpoints compare into the processor's cache.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// A player takes over 200 kB, and the modules would spend most of their time waiting for a few lines of that, one
/// after the other. Here the waits overlap.
inline void prefetch_players() {
  map_foreachpc([](map_session_data* player, va_list) -> int32 {
    const map_session_data& sd = *player;
    const mmo_charstatus& status = sd.status;
    const auto fetch = [](const auto&... members) { (__builtin_prefetch(&members), ...); };
    fetch(block(sd), sd.state, sd.fd, sd.vd, sd.sc.option, sd.ud.skillunits, sd.ud.target, sd.ud.canact_tick);
    fetch(status, status.partner_id, status.party_id, status.base_level, status.save_point, status.disable_call);
    fetch(sd.weight, sd.cart_weight, sd.bonus_script, sd.pd, sd.vars_dirty, sd.storage, sd.premiumStorage);
    fetch(sd.save_quest, sd.achievement_data, sd.regs, sd.eventcount, sd.npc_timer_id, sd.macro_detect, sd.roulette);
    fetch(sd.chatID, sd.duel_group, sd.pvp_point, sd.areanpc, sd.cloaked_npc, sd.spiritball, sd.bg_id, sd.guild);
    return 0;
  });
}

}  // namespace mesh
