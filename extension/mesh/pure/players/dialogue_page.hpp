// What a client shows of an open dialogue. A map change clears it, so it has to be sent again after a re-entry.
#pragma once

#include <deque>
#include <map>

#include "../base/codec.hpp"

namespace mesh {

class DialoguePage {
 public:
  /// The script commands that place and align the window. Records name them by their index.
  static constexpr const char* layout_commands[] = {"setdialogalign", "setdialogsize", "setdialogpos",
                                                    "setdialogpospercent"};
  /// Beyond this, the first lines of a page are left out.
  static constexpr std::size_t most_text_bytes = 24000;

  using Layout = std::map<std::size_t, std::pair<std::int32_t, std::int32_t>>;

  /// What the player's answer does to the text.
  enum class Ending : std::uint8_t { none, next, close };

  /// The script goes on, so the player has answered. After "Next", the text stays until there is a new one.
  void proceed() {
    if (ending_ == Ending::close) close_window();
  }

  void add_line(std::string_view line) {
    if (ending_ == Ending::next) clear_text();
    lines_.emplace_back(line.substr(0, most_text_bytes - framing));
    text_bytes_ += lines_.back().size() + framing;
    for (; text_bytes_ > most_text_bytes; lines_.pop_front()) text_bytes_ -= lines_.front().size() + framing;
  }

  void end_with(Ending ending) { ending_ = ending; }

  void clear_text() {
    lines_.clear();
    text_bytes_ = 0;
    ending_ = Ending::none;
  }

  /// The picture outlasts the window.
  void close_window() {
    clear_text();
    layout_.clear();
  }

  void set_picture(std::string_view name, std::uint8_t position) {
    picture_ = position != no_picture ? name.substr(0, longest_picture_name) : std::string_view();
    picture_position_ = picture_.empty() ? 0 : position;
  }

  void set_layout(std::size_t command, std::int32_t first, std::int32_t second) { layout_[command] = {first, second}; }

  const std::deque<std::string>& lines() const { return lines_; }
  const std::string& picture() const { return picture_; }
  std::uint8_t picture_position() const { return picture_position_; }
  const Layout& layout() const { return layout_; }

  Writer encode() const {
    Writer value;
    for (const std::string& line : lines_) value.element(1, line);
    value.number(2, static_cast<std::uint8_t>(ending_)).text(3, picture_).number(4, picture_position_);
    for (const auto& [command, numbers] : layout_) {
      value.message(5, Writer().number(1, command).integer(2, numbers.first).integer(3, numbers.second));
    }
    return value;
  }

  /// Throws `BadRecord`.
  static DialoguePage decode(const Reader& value) {
    DialoguePage page;
    for (const std::string_view line : value.elements(1, most_text_bytes / framing)) {
      require(line.find('\0') == std::string_view::npos, "a line of the page contains a NUL");
      page.add_line(line);
    }
    page.ending_ = static_cast<Ending>(value.number(2, 0, static_cast<std::uint8_t>(Ending::close)));
    page.set_picture(value.text(3, longest_picture_name), value.number<std::uint8_t>(4));
    for (const Reader& entry : value.messages(5, std::size(layout_commands))) {
      page.set_layout(entry.number<std::size_t>(1, 0, std::size(layout_commands) - 1),
                      entry.integer<std::int32_t>(2, 0, INT16_MAX), entry.integer<std::int32_t>(3, 0, INT16_MAX));
    }
    return page;
  }

 private:
  static constexpr std::size_t framing = 4;
  static constexpr std::size_t longest_picture_name = 63;
  static constexpr std::uint8_t no_picture = 255;

  std::deque<std::string> lines_;
  std::size_t text_bytes_ = 0;
  Ending ending_ = Ending::none;
  std::string picture_;
  std::uint8_t picture_position_ = 0;
  Layout layout_;
};

}  // namespace mesh
