// The node's request to reload: a number and the names of databases on the first line, then one script's path per line.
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
  std::vector<std::string> databases;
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
    for (std::string name; words >> name;) request.databases.push_back(name);
    for (std::string path; std::getline(input, path);) {
      if (request.paths.size() == most_paths) return std::nullopt;
      request.paths.push_back(path);
    }
    return request;
  }

  std::string answer(bool is_done) const { return std::string(1, is_done ? 1 : 0) + number; }
  /// Asks the node to wait for the answer.
  std::string notice_of_start() const { return std::string(1, 2) + number; }

  /// Whether `file`, as a script list spells it, is one of the normalized `paths`.
  static bool names(const std::vector<std::string>& paths, const std::string& file) {
    const bool is_normal = file.find("./") == std::string::npos && file.find("//") == std::string::npos;
    const std::string normal = is_normal ? file : std::filesystem::path(file).lexically_normal().string();
    return std::find(paths.begin(), paths.end(), normal) != paths.end();
  }
};

}  // namespace mesh
