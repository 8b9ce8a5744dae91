// Exchanges the functions of reloaded files. rAthena would free them under the scripts that are running them.
#pragma once

#include "../../pure/reloads/script_changes.hpp"
#include "../scripts/outlooks.hpp"

namespace mesh {

class ReloadedFunctions {
 public:
  static bool has_room() { return abandoned_ < most_abandoned; }

  /// Before the files are parsed. The parser frees the placeholders, and needs their names to compile calls.
  explicit ReloadedFunctions(const ScriptChanges& changes) : changes_(changes) {
    for (const auto& [name, change] : changes.functions) {
      if (find_function(name) != nullptr) {
        old_[name] = swap(name, parse_script("{}", "", 0, SCRIPT_RETURN_EMPTY_SCRIPT));
      }
    }
  }

  /// Before OnInit. An unchanged function keeps its variables, and a script inside a changed one finishes the old code.
  void settle() {
    std::set<const script_code*> running;
    each_script([&](const script_state& st) {
      for (const ScriptFrame& frame : frames_of(st)) running.insert(frame.code);
    });
    for (const auto& [name, old] : old_) {
      const ScriptChanges::Function change = changes_.functions.at(name);
      if (change == ScriptChanges::Function::kept) {
        script_free_code(swap(name, old));
        continue;
      }
      if (change == ScriptChanges::Function::removed) script_free_code(swap(name, nullptr));
      if (running.count(old) > 0) {
        ++abandoned_;
      } else {
        script_free_code(old);
      }
    }
  }

 private:
  /// Old functions that stay in memory until the process ends.
  static constexpr std::size_t most_abandoned = 1000;

  static script_code* swap(const std::string& name, script_code* code) {
    script_code* const before = find_function(name);
    if (code != nullptr) {
      strdb_put(script_get_userfunc_db(), name.c_str(), code);
    } else {
      strdb_remove(script_get_userfunc_db(), name.c_str());
    }
    return before;
  }

  static inline std::size_t abandoned_ = 0;
  const ScriptChanges& changes_;
  std::map<std::string, script_code*> old_;
};

}  // namespace mesh
