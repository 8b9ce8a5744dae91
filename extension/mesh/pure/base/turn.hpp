// When a player is due for a comparison that each player gets once in `period` scans.
#pragma once

#include <cstdint>

namespace mesh {

template <std::uint32_t period>
class Turn {
 public:
  /// Call in each scan. The accounts spread the players over the scans.
  bool take(std::uint64_t scan, std::uint32_t account) {
    const bool is_due = postponed_to_ != 0 ? scan >= postponed_to_ : (scan + account) % period == 0;
    if (is_due) postponed_to_ = 0;
    return is_due;
  }

  /// The player has just been recorded for another reason.
  void postpone(std::uint64_t scan) { postponed_to_ = scan + period; }

 private:
  std::uint64_t postponed_to_ = 0;
};

}  // namespace mesh
