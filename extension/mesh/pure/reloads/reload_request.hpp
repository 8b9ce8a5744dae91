// The node's request to reload: a number and the names of texts on the first line, then one script's path per line.
#pragma once

#include <algorithm>
#include <filesystem>
#include <istream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace mesh {

struct ReloadRequest {
  static constexpr std::size_t most_paths = 32;

  std::string number;
  /// The messages and the message of the day.
  bool has_texts = false;
  std::vector<std::string> paths;

  static std::optional<ReloadRequest> parse(std::istream& input) {
    ReloadRequest request;
    std::string first_line;
    std::getline(input, first_line);
    std::istringstream words(first_line);
    if (!std::getline(words, request.number, ' ') || request.number.empty() || request.number.size() > 20 ||
        request.number.find_first_not_of("0123456789") != std::string::npos) {
      return std::nullopt;
    }
    for (std::string name; words >> name; request.has_texts = true) {
      if (name != "messages" && name != "motd") return std::nullopt;
    }
    for (std::string path; std::getline(input, path);) {
      if (request.paths.size() == most_paths) return std::nullopt;
      request.paths.push_back(path);
    }
    return request;
  }

  std::string answer(bool is_done) const { return std::string(1, is_done ? 1 : 0) + number; }

  /// Whether `file`, as a script list spells it, is one of the normalized `paths`.
  static bool names(const std::vector<std::string>& paths, const std::string& file) {
    const bool is_normal = file.find("./") == std::string::npos && file.find("//") == std::string::npos;
    const std::string normal = is_normal ? file : std::filesystem::path(file).lexically_normal().string();
    return std::find(paths.begin(), paths.end(), normal) != paths.end();
  }
};

}  // namespace mesh
