// The variables that runs have reserved: against other runs of this shard, and against other shards.
#pragma once

#include "../../pure/variables/variable_locks.hpp"
#include "../runs/script_waits.hpp"
#include "../travel/remote_maps.hpp"
#include "../variables/shared_variables.hpp"

namespace mesh {

class RunLocks {
 public:
  void install() {
    locks_.is_taken_over = [](const std::string& map, std::uint32_t source) {
      return find_map(map) != nullptr || RemoteMaps::is_served_by_other(map, source);
    };
    locks_.do_all_serve = [] { return context.calls.receivers_of(Destination::all()).is_complete; };
    context.shared_values.is_fenced = [this](const RelayMessage& write) {
      return locks_.is_fenced(write.source, VariableSet::name_of(write.target));
    };
    context.shared_variables->is_unlocked_counter = [this](const std::string& key) {
      return !counters_.empty() && counters_.count(VariableSet::name_of(key)) > 0;
    };
  }

  /// Reserves what the run wants, if that is possible now. Otherwise ask again in each round.
  bool reserve(ScriptRun& run) {
    ScriptRun::Variables& own = run.variables;
    if (is_blocked(run) || locks_.is_used_elsewhere(unlocked_wishes(own), false)) return false;
    const VariableSet missing = missing_locks(own);
    if (!missing.empty() && !locks_.acquire(missing, gettick_nocache())) return false;
    own.locked.add(missing);
    own.reserved.add(std::exchange(own.wanted, {}));
    return true;
  }

  /// Whether a run that has one of the wanted variables waits for a script too, and not for the database.
  bool may_be_deadlocked(const ScriptRun& run) const {
    bool is_local = false;
    context.suspended_runs.each_begun(
        [&](const ScriptRun& other) { is_local = is_local || (awaits_script(other) && has_wanted(other, run)); });
    VariableSet names = missing_locks(run.variables);
    names.add(unlocked_wishes(run.variables));
    return is_local || locks_.is_used_elsewhere(names, true);
  }

  bool is_cut_off() const { return locks_.is_cut_off(gettick_nocache()); }

  /// Whether the bridge is away, and the run only adds to the variables whose locks it lacks.
  bool can_count_alone(const ScriptRun& run) const {
    if (!is_cut_off() || is_blocked(run)) return false;
    const VariableSet missing = missing_locks(run.variables);
    const VariableUse& use = run.variables.use;
    return !missing.empty() && std::all_of(missing.names().begin(), missing.names().end(), [&](const auto& entry) {
      return (use.is_counter(entry.first) && !use.examines(entry.first)) ||
             (locks_.holds(entry.first, entry.second) && !locks_.is_used_elsewhere(missing, false) &&
              !locks_.is_in_doubt(missing));
    });
  }

  /// The run goes on although it lacks locks. What it adds to a counter is shared once this shard has the lock.
  void go_without(ScriptRun& run) {
    const VariableSet missing = missing_locks(run.variables);
    const bool is_in_doubt = locks_.is_in_doubt(missing);
    for (const auto& [name, is_written] : missing.names()) {
      const bool lacks_lock = is_in_doubt || !locks_.holds(name, true);
      if (is_written && run.variables.use.is_counter(name) && lacks_lock) counters_.insert(name);
    }
    run.variables.reserved.add(std::exchange(run.variables.wanted, {}));
  }

  /// Claims those of the variables that are written and that no shard has claimed.
  void claim_free(const VariableSet& names) {
    for (const auto& [name, is_written] : names.names()) {
      if (is_written && is_shared(name) && !locks_.has_rival(name, true) && !locks_.holds(name, true)) {
        free_.add(name, true);
      }
      if (free_.names().size() == names_per_claim) send_free_claims();
    }
  }

  void send_free_claims() {
    if (!free_.empty()) locks_.acquire(std::exchange(free_, {}), gettick_nocache());
  }

  bool take_loss() { return locks_.take_loss(); }
  bool has_unshared_counters() const { return !counters_.empty(); }

