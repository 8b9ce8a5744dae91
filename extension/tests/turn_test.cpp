// The turns of players for slow comparisons.
#include "../mesh/pure/base/turn.hpp"

#include <vector>

#include "check.hpp"

using namespace mesh;

namespace {

/// The scans up to 200 in which the account has a turn, if it is recorded after every `interval` scans up to `last`.
std::vector<std::uint64_t> turns_of(std::uint32_t account, std::uint64_t interval, std::uint64_t last) {
  Turn<50> turn;
  std::vector<std::uint64_t> taken;
  for (std::uint64_t scan = 1; scan <= 200; ++scan) {
    if (turn.take(scan, account)) taken.push_back(scan);
    if (scan % interval == 0 && scan <= last) turn.postpone(scan);
  }
  return taken;
}

}  // namespace

TEST(accounts_spread_the_turns) {
  CHECK(turns_of(0, 1, 0) == std::vector<std::uint64_t>{50, 100, 150, 200});
  CHECK(turns_of(7, 1, 0) == std::vector<std::uint64_t>{43, 93, 143, 193});
}

TEST(a_player_who_is_recorded_often_needs_no_turn) { CHECK(turns_of(7, 40, 200).empty()); }

TEST(a_postponed_turn_comes_after_one_period_and_then_returns_to_its_place) {
  CHECK(turns_of(7, 40, 80) == std::vector<std::uint64_t>{130, 143, 193});
}
