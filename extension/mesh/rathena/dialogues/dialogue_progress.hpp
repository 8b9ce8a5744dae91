// What the modules for waiting scripts ask of `Dialogues`.
#pragma once

#include "../runs/script_run.hpp"

namespace mesh {

class DialogueProgress {
 public:
  /// Whether the script has not gone on since its player's answer, so that a successor would ask again.
  virtual bool is_asking(const script_state& st) = 0;
  /// False only if the script has a player, and has neither taken nor written anything.
  virtual bool may_have_taken(const ScriptRun& run) = 0;

 protected:
  ~DialogueProgress() = default;
};

}  // namespace mesh
