// The record of what a player has open with an NPC: a dialogue, a shop, or both. It also notes an open trade.
#pragma once

#include "../../pure/players/player_key.hpp"
#include "../npcs/guest_npcs.hpp"
#include "../script_state/waiting_scripts.hpp"

namespace mesh {

/// Field 1 is the stack (script_stack.hpp). The node reads `npc` and `queued_event`.
namespace dialogue_field {
enum : std::uint32_t {
  npc = 2,
  item,
  is_free_loop,
  has_window,
  allows_items,
  page,
  progress_bar,
  shop,
  is_trading,
  has_changed,
  step,
  touches,
  /// A volunteer may have written it, and no host of class 0 has checked it yet.
  is_unchecked,
  forbids_commands,
  blocked_actions,
  queued_event,
  ignores_timeout,
  problem,
};
}

/// Where the script of a dialogue stands.
enum class DialogueStep : std::uint8_t {
  none,
  /// It waits for the player, and the record has its stack.
  asking,
  /// It sleeps, or the mesh has suspended it. The record has only the page, because the script has a record of its own.
  sleeping,
  /// It cannot be continued from here, for the reason in `problem`.
  lost,
  /// It has ended with `end`, and the client shows its last page until the player closes it.
  ended,
};

inline Key dialogue_key(const map_session_data& sd) {
  return {RecordType::waiting_script, WaitingScripts::dialogue_group,
          player_key(sd.status.account_id, sd.status.char_id, sd.login_id1).name};
}

/// An NPC from `duplicate_dynamic` ends with the map-server, so its source takes over.
inline Writer encode_partner(const npc_data& npc, NpcDirectory& directory) {
  const npc_data* lasting = is_script_owned(npc) ? &npc : map_id2nd(npc.src_id);
  require(lasting != nullptr, "its NPC is not from a script");
  return directory.name_of(*lasting).encode();
}

/// Throws `BadRecord`. Call outside scripts.
inline npc_data& require_partner(const Reader& value, const NpcDirectory& directory) {
  const NpcName name = NpcName::decode(value);
  npc_data* npc = directory.find(name);
  // Its map may now belong to another shard, or be new to this one.
  if (npc == nullptr && name.place.find('#') == std::string::npos) npc = context.guests.load(name.name);
  require(npc != nullptr, "the NPC does not exist");
  return *npc;
}

/// The item whose script this is, which is usually the last one that the player has used. Throws `BadRecord`.
inline t_itemid item_with(const script_code& code, t_itemid last_used) {
  if (const auto used = item_db.find(last_used); used != nullptr && used->script == &code) return last_used;
  for (const auto& [id, definition] : item_db) {
    if (definition->script == &code) return id;
  }
  throw BadRecord("its script belongs to neither an NPC nor an item");
}

/// The code of an NPC, or for `fake_nd` that of the item. Throws `BadRecord`.
inline script_code& root_of(const npc_data& npc, t_itemid item_id) {
  script_code* code = npc.subtype == NPCTYPE_SCRIPT ? npc.u.scr.script : nullptr;
  if (&npc == fake_nd) {
    const auto definition = item_db.find(item_id);
    code = definition != nullptr ? definition->script : nullptr;
  }
  if (code == nullptr) throw BadRecord("its script no longer exists");
  return *code;
}

}  // namespace mesh
