// What the name of an event says about the code in rAthena that runs it.
#pragma once

#include "../base/text.hpp"

namespace mesh {

enum class EventKind {
  other,
  /// The caller uses the script's effects as soon as it returns.
  immediate,
  npc_timer,
  /// Follows from what a player does, so no successor runs it again.
  player_action,
};

/// Start-up and logout events are recognised by their circumstances, because they often share their code with others.
inline EventKind kind_of_event(std::string_view label) {
  const std::string name = lower_case(label);
  if (name == "onpcloginevent" || name == "onpclogoutevent" || !begins_with(name, "on")) return EventKind::other;
  for (const char* known : {"onpcdieevent", "onpckillevent", "onnpckillevent", "onpcloadmapevent", "onpcbaselvupevent",
                            "onpcjoblvupevent", "onpcidentifyevent", "ontouch", "ontouch_"}) {
    if (name == known) return EventKind::player_action;
  }
  // Any other player event is a fork's, such as OnPCStatCalcEvent.
  for (const char* start : {"onpc", "ontimerquit", "oninstancedestroy"}) {
    if (begins_with(name, start)) return EventKind::immediate;
  }
  // Pandas has these.
  for (const std::string_view end : {"filter", "express"}) {
    if (name.size() > end.size() && name.substr(name.size() - end.size()) == end) return EventKind::immediate;
  }
  const bool is_timer = begins_with(name, "ontimer") && name.find_first_of("0123456789") == 7;
  return is_timer ? EventKind::npc_timer : EventKind::other;
}

}  // namespace mesh
