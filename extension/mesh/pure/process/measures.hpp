// The characters and scripts that have crashed this shard's map-servers twice.
#pragma once

#include <charconv>
#include <cstdint>
#include <set>
#include <sstream>

#include "../base/text.hpp"

namespace mesh {

struct Measures {
  std::set<std::uint32_t> characters;
  /// As `ScriptKey` gives them.
  std::set<std::string> scripts;

  /// Each line is `character ID` or `script KEY`. Others are for later versions.
  static Measures parse(const std::string& text) {
    Measures measures;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      const std::string value = line.substr(line.find(' ') + 1);
      std::uint32_t character = 0;
      std::from_chars(value.data(), value.data() + value.size(), character);
      if (begins_with(line, "character ") && character != 0) measures.characters.insert(character);
      if (begins_with(line, "script ")) measures.scripts.insert(value);
    }
    return measures;
  }
};

/// An NPC's name in ASCII, with `%XX` for other bytes, so that a name in any code page returns from the node unchanged.
struct ScriptKey {
  explicit ScriptKey(std::string_view name) {
    char* end = text;
    for (const unsigned char byte : name.substr(0, (sizeof text - 1) / 3)) {
      if (byte >= ' ' && byte <= '~' && byte != '%') {
        *end++ = byte;
      } else {
        for (const char part : {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]}) *end++ = part;
      }
    }
  }

  char text[3 * 64 + 1] = {};
};

}  // namespace mesh
