// Finds the NPCs that script files define, including those on maps that this process has not loaded.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "../base/text.hpp"

namespace mesh {

struct NpcDefinition {
  /// The unique name.
  std::string name;
  /// Empty for an NPC without a map.
  std::string map;
  /// The whole first field.
  std::string place;
  /// The start of the fourth field, at most 64 bytes.
  std::string sprite;
  /// For a portal: its type, a tab and its destination.
  std::string portal;
  /// The NPC that this one duplicates, if any.
  std::string source;
  /// Scripts, and shops without a stock, can be loaded a second time.
  bool can_copy = false;
  /// It has a label such as OnPCLoginEvent, which rAthena runs for players on any map.
  bool has_player_events = false;
  std::uint32_t file = 0;
  std::uint32_t line = 0;
  /// The definition from its second field on.
  std::uint32_t start = 0;
  std::uint32_t length = 0;
  std::size_t digest = 0;
};

struct FunctionDefinition {
  std::string name;
  std::uint32_t file = 0;
  std::size_t digest = 0;
};

/// A `bindatcmd` statement with a literal name.
struct CommandBinding {
  std::string command;
  std::uint32_t file = 0;
  /// Only one shard runs the statement, and tells the others.
  bool is_on_map = false;
};

/// A spawn line whose monsters run an event.
struct SpawnEvent {
  std::string map;
  std::string npc;
  std::uint32_t file = 0;
};

struct SpawnDefinition {
  std::string map;
  /// An id or an Aegis name.
  std::string monster;
  int count = 0;
};

class NpcIndex {
 public:
  static constexpr std::size_t longest_name = 50;

  void add_file(std::uint32_t file, std::string_view text) {
    for (const char* command : {"addtimer", "doevent"}) add_timer_labels(text, command);
    std::uint32_t line_number = 1;
    for (std::size_t counted = 0, start = skip_blanks(text, 0); start < text.size();) {
      line_number += std::count(text.begin() + counted, text.begin() + start, '\n');
      counted = start;
      std::size_t end = std::min(text.find('\n', start), text.size());
      const std::string_view line = text.substr(start, end - start);
      // Some forks allow several tabs between two fields.
      std::array<std::string_view, 4> fields = split(line, true);
      if (fields[3].empty()) fields = split(line, false);
      if (begins(fields[1], "script") && !fields[3].empty()) end = std::max(end_of_block(text, fields[3]), start + 1);
      if (!fields[3].empty()) {
        const std::size_t second = start + fields[0].size() + 1;
        add(fields, file, line_number, second, text.substr(second, end - second));
      }
      start = skip_blanks(text, end);
    }
  }

  /// Takes the NPCs of a file from another text, which may differ only in their code. Fails without any change if that
  /// text names other NPCs.
  bool replace_code(std::uint32_t file, std::string_view text) {
    NpcIndex other;
    other.add_file(file, text);
    const auto is_in_file = [file](const NpcDefinition& definition) { return definition.file == file; };
    const auto first = std::find_if(definitions_.begin(), definitions_.end(), is_in_file);
    const auto end = std::find_if_not(first, definitions_.end(), is_in_file);
    const auto is_same = [](const NpcDefinition& left, const NpcDefinition& right) { return left.name == right.name; };
    if (!std::equal(first, end, other.definitions_.begin(), other.definitions_.end(), is_same)) return false;
    std::move(other.definitions_.begin(), other.definitions_.end(), first);
    return true;
  }

  const NpcDefinition* find(const std::string& name) const {
    const auto found = numbers_.find(name);
    return found != numbers_.end() ? &definitions_[found->second] : nullptr;
  }

  /// In loading order. The last definition of a name counts.
  const std::vector<FunctionDefinition>& functions() const { return functions_; }
  const std::vector<CommandBinding>& bindings() const { return bindings_; }
  const std::vector<SpawnEvent>& spawn_events() const { return spawn_events_; }
  const std::vector<SpawnDefinition>& spawns() const { return spawns_; }
  bool has_spawn_lines(std::uint32_t file) const { return spawn_files_.count(file) > 0; }

  /// Shards that load the same files number the NPCs alike.
  std::size_t number_of(const NpcDefinition& definition) const { return &definition - definitions_.data(); }
  const NpcDefinition* at(std::size_t number) const { return number < size() ? &definitions_[number] : nullptr; }
  std::size_t size() const { return definitions_.size(); }

