// A script command with evaluated arguments, and its result, as they travel between shards.
#pragma once

#include <algorithm>
#include <map>

#include "../base/codec.hpp"

namespace mesh {

struct Argument {
  enum class Kind : std::uint8_t {
    integer,
    text,
    /// The unique name of an NPC, which stands for its id on the receiving shard.
    npc,
    /// The name of a player's variable, with the index in `number`.
    player_variable,
    /// A variable of the calling script. Its `elements` are copied to the receiver, and changed ones back.
    integer_array,
    text_array,
  };

  static constexpr std::size_t longest_text = 2000;
  static constexpr std::size_t most_elements = 2000;

  Kind kind = Kind::integer;
  std::int64_t number = 0;
  std::string text = {};
  /// Each has its offset in the array as `offset`, and is an integer or a text.
  std::vector<Argument> elements = {};
  std::uint32_t offset = 0;

  static Argument of(std::int64_t value) { return {Kind::integer, value}; }
  static Argument of(std::string value) { return {Kind::text, 0, std::move(value)}; }

  bool is_integer() const { return kind == Kind::integer; }
  bool is_text() const { return kind == Kind::text; }
  bool is_array() const { return kind == Kind::integer_array || kind == Kind::text_array; }

  Writer encode() const {
    Writer value;
    value.number(1, static_cast<std::uint8_t>(kind)).integer(2, number).text(3, text).number(5, offset);
    for (const Argument& element : elements) value.message(4, element.encode());
    return value;
  }

  static Argument decode(const Reader& value, Kind last = Kind::text_array) {
    Argument argument{static_cast<Kind>(value.number(1, 0, static_cast<std::uint8_t>(last))),
                      value.integer(2),
                      value.text(3, longest_text),
                      {},
                      value.number<std::uint32_t>(5, 0, most_elements)};
    for (const Reader& entry : value.messages(4, argument.is_array() ? most_elements : 0)) {
      const Argument& element = argument.elements.emplace_back(decode(entry, Kind::text));
      require(element.is_text() == (argument.kind == Kind::text_array), "an array element has the wrong type");
    }
    return argument;
  }
};

struct Call {
  static constexpr std::size_t most_arguments = 256;

  std::string command;
  /// The calling NPC, if the command acts on it or the receiver has it too.
  std::string npc;
  std::vector<Argument> arguments;
  /// From `PromisedIds`, for the monsters that the call summons. 0 if the receiver chooses their ids.
  std::uint32_t first_serial = 0;
  /// Unless 0, it decides the random kinds and cells of these monsters, so that the caller knows them too.
  std::uint32_t seed = 0;

  Writer encode() const {
    Writer value;
    value.text(1, command).text(2, npc).number(4, first_serial).number(5, seed);
    for (const Argument& argument : arguments) value.message(3, argument.encode());
    return value;
  }

  static Call decode(const Reader& value) {
    Call call{value.text(1, 40), value.text(2, 60), {}, value.number<std::uint32_t>(4), value.number<std::uint32_t>(5)};
    for (const Reader& entry : value.messages(3, most_arguments)) call.arguments.push_back(Argument::decode(entry));
    return call;
  }

  /// Whether the arguments fit rAthena's signature of the command. rAthena checks their count only when it compiles.
  bool fits(std::string_view signature) const {
    std::size_t index = 0;
    for (const char type : signature) {
      if (type == '*') return true;
      if (index == arguments.size()) return type == '?';
      const Argument& argument = arguments[index++];
      if (type == 'l' || (type == 'r' && !argument.is_array() && argument.kind != Argument::Kind::player_variable)) {
        return false;
      }
    }
    return index == arguments.size();
  }

  /// Whether any host may make this call. rAthena trusts scripts with these numbers: beyond the ranges, it would stall
  /// or index outside an array.
  bool is_within_limits() const {
    for (const Argument& argument : arguments) {
      if (argument.kind == Argument::Kind::player_variable || argument.text.size() > 500) return false;
    }
    for (const Limit& limit : limits) {
      if (command != limit.command) continue;
      for (std::size_t index = limit.first; index <= limit.last && index < arguments.size(); ++index) {
        const Argument& argument = arguments[index];
        if (!argument.is_integer() || argument.number < limit.low || argument.number > limit.high) return false;
      }
    }
    return true;
  }

 private:
  struct Limit {
    const char* command;
    std::size_t first;
    std::size_t last;
    std::int64_t low;
    std::int64_t high;
  };

  static constexpr std::int64_t widest_map = 1024;
  static constexpr Limit limits[] = {
      {"monster", 1, 2, -1, widest_map}, {"monster", 5, 5, 0, 500},          {"areamonster", 1, 4, -1, widest_map},
      {"areamonster", 7, 7, 0, 500},     {"guardian", 1, 2, -1, widest_map}, {"guardian", 6, 6, 0, 7},
      {"guardianinfo", 1, 1, 0, 7},      {"setcell", 1, 4, 0, widest_map},   {"setwall", 1, 3, 0, widest_map},
      {"setwall", 4, 4, 0, 7},           {"setmapflag", 3, 3, 0, 3},         {"getfreecell", 3, 6, -1, widest_map},
      {"areawarp", 6, 9, 0, widest_map}, {"warpparty", 5, 6, 0, widest_map}, {"movenpc", 1, 3, 0, widest_map},
      {"specialeffect", 1, 1, 0, 3},     {"specialeffect2", 1, 1, 0, 3},     {"showscript", 2, 2, 0, 3},
      {"setnpcdisplay", 3, 3, 0, 2},     {"progressbar_npc", 1, 1, 0, 3600},
  };
};

struct Outcome {
  /// False if the receiver does not have the map, the NPC or the player.
  bool is_found = false;
  /// The command would have ended the script, as `delitem` does without the item.
  bool ends_script = false;
  bool has_result = false;
  Argument result = {};
  /// The elements that the command assigned, by the position of the argument.
  std::map<std::size_t, Argument> arrays = {};

  Writer encode() const {
    Writer value;
    value.flag(1, is_found).flag(2, ends_script);
    if (has_result) value.message(3, result.encode());
    for (const auto& [index, array] : arrays) value.message(4, Writer().number(1, index).message(2, array.encode()));
    return value;
  }

  static Outcome decode(const Reader& value) {
    Outcome outcome{value.flag(1), value.flag(2), value.has(3),
                    Argument::decode(value.message(3), Argument::Kind::text)};
    for (const Reader& entry : value.messages(4, Call::most_arguments)) {
      outcome.arrays[entry.number<std::size_t>(1, 0, Call::most_arguments)] = Argument::decode(entry.message(2));
    }
    return outcome;
  }
};

}  // namespace mesh
