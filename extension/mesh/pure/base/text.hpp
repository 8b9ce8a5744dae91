// String helpers.
#pragma once

#include <string>
#include <string_view>

namespace mesh {

inline std::string lower_case(std::string_view original) {
  std::string text(original);
  for (char& character : text) {
    if (character >= 'A' && character <= 'Z') character += 'a' - 'A';
  }
  return text;
}

inline bool begins_with(std::string_view text, std::string_view prefix) {
  return text.substr(0, prefix.size()) == prefix;
}

/// The NPC of an event "NPC::OnLabel".
inline std::string npc_of_event(std::string_view event) { return std::string(event.substr(0, event.find("::"))); }

}  // namespace mesh
