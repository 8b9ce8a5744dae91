// One run of a script: from its start or waking until it ends, sleeps, or waits for input.
#pragma once

#include "../../pure/relay/ticket.hpp"
#include "../../pure/scripts/event_kind.hpp"
#include "../../pure/sql/sql_catch_up.hpp"
#include "../../pure/sql/sql_turn.hpp"
#include "../../pure/variables/variable_use.hpp"
#include "../scripts/outlooks.hpp"

namespace mesh {

struct ScriptRun {
  struct Sleep {
    int32 position;
    int32 duration;
    int32 account;
  };

  enum class Awaited { sql, replicas, answer, lock, event, earlier_run, restore, start };

  struct Variables {
    /// `use` covers the rest of the run.
    bool is_planned = false;
    VariableUse use = {};
    VariableSet wanted = {};
    /// While the run is suspended, no other run of this shard interferes with these.
    VariableSet reserved = {};
    /// Nor does another shard with these.
    VariableSet locked = {};

    /// The run asks again for everything at once.
    void let_go() {
      wanted.add(std::exchange(reserved, {}));
      locked = {};
    }
  };

  /// What an event gets from the runs that wait for it.
  struct Callers {
    static constexpr std::size_t most = 64;

    /// Of runs and calls, the outermost first.
    std::vector<std::uint64_t> ids = {};
    /// They have something that an earlier run may be waiting for, so the event does not queue.
    bool have_rivals = false;

    bool includes(std::uint64_t id) const { return std::count(ids.begin(), ids.end(), id) > 0; }

    Writer encode() const {
      Writer value;
      for (const std::uint64_t id : ids) value.message(1, Writer().number(1, id));
      return value.flag(2, have_rivals);
    }

    /// Throws `BadRecord`.
    static Callers decode(const Reader& value) {
      Callers callers{{}, value.flag(2)};
      for (const Reader& id : value.messages(1, most)) callers.ids.push_back(id.number(1));
      return callers;
    }
  };

  script_state* st = nullptr;
  /// Unique in the game. A successor continues the run under the same id.
  std::uint64_t id = 0;
  /// Where the script began, if this is its first run.
  std::optional<int32> start = {};
  /// The `sleep` in the NPC's own code from which it woke.
  std::optional<Sleep> sleep = {};
  bool is_from_timer = false;
  /// As it was when the run began.
  std::optional<CatchUp> catch_up = {};
  Callers callers = {};
  /// The ids of the script and of the run on this shard that goes on after this one, and shares its turn.
  std::optional<std::pair<uint32, std::uint64_t>> outer = {};
  /// It stands in a command that runs events, and waits for them if it can.
  bool is_calling = false;

  /// The replicas have the run in a state from which a successor would send the same statements.
  bool is_replicated = false;
  /// It comes from a record, so its next statements may have run.
  bool is_restored = false;
  /// A write has been sent, or is about to be.
  bool has_written = false;
  /// It has changed something for good: a row, or a variable or possession of its player.
  bool has_taken = false;
  /// The fingerprint of the player of a restored run when it went on.
  std::optional<std::uint64_t> possessions = {};
  /// How many have been answered.
  std::uint32_t statements = 0;
  /// How many it has made without `freeloop`.
  int32 guarded_queries = 0;
  SqlTurn turn = {};
  /// The unanswered query, or 0.
  std::uint32_t query = 0;
  /// The call whose answer it has yet to take.
  std::optional<Ticket> call = {};

  /// The accounts that it has been attached to.
  std::set<int32> players = {};
  /// In its last suspension. After one, rAthena has gone on without the script.
  std::optional<Awaited> awaited = {};
  t_tick first_suspended_at = 0;
  /// For the operator, in a wait without a call.
  const char* cause = "another shard";
  /// Its player is not on this shard, so nobody waits behind it.
  bool is_parked = false;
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

  /// Whether the rest of the run uses what the NPC's other runs could change or rely on.
  bool shares_state() const { return (context.outlooks.traits_of(*st) & Outlook::shares_state) != 0; }

  /// For an event that this run starts.
  Callers as_caller() const {
    const bool has_something = !variables.reserved.empty() || turn.number != 0 || (st != nullptr && shares_state());
    Callers next{callers.ids, callers.have_rivals || has_something};
    if (next.ids.size() + 1 >= Callers::most) next.ids.erase(next.ids.begin());
    next.ids.push_back(id);
    return next;
  }

  /// Call inside a command. Closes the dialogue.
  void end_script() {
    map_session_data* sd = map_id2sd(st->rid);
    if (sd != nullptr && st->oid != 0 && !interrupts_script(*st, *sd) && (st->mes_active || !awaits_shard())) {
      clif_cutin(either(*sd), "", UINT8_MAX);
      clif_scriptclose(either(*sd), st->oid);
    }
    st->state = END;
  }
};

}  // namespace mesh
