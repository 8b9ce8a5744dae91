// One run of a script: from its start or waking until it ends, sleeps, or waits for input or another shard.
#pragma once

#include "../../event_kind.hpp"
#include "outlooks.hpp"

namespace mesh {

struct ScriptRun {
  struct Sleep {
    int32 position;
    int32 duration;
    int32 account;
  };

  script_state* st = nullptr;
  /// Where the script began, if this is its first run.
  std::optional<int32> start = {};
  /// The `sleep` in the NPC's own code from which it woke.
  std::optional<Sleep> sleep = {};
  bool is_from_timer = false;
  /// The replicas know that the run has begun.
  bool is_replicated = false;
  /// A write has been sent, or is about to be.
  bool has_written = false;
  bool has_queried = false;
  bool locks_npc = false;
  int32 waits = 0;
  std::uint32_t turn = 0;
  /// The unanswered query, or 0.
  std::uint32_t query = 0;
  /// The accounts that it has been attached to.
  std::set<int32> players = {};

  /// Null for an item's script.
  npc_data* npc() const { return npc_of(*st); }

  static npc_data* npc_of(const script_state& script) {
    npc_data* found = map_id2nd(script.oid);
    return found != nullptr && found != fake_nd && found->subtype == NPCTYPE_SCRIPT ? found : nullptr;
  }

  bool began_at(EventKind kind) const {
    const npc_data* owner = start ? npc() : nullptr;
    for (int32 index = 0; owner != nullptr && index < owner->u.scr.label_list_num; ++index) {
      const npc_label_list& label = owner->u.scr.label_list[index];
      if (label.pos == *start && kind_of_event(label.name) == kind) return true;
    }
    return false;
  }

  /// Whether a successor would begin the run again from the records that it has.
  bool may_be_replayed() const {
    return !is_replicated && (is_from_timer ? !began_at(EventKind::player_action) : began_at(EventKind::login));
  }
};

}  // namespace mesh