  /// The NPC that owns the code and the `.` variables. A source always precedes its duplicates.
  const NpcDefinition& original_of(const NpcDefinition& definition) const {
    const NpcDefinition* source = find(definition.source);
    return source != nullptr && source < &definition ? original_of(*source) : definition;
  }

  /// Whether some `addtimer` or `doevent` names the event's label, or the start of it. rAthena also makes a timer of a
  /// player event that has waited for another script; the bridge passes those only if they are harmless.
  bool is_timer_event(std::string_view event) const {
    const std::string label = lower_case(event.substr(after(event, "::", 0)));
    if (begins_with(label, "onpc") || begins_with(label, "onnpckill")) return true;
    for (std::size_t size = shortest_label; size <= label.size(); ++size) {
      if (timer_labels_.count(label.substr(0, size) + '*') > 0) return true;
    }
    return timer_labels_.count(label) > 0;
  }

  static std::size_t digest_of(std::string_view text) { return std::hash<std::string_view>()(text); }

 private:
  static constexpr std::size_t shortest_label = 3;

  static std::array<std::string_view, 4> split(std::string_view line, bool joins_tabs) {
    std::array<std::string_view, 4> fields;
    for (std::string_view& field : fields) {
      field = line.substr(0, line.find('\t'));
      const std::size_t next = joins_tabs ? line.find_first_not_of('\t', field.size()) : field.size() + 1;
      line.remove_prefix(std::min(next, line.size()));
    }
    return fields;
  }

  /// A label that the script completes at run time ends with `*`.
  void add_timer_labels(std::string_view text, std::string_view command) {
    for (std::size_t at = after(text, command, 0); at < text.size(); at = after(text, command, at)) {
      const std::string_view statement = text.substr(at, text.find_first_of(";\n", at) - at);
      const std::string_view rest = statement.substr(after(statement, "::", 0));
      const std::size_t end = rest.find('"');
      if (end == std::string_view::npos) continue;
      timer_labels_.insert(lower_case(rest.substr(0, end)) +
                           (rest.find('+', end) != std::string_view::npos ? "*" : ""));
    }
  }

  static bool begins(std::string_view text, std::string_view prefix) {
    const auto same = [](char lower, char other) { return lower == (other | 0x20); };
    return text.size() >= prefix.size() && std::equal(prefix.begin(), prefix.end(), text.begin(), same);
  }

  static std::size_t after(std::string_view text, std::string_view mark, std::size_t position) {
    const std::size_t found = text.find(mark, position);
    return found != std::string_view::npos ? found + mark.size() : text.size();
  }

  /// Returns `position` if no comment starts there.
  static std::size_t skip_comment(std::string_view text, std::size_t position) {
    if (text[position] != '/' || position + 1 == text.size()) return position;
    if (text[position + 1] == '/') return after(text, "\n", position);
    return text[position + 1] == '*' ? after(text, "*/", position + 2) : position;
  }

  static std::size_t skip_blanks(std::string_view text, std::size_t position) {
    while (position < text.size()) {
      const bool is_blank = static_cast<unsigned char>(text[position]) <= ' ';
      const std::size_t next = is_blank ? position + 1 : skip_comment(text, position);
      if (next == position) break;
      position = next;
    }
    return position;
  }

  /// The position after the brace that closes the first one from `field` on.
  static std::size_t end_of_block(std::string_view text, std::string_view field) {
    const char* const bytes = text.data();
    const std::size_t size = text.size();
    std::size_t position = after(text, "{", field.data() - bytes);
    for (int depth = 1; depth > 0 && position < size; ++position) {
      const char character = bytes[position];
      if (character == '"') {
        while (++position < size && bytes[position] != '"' && bytes[position] != '\n') {
          // After a byte of a multi-byte character, a backslash is that character's second byte.
          if (bytes[position] == '\\' && static_cast<unsigned char>(bytes[position - 1]) < 0x7f) ++position;
        }
      } else if (character == '/') {
        position = std::max(skip_comment(text, position), position + 1) - 1;
      } else {
        depth += (character == '{') - (character == '}');
      }
    }
    return std::min(position, size);
  }

  static bool has_label(std::string_view text, std::string_view start) {
    for (auto at = text.find(start); at != std::string_view::npos; at = text.find(start, at + 1)) {
      const std::string_view word = text.substr(at, text.find_first_of(": \t\r\n\"", at) - at + 1);
      // Pandas adds the last two.
      for (const std::string_view ending : {"Event:", "Filter:", "Express:"}) {
        if (word.size() > ending.size() && word.substr(word.size() - ending.size()) == ending) return true;
      }
    }
    return false;
  }

