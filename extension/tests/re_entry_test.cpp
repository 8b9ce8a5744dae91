#include "../mesh/pure/commands/written_text.hpp"
#include "../mesh/pure/players/seating.hpp"
#include "check.hpp"

using namespace mesh;
using namespace std::string_literals;

TEST(members_regain_their_order_however_they_return) {
  const std::vector<std::uint32_t> earlier{4, 2, 3, 1};
  std::vector<std::uint32_t> returns{1, 2, 3, 4};
  do {
    std::vector<std::uint32_t> present{9};
    for (const std::uint32_t member : returns) {
      present.insert(present.begin() + seat_of_returning(member, earlier, present), member);
    }
    CHECK((present == std::vector<std::uint32_t>{4, 2, 3, 1, 9}));
  } while (std::next_permutation(returns.begin(), returns.end()));
}

TEST(missing_members_keep_their_places_for_a_while) {
  using Members = Seating::Members;
  const auto is_away = [](std::uint32_t member) { return member != 3; };
  Seating seating;
  seating.remember(7, {4, 2, 3, 1}, 0);
  CHECK((seating.complete(7, {2, 9}, 20, 1, is_away) == Members{4, 2, 1, 9}));
  CHECK((seating.complete(7, {2, 9}, 3, 1, is_away) == Members{4, 2, 9}));
  CHECK((seating.complete(8, {2, 9}, 20, 1, is_away) == Members{2, 9}));
  CHECK((seating.complete(7, {2, 9}, 20, Seating::longest_wait, is_away) == Members{2, 9}));
}

TEST(a_message_is_found_only_in_its_own_kind_of_packet) {
  const std::string notice = "\x9a\x00\x0c\x00Level 7\0"s;
  const std::string written = "ab" + notice + "cd";
  CHECK(find_written_text(written, {0x9a, 4}, "Level %d") == notice);
  CHECK(find_written_text(written, {0x8e, 4}, "Level %d").empty());
  CHECK(find_written_text(written, {0x9a, 8}, "Level %d").empty());
  CHECK(find_written_text(written, {0x9a, 4}, "%d").empty());
  CHECK(find_written_text(written.substr(0, 13), {0x9a, 4}, "Level %d").empty());
}
