// Warnings that wait to be sent to the node.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace mesh {

class Reports {
 public:
  static constexpr std::size_t longest = 300;
  /// A new world can invalidate thousands of records, and a few examples are enough for the operator.
  static constexpr std::size_t most_waiting = 20;

  /// Names come from other hosts, so anything but printable ASCII is replaced before it reaches a terminal.
  void add(std::string_view text) {
    if (waiting_.size() == most_waiting) {
      ++omitted_;
      return;
    }
    std::string line(text.substr(0, longest));
    for (char& character : line) {
      if (character < ' ' || character > '~') character = '?';
    }
    waiting_.push_back(std::move(line));
  }

  std::vector<std::string> take() {
    if (omitted_ > 0) waiting_.push_back(std::to_string(std::exchange(omitted_, 0)) + " more warnings were omitted");
    return std::exchange(waiting_, {});
  }

 private:
  std::vector<std::string> waiting_;
  std::size_t omitted_ = 0;
};

}  // namespace mesh
