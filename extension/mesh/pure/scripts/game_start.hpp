// What the shards share about a start of the whole game. docs/design/extension.md describes the design.
#pragma once

#include <set>

#include "../base/codec.hpp"
#include "../base/fingerprint.hpp"

namespace mesh {

/// The bridge writes this value.
struct GameStart {
  static constexpr const char* key = "start";

  /// Secret, and another one at each start. 0 without a bridge.
  std::uint64_t id = 0;
  /// Before this start, the operator's `mapreg` table had all changes up to this version.
  std::optional<std::uint32_t> table_version = {};

  /// Throws `BadRecord`.
  static GameStart decode(const Reader& value) {
    GameStart start;
    if (value.has(1)) start.id = Fingerprint().add_text(value.bytes(1)).value() | 1;
    if (const std::uint64_t next = value.number(2, 0, std::uint64_t{UINT32_MAX} + 1)) start.table_version = next - 1;
    return start;
  }
};

/// What the start-up events of one NPC have done, and later map-servers must not do differently.
struct StartUpMark {
  static constexpr const char* prefix = "start-up\t";
  static constexpr std::size_t most_versions = 1000;

  /// Each stands for a start of the game and for code that has run its SQL.
  std::set<std::uint64_t> versions = {};
  /// The seed of an NPC that has drawn and summoned, or 0.
  std::uint64_t seed = 0;

  /// Empty if there is nothing to keep.
  std::string encoded() const {
    Writer value;
    for (const std::uint64_t version : versions) value.message(1, Writer().number(1, version));
    return (seed != 0 ? value.number(2, seed) : value).bytes();
  }

  /// Throws `BadRecord`.
  static StartUpMark decode(const Reader& value) {
    StartUpMark mark{{}, value.number(2)};
    for (const Reader& version : value.messages(1, most_versions)) mark.versions.insert(version.number(1));
    return mark;
  }
};

}  // namespace mesh
