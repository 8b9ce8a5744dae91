// The key of a record.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace mesh {

enum class RecordType : std::uint8_t {
  boss = 1,
  monster = 2,
  ground_item = 3,
  variable = 4,
  npc = 5,
  map = 6,
  market = 7,
  world = 8,
  instance = 9,
  shop = 10,
  player = 11,
  waiting_script = 12,
  bound_item = 13,
};

inline const char* name_of(RecordType type) {
  static const char* const names[] = {"boss",   "monster",        "ground item", "variable", "NPC",
                                      "map",    "market",         "world",       "instance", "shop",
                                      "player", "waiting script", "bound item"};
  const auto index = static_cast<std::size_t>(type) - 1;
  return index < std::size(names) ? names[index] : "unknown";
}

struct Key {
  static constexpr std::size_t longest_name = 255;

  RecordType type{};
  std::string map;
  std::string name;

  bool operator<(const Key& other) const {
    return std::tie(type, map, name) < std::tie(other.type, other.map, other.name);
  }
  bool operator==(const Key& other) const { return type == other.type && map == other.map && name == other.name; }

  bool fits() const { return map.size() <= longest_name && name.size() <= longest_name; }
  std::size_t encoded_size() const { return 3 + map.size() + name.size(); }

  std::string encoded() const {
    return std::string{static_cast<char>(type), static_cast<char>(map.size())} + map + static_cast<char>(name.size()) +
           name;
  }

  /// Removes a key from the front of `bytes`.
  static std::optional<Key> take(std::string_view& bytes) {
    if (bytes.empty()) return std::nullopt;
    Key key{static_cast<RecordType>(bytes.front()), {}, {}};
    bytes.remove_prefix(1);
    for (std::string* part : {&key.map, &key.name}) {
      if (bytes.empty()) return std::nullopt;
      const std::size_t length = static_cast<std::uint8_t>(bytes.front());
      if (bytes.size() <= length) return std::nullopt;
      part->assign(bytes.substr(1, length));
      bytes.remove_prefix(1 + length);
    }
    return key;
  }

  std::string description() const {
    std::string text = std::string(name_of(type)) + " record";
    if (!name.empty()) text += " '" + name.substr(0, 60) + "'";
    if (!map.empty()) text += " on " + map.substr(0, 24);
    return text;
  }
};

}  // namespace mesh
