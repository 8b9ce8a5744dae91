// The variables that runs have reserved: against other runs of this shard, and against other shards.
#pragma once

#include "../../pure/variables/variable_locks.hpp"
#include "../runs/script_runs.hpp"
#include "../variables/shared_variables.hpp"

namespace mesh {

class RunLocks {
 public:
  void install() {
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
    if (is_blocked(run)) return false;
    const VariableSet missing = missing_locks(own);
    if (!missing.empty() && !locks_.acquire(missing, gettick_nocache())) return false;
    own.locked.add(missing);
    own.reserved.add(std::exchange(own.wanted, {}));
    return true;
  }

  /// By another run of this shard. Runs that have nothing yet get their variables in the order in which they asked.
  static bool is_blocked(const ScriptRun& run) {
    bool is_blocked = false;
    bool is_earlier = run.variables.reserved.empty();
    context.suspended_runs.each_begun([&](const ScriptRun& other) {
      is_earlier &= &other != &run;
      if (&other == &run || is_blocked) return;
      is_blocked = other.variables.reserved.conflicts(run.variables.wanted) ||
                   (is_earlier && other.variables.wanted.conflicts(run.variables.wanted));
    });
    return is_blocked;
  }

  bool is_cut_off() const { return locks_.is_cut_off(gettick_nocache()); }

  /// A variable that the run may change on the basis of a value that another shard may have changed, or nothing.
  std::optional<std::string> disputed_variable(const ScriptRun& run) const {
    const VariableSet missing = missing_locks(run.variables);
    for (const auto& [name, is_written] : missing.names()) {
      const bool is_summed = run.variables.use.is_counter(name) && !run.variables.use.examines(name);
      if (is_written && !is_summed && !locks_.holds(name, true) && locks_.has_rival(name, true)) return name;
    }
    return std::nullopt;
  }

  /// The run goes on although it lacks locks. What it adds to a counter is shared once this shard has the lock.
  void go_without(ScriptRun& run) {
    const VariableSet missing = missing_locks(run.variables);
    for (const auto& [name, is_written] : missing.names()) {
      if (is_written && run.variables.use.is_counter(name) && !locks_.holds(name, true)) counters_.insert(name);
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
    context.suspended_runs.each_begun([&](const ScriptRun& run) { in_use.add(run.variables.locked); });
    locks_.yield(in_use);
    return locks_.maintain(now);
  }

 private:
  static constexpr std::size_t names_per_claim = 64;

  /// The variables of an NPC with a map exist on one shard until another has a guest.
  static bool is_shared(const std::string& name) {
    if (name.size() > VariableSet::longest_name) return false;
    if (!begins_with(name, ".n")) return true;
    const std::string owner = name.substr(2, name.rfind('\t') - 2);
    const npc_data* npc = npc_name2id(owner.c_str());
    return npc == nullptr || is_mapless(*npc) || is_guest(*npc) || context.shared_variables->is_exported(owner);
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
        if (writes && !own.locked.covers(name, is_written) && is_shared(name)) missing.add(name, is_written);
      }
    }
    return missing;
  }

  VariableLocks locks_{context.relay, context.reports};
  /// Changed without their lock.
  std::set<std::string> counters_;
  VariableSet free_;
};

}  // namespace mesh
