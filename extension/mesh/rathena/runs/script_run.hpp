// One run of a script: from its start or waking until it ends, sleeps, or waits for input.
#pragma once

#include "../../pure/scripts/event_kind.hpp"
#include "../../pure/sql/sql_catch_up.hpp"
#include "../../pure/variables/variable_use.hpp"
#include "../scripts/outlooks.hpp"

namespace mesh {

struct ScriptRun {
  struct Sleep {
    int32 position;
    int32 duration;
    int32 account;
  };

  enum class Awaited { sql, answer, lock, earlier_run };

  struct Variables {
    /// `use` covers the rest of the run.
    bool is_planned = false;
    VariableUse use = {};
    VariableSet wanted = {};
    /// While the run is suspended, no other run of this shard interferes with these.
    VariableSet reserved = {};
    /// Nor does another shard with these.
    VariableSet locked = {};
  };

  script_state* st = nullptr;
  /// Where the script began, if this is its first run.
  std::optional<int32> start = {};
  /// The `sleep` in the NPC's own code from which it woke.
  std::optional<Sleep> sleep = {};
  bool is_from_timer = false;
  /// As it was when the run began.
  std::optional<CatchUp> catch_up = {};
  /// The replicas know that the run has begun.
  bool is_replicated = false;
  /// A write has been sent, or is about to be.
  bool has_written = false;
  bool has_queried = false;
  /// From home, plus the number of draws so far.
  std::optional<std::uint64_t> seed = {};
  bool locks_npc = false;
  int32 waits = 0;
  std::uint32_t turn = 0;
  /// The unanswered query, or 0.
  std::uint32_t query = 0;
  /// The accounts that it has been attached to.
  std::set<int32> players = {};
  /// In its last suspension. After one, rAthena has gone on without the script.
  std::optional<Awaited> awaited = {};
  Variables variables = {};
  /// It is queued, and is not to begin.
  bool is_dropped = false;

  /// Null for an item's script.
  npc_data* npc() const { return npc_of(*st); }

  static npc_data* npc_of(const script_state& script) {
    npc_data* found = map_id2nd(script.oid);
    return found != nullptr && found != fake_nd && found->subtype == NPCTYPE_SCRIPT ? found : nullptr;
  }

  bool began_at(EventKind kind) const {
    return began_at_label([kind](const char* name) { return kind_of_event(name) == kind; });
  }

  CatchUp::Trigger trigger() const {
    if (began_at_label(&CatchUp::is_war_label)) return CatchUp::Trigger::war;
    if (!is_from_timer) return CatchUp::Trigger::none;
    return began_at_label(&CatchUp::is_clock_label) ? CatchUp::Trigger::clock : CatchUp::Trigger::timer;
  }

  /// Whether the earlier map-server may have begun this run too.
  bool is_overdue() const { return catch_up && catch_up->includes(trigger()); }

  template <typename Test>
  bool began_at_label(Test matches) const {
    const npc_data* owner = start ? npc() : nullptr;
    return owner && find_label(*owner, [&](auto& label) { return label.pos == *start && matches(label.name); });
  }

  /// Empty unless this run began at a label.
  std::string first_label() const {
    const npc_data* owner = start ? npc() : nullptr;
    const auto* first = owner ? find_label(*owner, [this](auto& label) { return label.pos == *start; }) : nullptr;
    return first != nullptr ? first->name : "";
  }

  bool awaits_shard() const { return awaited == Awaited::answer || awaited == Awaited::lock; }

  /// Call inside a command. Closes the dialogue.
  void end_script() {
    map_session_data* sd = map_id2sd(st->rid);
    if (sd != nullptr && st->oid != 0 && !interrupts_script(*st, *sd) && (st->mes_active || !awaits_shard())) {
      clif_cutin(either(*sd), "", UINT8_MAX);
      clif_scriptclose(either(*sd), st->oid);
    }
    st->state = END;
  }

  /// Whether a successor would begin the run again from the records that it has.
  bool may_be_replayed() const {
    if (is_replicated) return false;
    const bool continues_dialogue = !start && st->rid != 0;
    return is_from_timer ? !began_at(EventKind::player_action) : continues_dialogue || began_at(EventKind::login);
  }
};

}  // namespace mesh