  /// Call in each round, after the suspended runs have had their chance. Returns whether one of them can continue now.
  bool maintain() {
    const t_tick now = gettick_nocache();
    const std::size_t before = counters_.size();
    for (auto name = counters_.begin(); name != counters_.end();) {
      VariableSet counter;
      counter.add(*name, true);
      name = locks_.acquire(counter, now) ? counters_.erase(name) : std::next(name);
    }
    if (counters_.size() != before) context.relay.flush_shared_state();
    VariableSet in_use;
    bool awaits_others = false;
    context.suspended_runs.each_begun([&](const ScriptRun& run) {
      in_use.add(run.variables.locked);
      awaits_others |= !run.variables.locked.empty() && awaits_script(run);
    });
    if (own_map_.empty()) own_map_ = OtherShards::own_map();
    if (context.other_shards.are_expected()) locks_.announce(own_map_, in_use, awaits_others);
    context.is_checkpoint_wanted |= locks_.yield(in_use);
    return locks_.maintain(now);
  }

 private:
  static constexpr std::size_t names_per_claim = 64;

  static bool awaits_script(const ScriptRun& run) {
    const SentCall* call = run.call ? context.calls.find(*run.call) : nullptr;
    const bool calls_event = call != nullptr && (call->command == "donpcevent" || call->command == "cmdothernpc");
    return calls_event || run.awaited == ScriptRun::Awaited::lock || run.awaited == ScriptRun::Awaited::event;
  }

  static bool has_wanted(const ScriptRun& other, const ScriptRun& run) {
    return &other != &run && !run.callers.includes(other.id) &&
           other.variables.reserved.conflicts(run.variables.wanted);
  }

  /// By another run of this shard. Runs that have nothing yet get their variables in the order in which they asked.
  static bool is_blocked(const ScriptRun& run) {
    bool is_blocked = false;
    bool is_earlier = run.variables.reserved.empty() && !run.callers.have_rivals;
    context.suspended_runs.each_begun([&](const ScriptRun& other) {
      is_earlier &= &other != &run;
      const bool asks_first = is_earlier && other.awaited == ScriptRun::Awaited::lock;
      is_blocked = is_blocked || has_wanted(other, run) ||
                   (asks_first && other.variables.wanted.conflicts(run.variables.wanted));
    });
    return is_blocked;
  }

  /// The variables of an NPC with a map exist on one shard until another has a guest.
  static bool is_shared(const std::string& name) {
    if (name.size() > VariableSet::longest_name) return false;
    if (!begins_with(name, ".n")) return true;
    const std::string owner = name.substr(2, name.rfind('\t') - 2);
    const npc_data* npc = npc_name2id(owner.c_str());
    return npc == nullptr || is_mapless(*npc) || is_guest(*npc) || context.shared_variables->is_exported(owner);
  }

  /// Even a run that takes no lock must not see half of the changes of a run that waits.
  static VariableSet unlocked_wishes(const ScriptRun::Variables& own) {
    VariableSet names;
    for (const auto& [name, is_written] : own.wanted.names()) {
      if (!own.locked.covers(name, false)) names.add(name, false);
    }
    return names;
  }

  /// A run that changes nothing shared needs no lock: it is as if it had run just before the changes that it misses.
  static VariableSet missing_locks(const ScriptRun::Variables& own) {
    VariableSet missing;
    if (!context.other_shards.exist()) return missing;
    bool writes = own.use.writes_sql || own.locked.has_writes();
    for (const VariableSet* set : {&own.reserved, &own.wanted}) {
      for (const auto& [name, is_written] : set->names()) writes = writes || (is_written && is_shared(name));
    }
    for (const VariableSet* set : {&own.reserved, &own.wanted}) {
      for (const auto& [name, is_written] : set->names()) {
        // An event on another shard may write what its caller only reads.
        const bool is_exclusive = is_written || own.use.calls_far;
        if (writes && !own.locked.covers(name, is_exclusive) && is_shared(name)) missing.add(name, is_exclusive);
      }
    }
    return missing;
  }

  VariableLocks locks_{context.relay, context.reports};
  /// Changed without their lock.
  std::set<std::string> counters_;
  VariableSet free_;
  std::string own_map_;
};

}  // namespace mesh
