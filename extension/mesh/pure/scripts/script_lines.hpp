// Finds a label in a script file, because rAthena's compiled scripts have no line numbers. It does not use the heap.
#pragma once

#include <strings.h>

#include <algorithm>

#include "../base/text.hpp"

namespace mesh {

/// The unique name of the script that begins on this line, or nothing.
inline std::string_view script_named_by(std::string_view line) {
  const std::size_t type = line.find('\t');
  if (type == 0 || type == line.npos || begins_with(line, "//") || !begins_with(line.substr(type), "\tscript")) {
    return {};
  }
  const std::size_t start = line.find('\t', type + 1);
  if (start == line.npos) return {};
  const std::string_view name = line.substr(start + 1, line.find('\t', start + 1) - start - 1);
  return name.find("::") == name.npos ? name : name.substr(name.find("::") + 2);
}

/// The line of the NPC's label, or else of the NPC, or else 0.
inline int line_of_label(std::string_view source, std::string_view npc, std::string_view label) {
  int header = 0;
  for (int number = 1; !source.empty(); ++number) {
    std::string_view line = source.substr(0, source.find('\n'));
    source.remove_prefix(std::min(line.size() + 1, source.size()));
    if (const std::string_view name = script_named_by(line); !name.empty()) {
      if (header != 0) break;
      if (name == npc) header = number;
    }
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (header == 0 || label.empty() || line.find(':') != label.size()) continue;
    if (strncasecmp(line.data(), label.data(), label.size()) == 0) return number;
  }
  return header;
}

}  // namespace mesh
