// What reloading some script files changes among the functions and bound commands of all files.
#pragma once

#include <map>
#include <set>

#include "../scripts/npc_index.hpp"

namespace mesh {

struct ScriptChanges {
  enum class Function { kept, replaced, removed };

  /// Those that the files define, before or after.
  std::map<std::string, Function> functions;
  /// An overriding function is gone, so a file that is not reloaded has the definition that counts.
  bool needs_other_file = false;
  /// Commands that the old files bind.
  std::set<std::string> old_commands;
  /// Commands that this shard's reload may not bind again: those of other files, and those that another shard sends,
  /// perhaps before this one reloads.
  std::set<std::string> lasting_commands;

  /// `before` indexes all files, and `after` only the reloaded `files`, under the same numbers.
  ScriptChanges(const NpcIndex& before, const NpcIndex& after, const std::set<std::uint32_t>& files) {
    std::map<std::string, const FunctionDefinition*> old_winners, new_winners;
    for (const FunctionDefinition& function : before.functions()) {
      old_winners[function.name] = &function;
      if (files.count(function.file) > 0) {
        functions[function.name] = Function::removed;
      } else {
        new_winners[function.name] = &function;
      }
    }
    for (const FunctionDefinition& function : after.functions()) {
      functions[function.name] = Function::replaced;
      const FunctionDefinition*& winner = new_winners[function.name];
      if (winner == nullptr || winner->file <= function.file) winner = &function;
    }
    for (auto& [name, change] : functions) {
      const FunctionDefinition *old = old_winners[name], *now = new_winners[name];
      if (now == nullptr) continue;
      change = old != nullptr && old->digest == now->digest ? Function::kept : Function::replaced;
      needs_other_file |= change == Function::replaced && files.count(now->file) == 0;
    }
    for (const CommandBinding& binding : before.bindings()) {
      (files.count(binding.file) > 0 ? old_commands : lasting_commands).insert(binding.command);
    }
    for (const CommandBinding& binding : after.bindings()) {
      if (binding.is_on_map) lasting_commands.insert(binding.command);
    }
  }
};

}  // namespace mesh
