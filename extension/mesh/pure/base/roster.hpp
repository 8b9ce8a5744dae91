// A value for each account, in one block of memory, because checkpoints visit all of them ten times a second.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace mesh {

template <typename Value>
class Roster {
 public:
  using Entry = std::pair<std::uint32_t, Value>;

  /// Adding or removing an account invalidates all pointers.
  Value* find(std::uint32_t account) {
    const auto place = locate(account);
    return place != entries_.end() && place->first == account ? &place->second : nullptr;
  }

  Value& put(std::uint32_t account, Value value) {
    erase(account);
    return entries_.emplace(locate(account), account, std::move(value))->second;
  }

  void erase(std::uint32_t account) {
    if (find(account) != nullptr) entries_.erase(locate(account));
  }

  auto begin() { return entries_.begin(); }
  auto end() { return entries_.end(); }

 private:
  auto locate(std::uint32_t account) {
    return std::lower_bound(entries_.begin(), entries_.end(), account,
                            [](const Entry& entry, std::uint32_t wanted) { return entry.first < wanted; });
  }

  std::vector<Entry> entries_;
};

}  // namespace mesh
