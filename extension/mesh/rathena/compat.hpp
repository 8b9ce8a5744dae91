// Differences between versions of rAthena, resolved by feature detection.
#pragma once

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

}  // namespace mesh
