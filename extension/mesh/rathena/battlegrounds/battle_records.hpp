// What the records of teams and queues have in common.
#pragma once

#include "../../pure/players/player_key.hpp"
#include "../script_state/script_parts.hpp"
#include "../scripts/places.hpp"

namespace mesh {

/// How long a battle or a queue waits for a member. The bridge waits as long for a client between two doors.
inline constexpr t_tick longest_battle_pause = 30000;

inline bool is_battle_map(int16 id) {
  return id >= 0 && map_getmapdata(id)->cell != nullptr && map_getmapflag(id, MF_BATTLEGROUND);
}

/// The world records of one kind, whose name takes the place of the map in their keys.
class BattleRecords {
 public:
  explicit BattleRecords(const char* kind) : kind_(kind) {}

  void put(const std::string& name, const Writer& value) const {
    context.records.put({RecordType::world, kind_, name}, value);
  }

  void erase(const std::string& name) const { context.records.erase({RecordType::world, kind_, name}); }

  void replace_all(const std::map<std::string, Writer>& values) const {
    for (const Key& key : context.records.keys(RecordType::world, kind_)) {
      if (values.count(key.name) == 0) context.records.erase(key);
    }
    for (const auto& [name, value] : values) put(name, value);
  }

  /// Calls `apply(name, reader)` for each record.
  template <typename Apply>
  void restore(Restoration& restoration, const ScriptParts& scripts, Apply apply) const {
    // A map-server that did not record them has left them as they were before its own play.
    if (!scripts.has_kept_battles()) return replace_all({});
    for (const Key& key : context.records.keys(RecordType::world, kind_)) {
      restoration.one(key, [&](const Key&, const Reader& value) { apply(key.name, value); });
    }
  }

 private:
  std::string kind_;
};

/// A cell of any shard.
struct BattlePlace {
  /// As `place_of` names it, or empty.
  std::string map;
  int16 x = 0;
  int16 y = 0;

  static BattlePlace of(const point& cell) {
    const int16 id = cell.map != 0 ? map_mapindex2mapid(cell.map) : -1;
    return {place_of(id), static_cast<int16>(cell.x), static_cast<int16>(cell.y)};
  }

  static BattlePlace decode(const Reader& value) {
    return {value.text(1, Key::longest_name), value.integer<int16>(2), value.integer<int16>(3)};
  }

  Writer encode() const { return Writer().text(1, map).integer(2, x).integer(3, y); }

  /// Its map is 0 unless this shard has it.
  point local() const {
    point cell{};
    if (const map_data* found = find_place(map)) cell.map = found->index;
    cell.x = x;
    cell.y = y;
    return cell;
  }
};

/// Enough of a member for a proxy.
inline Writer encode_member(const map_session_data& sd) {
  return Writer().number(1, sd.status.char_id).number(2, sd.status.account_id).text(3, sd.status.name);
}

inline RemotePlayer decode_member(const Reader& value) {
  RemotePlayer player;
  player.character = value.number<int32>(1, 1);
  player.account = value.number<int32>(2, START_ACCOUNT_NUM, END_ACCOUNT_NUM);
  player.name = value.text(3, NAME_LENGTH - 1);
  return player;
}

/// The player who begins a new login with this frame, or null. Call after rAthena has handled it.
inline const map_session_data* new_login_in(const Frame& frame) {
  const bool is_login = frame.command() == command::entry_accepted && frame.u8(24) == 0;
  return is_login ? find_player(frame.u32(4)) : nullptr;
}

}  // namespace mesh
