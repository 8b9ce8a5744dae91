// The table of modules, whose rows are in `units`. `ModuleStage` orders their hooks and wrappers; within a stage, the
// rows do.
#pragma once

#include "../pure/records/module_list.hpp"
#include "access/context.hpp"

namespace mesh {

class Addresses;
class ChangedData;
class ClockEvents;
class DialogueProgress;
class Dialogues;
class DoorChanges;
class FollowingAnswers;
class Players;
class RunScheduler;
class ScriptParts;
class Ties;
class WarpOutput;

struct Modules : ModuleList {
  /// `deliver` gives a frame to the modules and to rAthena. A row follows the rows of the modules that it is given.
  explicit Modules(std::function<void(Frame&)> deliver) {
    add_guards();
    add_script_state();
    add_monsters();
    add_players();
    add_world();
    add_instances();
    add_travel();
    add_sessions();
    add_social();
    add_battlegrounds();
    add_commands();
    add_dialogues();
    add_scheduler();
    add_sales();
    add_forwarding();
    add_restraints();
    add_variables();
    add_reloads();
    add_locks();
    add_node(std::move(deliver));
  }

  Addresses* addresses = nullptr;
  FollowingAnswers* answers = nullptr;

 private:
  using In = ModuleStage;

  void add_guards();
  void add_script_state();
  void add_monsters();
  void add_players();
  void add_world();
  void add_instances();
  void add_travel();
  void add_sessions();
  void add_social();
  void add_battlegrounds();
  void add_commands();
  void add_dialogues();
  void add_scheduler();
  void add_sales();
  void add_forwarding();
  /// They see a command before it is forwarded.
  void add_restraints();
  void add_variables();
  void add_reloads();
  void add_locks();
  void add_node(std::function<void(Frame&)> deliver);

  /// `class Kind` in a row is an incomplete type if optional.hpp has left its header out.
  template <typename Kind, typename... Arguments>
  void add_optional(const char* feature, [[maybe_unused]] Arguments&&... arguments) {
    if constexpr (std::is_convertible_v<Kind*, Module*>) {
      add<Kind>(std::forward<Arguments>(arguments)...);
    } else {
      report(std::string("Built without the feature ") + feature + ", as src/custom/mesh_adapter.inc asks");
    }
  }

  // What later rows are given.
  ClockEvents* clock_ = nullptr;
  ScriptParts* scripts_ = nullptr;
  RunScheduler* scheduler_ = nullptr;
  Module* runs_ = nullptr;
  Ties* ties_ = nullptr;
  Module* monsters_ = nullptr;
  std::vector<int32>* renumbered_monsters_ = nullptr;
  Players* players_ = nullptr;
  ChangedData* changed_data_ = nullptr;
  WarpOutput* output_ = nullptr;
  DoorChanges* doors_ = nullptr;
  Dialogues* dialogues_ = nullptr;
  DialogueProgress* progress_ = nullptr;
  std::function<void(const std::function<void()>&)> around_file_reload_;
};

}  // namespace mesh
