#include "../mesh/pure/scripts/game_start.hpp"

#include "check.hpp"

using namespace mesh;

TEST(a_start_has_an_id_only_from_a_bridge) {
  CHECK(GameStart::decode(Reader("")).id == 0 && !GameStart::decode(Reader("")).table_version);
  const GameStart first = GameStart::decode(Reader(Writer().text(1, "one secret").number(2, 1).bytes()));
  const GameStart second = GameStart::decode(Reader(Writer().text(1, "another").number(2, 41).bytes()));
  CHECK(first.id != 0 && second.id != 0 && first.id != second.id);
  CHECK(first.table_version == 0u && second.table_version == 40u);
}

TEST(a_mark_of_start_up_events_is_empty_unless_it_keeps_something) {
  CHECK(StartUpMark{}.encoded().empty());
  const std::string bytes = StartUpMark{{0, 5}, 9}.encoded();
  const StartUpMark mark = StartUpMark::decode(Reader(bytes));
  CHECK(mark.versions == std::set<std::uint64_t>({0, 5}) && mark.seed == 9);
}
