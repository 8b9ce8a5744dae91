// The fork's own fields of players and monsters that this build carries.
#pragma once

#include "../../pure/commands/unit_id.hpp"
#include "../../pure/records/own_fields.hpp"
#include "context.hpp"

namespace mesh {
namespace carried {

using namespace meaning;

struct None {
  template <typename Visit>
  static void each(Visit) {}
};

/// A function of the fork whose timers belong to a player.
struct TimerFunction {
  const char* name;
  /// Otherwise a timer that an entry has started would not exist after a warp on a single map-server.
  bool starts_with_each_map;
};

// mesh-ctl writes this file if the fork has fields to carry.
#if __has_include(<custom/mesh/carried_fields.inc>)
#include <custom/mesh/carried_fields.inc>
#else
using Player = None;
using PlayerTimers = None;
using Monster = None;
/// The fields that the fork sets for a login as late as on the first map.
inline constexpr std::array<std::string_view, 0> login_fields{};
inline constexpr std::array<TimerFunction, 0> timer_functions{};
#endif

}  // namespace carried

using PlayerFields = OwnFields<carried::Player>;
using MonsterFields = OwnFields<carried::Monster>;

inline FieldTranslation field_translation(bool is_believed = false) {
  const auto is_lasting = [](std::int64_t id) {
    return (id >= START_ACCOUNT_NUM && id < START_NPC_NUM) || UnitId::map_of(id).has_value();
  };
  return {gettick(), tick_offset(), is_lasting, {}, is_believed};
}

template <typename List, typename Object>
Writer encode_fork_fields(const Object& object) {
  // The translation reads the clock, and this runs for every player at every checkpoint.
  if (std::is_same_v<List, carried::None>) return {};
  const char* omitted = nullptr;
  Writer value = OwnFields<List>::encode(object, field_translation(), &omitted);
  if (omitted != nullptr)
    report_limit(std::string("the fork's fields exceed 16,000 bytes, so ") + omitted + " is reset");
  return value;
}

}  // namespace mesh
