// The names of instance maps and instance NPCs contain process-local numbers, and scripts keep such names in variables.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

namespace mesh {

/// Translates an earlier map-server's instance names, such as `0123#000007` and `dup_7_110001234`, to this process's.
class Renames {
 public:
  void add(const std::string& earlier, const std::string& current) {
    if (earlier != current) names_[earlier] = current;
  }

  bool is_empty() const { return names_.empty(); }

  /// Replaces each name wherever it occurs in `text`.
  std::string apply(std::string_view text) const {
    if (names_.empty()) return std::string(text);
    std::string result;
    while (!text.empty()) {
      const std::size_t length = name_length(text);
      const auto found = length > 0 ? names_.find(std::string(text.substr(0, length))) : names_.end();
      if (found == names_.end()) {
        result += text.front();
        text.remove_prefix(1);
      } else {
        result += found->second;
        text.remove_prefix(length);
      }
    }
    return result;
  }

 private:
  static std::size_t digits(std::string_view text, std::size_t start, std::size_t most) {
    std::size_t count = 0;
    while (count < most && start + count < text.size() && text[start + count] >= '0' && text[start + count] <= '9') {
      ++count;
    }
    return count;
  }

  /// The length of the instance name at the front of `text`, or 0.
  static std::size_t name_length(std::string_view text) {
    if (digits(text, 0, 4) == 4 && text.substr(4, 1) == "#") return 5 + digits(text, 5, 6);
    if (text.substr(0, 4) != "dup_") return 0;
    const std::size_t separator = 4 + digits(text, 4, 10);
    return text.substr(separator, 1) == "_" ? separator + 1 + digits(text, separator + 1, 10) : 0;
  }

  std::unordered_map<std::string, std::string> names_;
};

}  // namespace mesh
