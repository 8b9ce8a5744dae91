// What mesh-sandbox sends to a template map-server to get a fork.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mesh {

struct ForkRequest {
  static constexpr std::size_t size_limit = 65536;

  /// A fork on trial is the template's child. The others are children of the template's parent, which is the node.
  bool is_trial = false;
  /// The working folder.
  std::string folder;
  /// Without the program's name.
  std::vector<std::string> arguments;
  /// Each is `NAME=value`.
  std::vector<std::string> environment;

  /// Copies nothing.
  static bool is_for_trial(std::string_view text) { return text.substr(0, text.find('\0')) == "trial"; }

  /// The text has words that each end with a NUL: the kind, the folder, the arguments, an empty word, the environment.
  static std::optional<ForkRequest> parse(std::string_view text) {
    if (text.empty() || text.size() > size_limit || text.back() != '\0') return std::nullopt;
    const auto next_word = [&text] {
      std::string word(text.substr(0, text.find('\0')));
      text.remove_prefix(text.empty() ? 0 : word.size() + 1);
      return word;
    };
    ForkRequest request{is_for_trial(text), {}, {}, {}};
    if (next_word() != "server" && !request.is_trial) return std::nullopt;
    request.folder = next_word();
    if (request.folder.empty()) return std::nullopt;
    for (std::string word; !(word = next_word()).empty();) request.arguments.push_back(word);
    while (!text.empty()) {
      if (const std::string word = next_word(); word.find('=') != word.npos) request.environment.push_back(word);
    }
    return request;
  }

  /// The argument after an option, or null.
  const char* value_of(std::string_view option) const {
    for (std::size_t index = 0; index + 1 < arguments.size(); ++index) {
      if (arguments[index] == option) return arguments[index + 1].c_str();
    }
    return nullptr;
  }
};

}  // namespace mesh