  void add_bindings(std::string_view text, std::uint32_t file, bool is_on_map) {
    constexpr std::string_view word = "bindatcmd";
    if (text.find(word) == std::string_view::npos) return;
    for (std::size_t at = 1; at < text.size(); at = std::max(skip_comment(text, at), at + 1)) {
      if (text.substr(at, word.size()) != word || text[at - 1] == 'n') continue;
      const std::size_t quote = text.find_first_not_of(" \t(", at + word.size());
      if (quote == std::string_view::npos || text[quote] != '"') continue;
      std::string_view name = text.substr(quote + 1, longest_name);
      name = name.substr(0, name.find('"'));
      if (!name.empty() && (name.front() == '@' || name.front() == '#')) name.remove_prefix(1);
      bindings_.push_back({std::string(name), file, is_on_map});
    }
  }

  static std::string_view after_commas(std::string_view text, int count) {
    for (; count > 0; --count) text.remove_prefix(after(text, ",", 0));
    return text;
  }

  void add_spawn_line(const std::array<std::string_view, 4>& fields, std::uint32_t file) {
    spawn_files_.insert(file);
    const std::string_view map = fields[0].substr(0, fields[0].find(','));
    const int count = std::atoi(std::string(after_commas(fields[3], 1).substr(0, 9)).c_str());
    spawns_.push_back({std::string(map), std::string(fields[3].substr(0, fields[3].find(','))), count});
    std::string_view event = after_commas(fields[3], 4);
    event.remove_prefix(std::min(event.find_first_not_of('"'), event.size()));
    const std::size_t separator = event.find("::");
    if (separator == std::string_view::npos) return;
    spawn_events_.push_back({std::string(map), std::string(event.substr(0, separator)), file});
  }

  void add(const std::array<std::string_view, 4>& fields, std::uint32_t file, std::uint32_t line, std::size_t start,
           std::string_view text) {
    const std::string_view type = fields[1];
    add_bindings(text, file, fields[0] != "-");
    if (begins(type, "monster") || begins(type, "boss")) add_spawn_line(fields, file);
    if (lower_case(fields[0]) == "function") functions_.push_back({std::string(fields[2]), file, digest_of(text)});
    if (fields[0] != "-" && fields[0].find(',') == std::string_view::npos) return;
    if (begins(type, "monster") || begins(type, "boss") || begins(type, "mapflag")) return;
    const std::size_t separator = fields[2].find("::");
    NpcDefinition definition;
    definition.name = fields[2].substr(separator == std::string_view::npos ? 0 : separator + 2, longest_name);
    if (fields[0] != "-") definition.map = fields[0].substr(0, fields[0].find(','));
    constexpr std::string_view duplicate = "duplicate(";
    if (begins(type, duplicate)) definition.source = type.substr(duplicate.size(), type.size() - duplicate.size() - 1);
    definition.can_copy = !begins(type, "warp") && !begins(type, "marketshop");
    definition.place = fields[0];
    definition.sprite = fields[3].substr(0, std::min<std::size_t>(fields[3].find(','), 64));
    if (begins(type, "warp")) definition.portal = std::string(type).append("\t").append(after_commas(fields[3], 2));
    definition.has_player_events = has_label(text, "OnPC") || has_label(text, "OnNPCKillEvent") ||
                                   text.find("OnWhisperGlobal:") != std::string_view::npos;
    definition.file = file;
    definition.line = line;
    definition.start = static_cast<std::uint32_t>(start);
    definition.length = static_cast<std::uint32_t>(text.size());
    definition.digest = digest_of(text);
    if (definition.name.empty() || !numbers_.emplace(definition.name, definitions_.size()).second) return;
    definitions_.push_back(std::move(definition));
  }

  std::unordered_set<std::string> timer_labels_;
  std::vector<FunctionDefinition> functions_;
  std::vector<CommandBinding> bindings_;
  std::vector<SpawnDefinition> spawns_;
  std::vector<SpawnEvent> spawn_events_;
  std::unordered_set<std::uint32_t> spawn_files_;
  std::vector<NpcDefinition> definitions_;
  std::unordered_map<std::string, std::size_t> numbers_;
};

}  // namespace mesh
