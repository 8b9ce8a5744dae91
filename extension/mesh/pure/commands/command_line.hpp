// The parts of an `@` or `#` command.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace mesh {

struct CommandLine {
  bool is_for_other_player = false;
  /// As typed, so it may be an alias.
  std::string name;
  /// The character that a `#` command names.
  std::string player;
  std::string arguments;

  /// Returns nothing for ordinary chat, and for a `#` command without a name.
  static std::optional<CommandLine> parse(std::string_view text, char own_symbol, char other_symbol) {
    // Some clients put a code page in front.
    if (text.size() >= 4 && text.front() == '|') text.remove_prefix(3);
    if (text.empty() || (text.front() != own_symbol && text.front() != other_symbol)) return std::nullopt;
    CommandLine line;
    line.is_for_other_player = text.front() == other_symbol;
    line.name = take_word(text).substr(1);
    if (line.is_for_other_player) {
      if (text.substr(0, 1) == "\"") {
        const std::size_t end = std::min(text.find('"', 1), text.size());
        line.player = text.substr(1, end - 1);
        text.remove_prefix(end);
        take_word(text);
      } else {
        line.player = take_word(text);
      }
      if (line.player.empty()) return std::nullopt;
    }
    line.arguments = text;
    return line;
  }

  /// What follows the first `count` words.
  static std::string after_words(std::string_view text, int count) {
    for (; count > 0; --count) take_word(text);
    return std::string(text);
  }

  static std::string first_word(std::string_view text) { return std::string(take_word(text)); }

 private:
  /// Also removes the space after the word.
  static std::string_view take_word(std::string_view& text) {
    constexpr const char* space = " \t\n\v\f\r";
    const std::string_view word = text.substr(0, text.find_first_of(space));
    text.remove_prefix(std::min(text.find_first_not_of(space, word.size()), text.size()));
    return word;
  }
};

}  // namespace mesh
