#include "../mesh/pure/records/own_fields.hpp"

#include <set>

#include "check.hpp"

namespace {

using mesh::meaning::Tick;
using mesh::meaning::Timer;
using mesh::meaning::Unit;
using mesh::meaning::Value;

enum class Mood : std::uint8_t { calm, angry };

struct Buff {
  std::uint16_t skill;
  std::int64_t last;
};

struct Player {
  std::uint16_t debuff = 0;
  std::uint64_t mask = 0;
  struct {
    unsigned flag : 1;
    signed level : 5;
  } state{};
  Mood mood = Mood::calm;
  float rate = 0;
  std::int32_t grid[2][3]{};
  char title[8]{};
  std::string names[2];
  std::set<std::uint32_t> items;
  std::vector<bool> marks;
  std::bitset<5> bits;
  std::vector<Buff> buffs;
  std::map<std::uint16_t, std::int64_t> cooldowns;
  std::array<std::int64_t, 4> ticks{};
  std::uint32_t short_tick = 0;
  std::int32_t units[3]{};
  std::int32_t timers[3]{};
  std::int32_t unlisted = 0;
};

struct BuffList {
  template <typename Visit>
  static void each(Visit visit) {
    MESH_FIELD(skill, Value);
    MESH_FIELD(last, Tick);
  }
};

struct AllList {
  template <typename Visit>
  static void each(Visit visit) {
    MESH_FIELD(debuff, Value);
    MESH_FIELD(mask, Value);
    MESH_FIELD(state.flag, Value);
    MESH_FIELD(state.level, Value);
    MESH_FIELD(mood, Value);
    MESH_FIELD(rate, Value);
    MESH_FIELD(grid, Value);
    MESH_FIELD(title, Value);
    MESH_FIELD(names, Value);
    MESH_FIELD(items, Value);
    MESH_FIELD(marks, Value);
    MESH_FIELD(bits, Value);
    MESH_FIELD(buffs, BuffList);
    MESH_FIELD(cooldowns, Tick);
    MESH_FIELD(ticks, Tick);
    MESH_FIELD(short_tick, Tick);
    MESH_FIELD(units, Unit);
    MESH_FIELD(timers, Timer);
    MESH_FIELD(added, Value);
  }
};
using All = mesh::OwnFields<AllList>;

/// A later build, with other types and fewer fields.
struct LaterPlayer {
  std::uint8_t debuff;
  std::int64_t grid[8];
  char title[4];
  std::int32_t added;
};

/// Both clocks show the Unix time 9,000,000,000. The first host has run for more than 2^32 ms.
const mesh::FieldTranslation old_host{5'000'000'000, 4'000'000'000, nullptr, {}, false};
const mesh::FieldTranslation new_host{1000, 8'999'999'000, [](std::int64_t id) { return id < 100; }, {{5, 50}}, true};

Player sample() {
  Player player;
  player.debuff = 300;
  player.mask = UINT64_MAX;
  player.state = {1, -7};
  player.mood = Mood::angry;
  player.rate = 0.25F;
  player.grid[0][2] = -3;
  player.grid[1][2] = 6;
  std::strcpy(player.title, "Knight");
  player.names[1] = "Squire";
  player.items = {501, 502};
  player.marks = {false, true};
  player.bits = 0b10010;
  player.unlisted = 77;
  return player;
}

Player carried(const Player& player, Player arrived = {}) {
  const mesh::Writer encoded = All::encode(player, old_host);
  CHECK(All(mesh::Reader(encoded.bytes())).apply(arrived, new_host).empty());
  return arrived;
}

}  // namespace

TEST(listed_fields_of_every_plain_kind_are_carried_and_no_others) {
  const Player sent = sample();
  const Player arrived = carried(sent);
  CHECK(arrived.debuff == 300 && arrived.mask == UINT64_MAX && arrived.state.flag == 1 && arrived.state.level == -7);
  CHECK(arrived.mood == Mood::angry && arrived.rate == 0.25F && arrived.unlisted == 0);
  CHECK(std::memcmp(arrived.grid, sent.grid, sizeof sent.grid) == 0 && std::string(arrived.title) == "Knight");
  CHECK(arrived.names[1] == "Squire" && arrived.items == sent.items && arrived.marks == sent.marks);
  CHECK(arrived.bits == sent.bits);
}

TEST(a_carried_zero_replaces_what_a_new_object_has) {
  const Player arrived = carried(Player{}, sample());
  CHECK(All::encode(arrived, old_host).bytes() == All::encode(Player{}, old_host).bytes() && arrived.unlisted == 77);
}

TEST(a_tick_keeps_its_distance_from_the_present_on_another_clock) {
  Player sent;
  sent.ticks = {0, -1, old_host.tick + 500, old_host.tick - 3000};
  sent.short_tick = static_cast<std::uint32_t>(old_host.tick + 7);
  sent.cooldowns[28] = old_host.tick + 20;
  sent.buffs.push_back({29, old_host.tick - 1});
  const Player arrived = carried(sent);
  CHECK((arrived.ticks == std::array<std::int64_t, 4>{0, -1, 1500, -2000}));
  CHECK(arrived.short_tick == 1007 && arrived.cooldowns.at(28) == 1020);
  CHECK(arrived.buffs.size() == 1 && arrived.buffs[0].skill == 29 && arrived.buffs[0].last == 999);
  sent.short_tick -= 3000;
  CHECK(carried(sent).short_tick == 1);
}

TEST(no_id_of_a_unit_or_timer_names_another_one_afterwards) {
  Player sent;
  std::copy_n(std::array{99, 100, -1}.begin(), 3, sent.units);
  std::copy_n(std::array{5, 6, 0}.begin(), 3, sent.timers);
  const Player arrived = carried(sent);
  CHECK(arrived.units[0] == 99 && arrived.units[1] == 0 && arrived.units[2] == -1);
  CHECK(arrived.timers[0] == 50 && arrived.timers[1] == -1 && arrived.timers[2] == 0);
}

TEST(only_a_believed_writer_may_leave_a_text_without_an_end) {
  Player sent;
  std::memset(sent.title, 'x', sizeof sent.title);
  CHECK(carried(sent).title[7] == 'x');
  Player arrived;
  CHECK(All(mesh::Reader(All::encode(sent, old_host).bytes())).apply(arrived, old_host).size() == 1);
}

TEST(a_later_build_takes_the_own_fields_that_fit_and_names_the_others) {
  const mesh::Writer encoded = All::encode(sample(), old_host);
  LaterPlayer arrived{9, {}, "Sir", 5};
  const std::vector<std::string> problems = All(mesh::Reader(encoded.bytes())).apply(arrived, new_host);
  CHECK(arrived.grid[2] == -3 && arrived.grid[5] == 6 && arrived.grid[7] == 0);
  CHECK(arrived.debuff == 9 && std::string(arrived.title) == "Sir" && arrived.added == 5);
  CHECK(problems.size() == 2);
  CHECK(problems.front() == "Did not carry the field debuff: field 2 is out of range");
  CHECK(problems.back() == "Did not carry the field title: the text has no end");
}

TEST(a_field_beyond_the_limit_is_named_and_the_others_are_carried) {
  Player sent = sample();
  sent.names[0].assign(All::most_bytes, 'x');
  const char* omitted = nullptr;
  const mesh::Writer encoded = All::encode(sent, old_host, &omitted);
  Player arrived;
  All(mesh::Reader(encoded.bytes())).apply(arrived, new_host);
  CHECK(std::string(omitted) == "names" && arrived.names[0].empty() && arrived.items == sent.items);
}

TEST(the_signs_change_with_a_number_and_with_the_size_of_a_container) {
  std::set<std::uint64_t> seen;
  Player player;
  const auto look = [&] {
    mesh::Fingerprint signs;
    All::add_signs(player, signs);
    return seen.insert(signs.value()).second;
  };
  CHECK(look() && !look());
  player.state.flag = 1;
  CHECK(look());
  player.items.insert(501);
  CHECK(look());
}
