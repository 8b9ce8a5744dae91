// The modules of a map-server, ordered by stage.
#pragma once

#include <algorithm>
#include <memory>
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
    return static_cast<Kind&>(*modules_[place]);
  }

  std::vector<std::unique_ptr<Module>>::const_iterator begin() const { return modules_.begin(); }
  std::vector<std::unique_ptr<Module>>::const_iterator end() const { return modules_.end(); }

 private:
  std::vector<ModuleStage> stages_;
  std::vector<std::unique_ptr<Module>> modules_;
};

}  // namespace mesh
