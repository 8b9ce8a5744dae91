#include "../mesh/pure/records/own_fields.hpp"

#include "check.hpp"

namespace {

enum class Mood : std::uint8_t { calm, angry };

struct Player {
  std::uint16_t debuff;
  std::uint64_t mask;
  struct {
    unsigned flag : 1;
    signed level : 5;
  } state;
  bool is_marked;
  Mood mood;
  float rate;
  std::int32_t grid[2][3];
  char title[8];
  std::int32_t timer;
};

#define ALL_FIELDS(field)                                                                                             \
  field(debuff) field(mask) field(state.flag) field(state.level) field(is_marked) field(mood) field(rate) field(grid) \
      field(title)
MESH_FIELD_LIST(AllList, ALL_FIELDS);
using All = mesh::OwnFields<AllList>;

/// A later build, with other types and fewer fields.
struct LaterPlayer {
  std::uint8_t debuff;
  std::int64_t grid[8];
  char title[4];
  std::int32_t added;
};

#define LATER_FIELDS(field) field(debuff) field(grid) field(title) field(added)
MESH_FIELD_LIST(LaterList, LATER_FIELDS);
using Later = mesh::OwnFields<LaterList>;

#define NO_FIELDS(field)
MESH_FIELD_LIST(EmptyList, NO_FIELDS);

const Player sample{300, UINT64_MAX, {1, -7}, true, Mood::angry, 0.25F, {{1, 0, -3}, {4, 5, 6}}, "Knight", 77};

}  // namespace

TEST(listed_fields_of_every_plain_kind_are_carried_and_no_others) {
  const mesh::Writer encoded = All::encode(sample);
  Player arrived{};
  CHECK(All(mesh::Reader(encoded.bytes())).apply(arrived).empty());
  CHECK(arrived.debuff == 300 && arrived.mask == UINT64_MAX && arrived.state.flag == 1 && arrived.state.level == -7);
  CHECK(arrived.is_marked && arrived.mood == Mood::angry && arrived.rate == 0.25F);
  CHECK(std::memcmp(arrived.grid, sample.grid, sizeof sample.grid) == 0 && std::string(arrived.title) == "Knight");
  CHECK(arrived.timer == 0);
}

TEST(a_carried_zero_replaces_what_a_new_object_has) {
  const mesh::Writer encoded = All::encode(Player{});
  Player arrived = sample;
  CHECK(All(mesh::Reader(encoded.bytes())).apply(arrived).empty());
  CHECK(All::encode(arrived).bytes() == encoded.bytes() && arrived.timer == 77);
}

TEST(a_later_build_takes_the_own_fields_that_fit_and_names_the_others) {
  const mesh::Writer encoded = All::encode(sample);
  LaterPlayer arrived{9, {}, "Sir", 5};
  const std::vector<std::string> problems = Later(mesh::Reader(encoded.bytes())).apply(arrived);
  CHECK(arrived.grid[2] == -3 && arrived.grid[5] == 6 && arrived.grid[7] == 0);
  CHECK(arrived.debuff == 9 && std::string(arrived.title) == "Sir" && arrived.added == 5);
  CHECK(problems.size() == 8);
  CHECK(problems.front() == "Did not carry the field debuff: field 2 is out of range");
  CHECK(problems.back() == "Did not carry the field title: the text has no end");
}

TEST(a_tree_without_own_fields_adds_nothing_to_its_records) {
  CHECK(mesh::OwnFields<EmptyList>::encode(sample).empty());
}
