// The modules of a map-server, ordered by stage.
#pragma once

#include <algorithm>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "module.hpp"

namespace mesh {

/// Every hook of `Module` runs in this order. A wrapper goes around the earlier ones, so a command or a packet passes
/// the stages from the last to the first, and then reaches rAthena.
enum class ModuleStage {
  /// The wrappers of these two take the place of rAthena's functions.
  sql,
  scheduler,
  /// Notes what a crash may be due to, and holds back what must not run here or now.
  guards,
  /// Records and restores this shard.
  state,
  /// A guild storage's checkpoint must follow that of the characters.
  guild_storage,
  /// Gives all shards the same data and instances.
  world,
  /// Lets players cross, and meet those of other shards.
  players,
  /// Sends script commands to other shards. The earlier stages see the calls that arrive from there.
  forwarding,
  reloads,
  /// Its wrappers change a script's stack after a command, so no later stage may wrap a script command.
  locks,
  /// The main loop passes messages of the node to these modules.
  node,
};

class ModuleList {
 public:
  /// Constructs a module at once, as the last of its stage.
  template <typename Kind, typename... Arguments>
  Kind& add(ModuleStage stage, Arguments&&... arguments) {
    const auto place = std::upper_bound(stages_.begin(), stages_.end(), stage) - stages_.begin();
    stages_.insert(stages_.begin() + place, stage);
    // `make_unique` would make the compiler instantiate a smart pointer for each kind.
    modules_.insert(begin() + place, std::unique_ptr<Module>(new Kind(std::forward<Arguments>(arguments)...)));
    Module* added = modules_[place].get();
    if (overrides(&Kind::before_timers)) enlist(before_timers, added);
    if (overrides(&Kind::after_timers)) enlist(after_timers, added);
    if (overrides(&Kind::before_commit)) enlist(before_commit, added);
    return static_cast<Kind&>(*added);
  }

  /// The modules that override a hook of every round, in the same order. Most override none.
  std::vector<Module*> before_timers;
  std::vector<Module*> after_timers;
  std::vector<Module*> before_commit;

  std::vector<std::unique_ptr<Module>>::const_iterator begin() const { return modules_.begin(); }
  std::vector<std::unique_ptr<Module>>::const_iterator end() const { return modules_.end(); }

 private:
  template <typename Function, typename Owner>
  static constexpr bool overrides(Function Owner::*) {
    return !std::is_same_v<Owner, Module>;
  }

  void enlist(std::vector<Module*>& list, Module* added) const {
    auto place = list.begin();
    for (auto module = begin(); module->get() != added; ++module) {
      if (place != list.end() && *place == module->get()) ++place;
    }
    list.insert(place, added);
  }

  std::vector<ModuleStage> stages_;
  std::vector<std::unique_ptr<Module>> modules_;
};

}  // namespace mesh
