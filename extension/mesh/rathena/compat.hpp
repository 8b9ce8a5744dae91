// Differences between versions of rAthena, resolved by feature detection.
#pragma once

#include <tuple>
#include <type_traits>

#include "headers.hpp"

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

/// Older versions have a member `count`, and some have a `size` that is not const.
inline std::size_t status_count(const status_change& statuses) {
  return first_valid(
      const_cast<status_change&>(statuses), [](auto& all) -> decltype(all.size()) { return all.size(); },
      [](auto& all) -> std::size_t { return all.count; });
}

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
