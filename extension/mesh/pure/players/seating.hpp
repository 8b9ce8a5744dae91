// The members of a chat room or duel, who leave and return one by one during a move or a change of doors.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "../base/containers.hpp"

namespace mesh {

/// Where `member` belongs among those who are `present`. `earlier` is the order before the move. Newcomers stay behind.
inline std::size_t seat_of_returning(std::uint32_t member, const std::vector<std::uint32_t>& earlier,
                                     const std::vector<std::uint32_t>& present) {
  const auto own = std::find(earlier.begin(), earlier.end(), member);
  const auto was_ahead = [&](std::uint32_t other) { return std::find(earlier.begin(), own, other) != own; };
  return present.rend() - std::find_if(present.rbegin(), present.rend(), was_ahead);
}

/// Remembers the groups that have missing members, so that each member's record names all the others.
class Seating {
 public:
  using Members = std::vector<std::uint32_t>;

  /// Doors give up after two minutes.
  static constexpr std::int64_t longest_wait = 120000;

  void remember(std::uint64_t group, Members members, std::int64_t now) {
    erase_where(groups_, [&](auto& entry) { return now >= entry.second.second; });
    groups_[group] = {std::move(members), now + longest_wait};
  }

  /// Empty if the group is not remembered.
  Members earlier(std::uint64_t group, std::int64_t now) const {
    const auto entry = groups_.find(group);
    return entry != groups_.end() && now < entry->second.second ? entry->second.first : Members();
  }

  /// Adds the remembered members for whom `is_away` holds, each in the earlier place, up to `most` in all.
  template <typename IsAway>
  Members complete(std::uint64_t group, Members present, std::size_t most, std::int64_t now, IsAway is_away) const {
    const Members order = earlier(group, now);
    for (const std::uint32_t member : order) {
      if (present.size() >= most || !is_away(member) || std::count(present.begin(), present.end(), member)) continue;
      present.insert(present.begin() + seat_of_returning(member, order, present), member);
    }
    return present;
  }

 private:
  /// With the time at which each is forgotten.
  std::map<std::uint64_t, std::pair<Members, std::int64_t>> groups_;
};

}  // namespace mesh
