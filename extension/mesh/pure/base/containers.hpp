// Helpers for containers.
#pragma once

#include <algorithm>
#include <iterator>

namespace mesh {

/// Calls `test` once for each entry, in order. It may change the entry, but not the container.
template <typename Container, typename Test>
void erase_where(Container& container, Test test) {
  for (auto at = container.begin(); at != container.end();) at = test(*at) ? container.erase(at) : std::next(at);
}

/// Null if the key is absent.
template <typename Map>
auto* find_value(Map& values, const typename Map::key_type& key) {
  const auto found = values.find(key);
  return found != values.end() ? &found->second : nullptr;
}

/// For a map in which an absent key stands for the empty value.
template <typename Map>
void set_or_erase(Map& values, const typename Map::key_type& key, const typename Map::mapped_type& value) {
  if (value.empty()) return void(values.erase(key));
  values[key] = value;
}

/// The key with the largest value.
template <typename Map>
typename Map::key_type largest_of(const Map& sizes) {
  const auto is_smaller = [](const auto& one, const auto& other) { return one.second < other.second; };
  return sizes.empty() ? typename Map::key_type() : std::max_element(sizes.begin(), sizes.end(), is_smaller)->first;
}

}  // namespace mesh
