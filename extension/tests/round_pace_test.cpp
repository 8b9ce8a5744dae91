// The rests between a crowd's rounds.
#include "../mesh/round_pace.hpp"

#include "check.hpp"

using namespace mesh;
using namespace std::chrono_literals;

TEST(only_a_quick_round_with_a_crowds_output_is_followed_by_a_rest) {
  RoundPace pace;
  RoundPace::Clock::time_point now(1h);
  const auto round = [&](int players, std::chrono::milliseconds length) {
    const auto rest = pace.rest_after(players, now + length);
    now += length + rest;
    return rest;
  };
  CHECK(round(400, 1ms) == 0ms);
  CHECK(round(400, 1ms) == 5ms);
  CHECK(round(400, 2ms) == 4ms);
  CHECK(round(400, 30ms) == 0ms);
  CHECK(round(60, 0ms) == 0ms);
  CHECK(round(30000, 5ms) == 15ms);
}
