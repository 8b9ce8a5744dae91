// Differences between versions of rAthena, resolved by feature detection.
#pragma once

#include <tuple>
#include <type_traits>

#include "adapter.hpp"

namespace mesh {

/// The position and id of a game object. Newer versions derive from `block_list`; older ones have a member `bl`.
template <typename Object>
auto& block(Object& object) {
  if constexpr (std::is_base_of_v<block_list, std::remove_const_t<Object>>) {
    return static_cast<std::conditional_t<std::is_const_v<Object>, const block_list, block_list>&>(object);
  } else {
    return object.bl;
  }
}

/// Converts to a pointer or a reference, for parameters that changed from one to the other: `f(either(*sd))`.
template <typename Object>
struct Either {
  Object& object;
  operator Object*() const { return &object; }
  operator Object&() const { return object; }
};

template <typename Object>
Either<Object> either(Object& object) {
  return {object};
}

/// Calls the first generic lambda that accepts `argument`. Each lambda but the last states what it needs in its return
/// type: `first_valid(sd, [](auto& s) -> decltype(s.a) { return s.a; }, [](auto& s) { return s.b; })`.
template <typename Argument, typename First, typename... Others>
decltype(auto) first_valid(Argument&& argument, First first, [[maybe_unused]] Others... others) {
  if constexpr (std::is_invocable_v<First, Argument&>) {
    return first(argument);
  } else {
    return first_valid(argument, others...);
  }
}

/// The object that `unit` is the position of. The caller has checked its type.
template <typename Object>
Object& object_at(block_list& unit) {
  if constexpr (std::is_base_of_v<block_list, Object>) {
    return static_cast<Object&>(unit);
  } else {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"
    static_assert(offsetof(Object, bl) == 0, "athena-mesh needs game objects that begin with their block_list");
#pragma GCC diagnostic pop
    return reinterpret_cast<Object&>(unit);
  }
}

/// Older versions have a member `count`, and some have a `size` that is not const.
inline std::size_t status_count(const status_change& statuses) {
  return first_valid(
      const_cast<status_change&>(statuses), [](auto& all) -> std::decay_t<decltype(all.size())> { return all.size(); },
      [](auto& all) -> std::size_t { return all.count; });
}

/// Whether the script has interrupted another one of its player. Pandas keeps the interrupted scripts in the player.
inline bool interrupts_script(const script_state& st, const map_session_data& sd) {
  const auto in_script = [](auto& both) -> std::decay_t<decltype(both.first->bk_st)> { return both.first->bk_st; };
  const auto in_player = [](auto& both) {
    return both.second->previous_st.empty() ? nullptr : both.second->previous_st.back().bk_st;
  };
  return first_valid(std::make_pair(&st, &sd), in_script, in_player) != nullptr;
}

/// Puts an item on exactly this cell, where older versions choose a neighbouring one. Returns null if rAthena refuses.
inline flooritem_data* put_on_ground(item& content, int16 map, int16 x, int16 y, uint16 dropper) {
  constexpr int32 any_item = 4;
  const int32 id = first_valid(
      content,
      [&](auto& it) -> std::decay_t<decltype(map_addflooritem(&it, 1, map, x, y, 0, 0, 0, 0, 0, false, DIR_CENTER))> {
        return map_addflooritem(&it, it.amount, map, x, y, 0, 0, 0, any_item, dropper, false, DIR_CENTER);
      },
      [&](auto& it) { return map_addflooritem(&it, it.amount, map, x, y, 0, 0, 0, any_item, dropper, false); });
  block_list* unit = id != 0 ? map_id2bl(id) : nullptr;
  if (unit == nullptr) return nullptr;
  if (unit->x != x || unit->y != y) {
    map_delblock(unit);
    std::tie(unit->x, unit->y) = std::tie(x, y);
    map_addblock(unit);
  }
  return &object_at<flooritem_data>(*unit);
}

/// Newer versions give each monster of a spawn line its own centre. Older ones use the line's.
template <typename Monster>
auto spawn_center_of(Monster& monster) {
  return first_valid(
      monster,
      [](auto& own) -> std::tuple<decltype(own.centerX)&, int16&> { return std::tie(own.centerX, own.centerY); },
      [](auto& own) { return std::tuple<int16, int16>(own.spawn->x, own.spawn->y); });
}

/// The id of the player whom a tomb names. Only Pandas keeps it.
inline int32 killer_id_of(const npc_data& stone) {
  return first_valid(
      stone.u.tomb, [](auto& tomb) -> std::decay_t<decltype(+tomb.killer_gid)> { return tomb.killer_gid; },
      [](auto&) { return 0; });
}

inline void create_tomb(mob_data& monster, std::string killer, time_t time, int32 killer_id) {
  first_valid(
      monster,
      [&](auto& dead) -> std::decay_t<decltype(mvptomb_create(&dead, killer.data(), time, killer_id))> {
        return mvptomb_create(&dead, killer.data(), time, killer_id);
      },
      [&](auto& dead) { return mvptomb_create(&dead, killer.data(), time); });
}

/// The half of rAthena's main loop that follows the timers. Forks add to it: Pandas resumes `query_sql_async` there.
inline void serve_sockets(t_tick longest_wait) {
  struct Access : std::remove_pointer_t<decltype(global_core)> {
    static auto step() { return &Access::handle_main; }
  };
  (global_core->*Access::step())(longest_wait);
}

/// Older versions learn only during an autosave that a player's VIP time is over.
inline void check_vip_time([[maybe_unused]] map_session_data& sd) {
#ifdef VIP_ENABLE
  constexpr int32 only_ask = 1;
  if (!pc_isvip(&sd) || sd.vip.time >= time(nullptr)) return;
  chrif_req_login_operation(sd.status.account_id, sd.status.name, CHRIF_OP_LOGIN_VIP, 0, only_ask, 0);
#endif
}

/// Converts to whichever integer or enumeration is expected, for the client's constants that older versions keep private.
struct Code {
  int value;
  template <typename Type, typename = std::enable_if_t<std::is_integral_v<Type> || std::is_enum_v<Type>>>
  constexpr operator Type() const {
    return static_cast<Type>(value);
  }
};

/// Newer versions count the damage that an attacker has taken.
template <typename Share, typename = void>
inline constexpr bool has_tanked_damage = false;
template <typename Share>
inline constexpr bool has_tanked_damage<Share, std::void_t<decltype(Share::dmg_tanked)>> = true;

template <typename View, typename = void>
inline constexpr bool has_look_array = false;
template <typename View>
inline constexpr bool has_look_array<View, std::void_t<decltype(View::look)>> = true;

/// Newer versions can limit a shop search to one map.
template <typename Search, typename = void>
inline constexpr bool has_map_id = false;
template <typename Search>
inline constexpr bool has_map_id<Search, std::void_t<decltype(Search::mapid)>> = true;

/// The parts of a player's sprite, in the order that records use. Newer versions keep them in an array.
template <typename View>
auto garments_of(View& view) {
  if constexpr (has_look_array<View>) {
    auto& look = view.look;
    return std::tie(look[LOOK_WEAPON], look[LOOK_SHIELD], look[LOOK_ROBE], look[LOOK_HEAD_TOP], look[LOOK_HEAD_MID],
                    look[LOOK_HEAD_BOTTOM], look[LOOK_HAIR], look[LOOK_HAIR_COLOR], look[LOOK_CLOTHES_COLOR],
                    look[LOOK_BODY2]);
  } else {
    return std::tie(view.weapon, view.shield, view.robe, view.head_top, view.head_mid, view.head_bottom,
                    view.hair_style, view.hair_color, view.cloth_color, view.body_style);
  }
}

}  // namespace mesh
