// Keeps the conditions of quest markers from running for a player who has left this map-server.
#pragma once

#include "../access/wrap.hpp"
#include "../scripts/call_arguments.hpp"

namespace mesh {

/// A player who arrives on a portal crosses at once, and rAthena then still checks the map's markers. Without its
/// player, each condition would print errors and never be freed.
class QuestMarkers : public Module {
 public:
  void install() override { before_script_commands({"questinfo"}, &guard_condition); }

 private:
  static constexpr std::size_t condition_index = 2;

  /// rAthena takes a text that names `achievement_condition` as a script, and any other text as an expression.
  static void guard_condition(script_state* st) {
    const std::optional<Argument> condition = argument_at(st, condition_index);
    if (!condition || !condition->is_text()) return;
    const bool is_script = condition->text.find("achievement_condition") != std::string::npos;
    const std::string script = is_script ? condition->text : "achievement_condition(" + condition->text + ");";
    replace_argument(st, condition_index, Argument::of("if (!playerattached()) end; " + script));
  }
};

}  // namespace mesh
