#include "../mesh/pure/records/ledger.hpp"

#include <random>

#include "check.hpp"

namespace {

using mesh::Origin;
using mesh::World;
using Game = std::map<std::string, std::uint64_t>;

/// A map-server whose whole state is a few named numbers, which are zero as loaded. "gone" cannot be set.
class Server {
 public:
  explicit Server(const Game& on_init) {
    for (const auto& [name, number] : on_init) set(name, number, Origin::startup);
  }

  void set(const std::string& name, std::uint64_t number, Origin origin = Origin::play) {
    assign(name, number);
    ledger_.set("prontera", name, mesh::Writer().number(1, number).bytes(), origin);
  }

  mesh::Restoration restore(const mesh::Store& earlier, World world) {
    store = earlier;
    mesh::Restoration restoration(store, reports_, true, false);
    ledger_.restore(restoration, world, [&](const std::string&, const std::string& name, const mesh::Reader& value) {
      mesh::require(name != "gone", "it does not exist");
      assign(name, value.number(1));
    });
    return restoration;
  }

  void forget_map() { ledger_.forget_map("prontera"); }

  Game game;
  mesh::Store store;

 private:
  void assign(const std::string& name, std::uint64_t number) {
    game[name] = number;
    if (number == 0) game.erase(name);
  }

  mesh::Reports reports_;
  mesh::Ledger ledger_{store, mesh::RecordType::npc, "test\t"};
};

}  // namespace

TEST(in_the_same_world_records_replace_whatever_start_up_chose) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto name = [&] { return std::string(1, static_cast<char>('a' + random() % 6)); };
    mesh::Store store;
    Game expected;
    for (int generation = 0; generation < 5; ++generation) {
      Server server({{name(), random() % 3}, {name(), random() % 3}});
      if (generation == 0) expected = server.game;
      server.restore(store, generation == 0 ? World::different : World::same);
      check::that(server.game == expected, ("seed " + std::to_string(seed)).c_str(), __FILE__, __LINE__);
      for (int change = 0; change < 2; ++change) server.set(name(), random() % 3);
      expected = server.game;
      store = server.store;
    }
  }
}

TEST(in_a_different_world_only_changes_from_play_outlast_on_init) {
  Server first({{"price", 10}, {"stock", 5}, {"closed", 1}, {"obsolete", 1}});
  first.restore({}, World::different);
  first.set("stock", 4);
  first.set("closed", 0);
  first.set("winner", 7);
  // An intermediate map-server must pass the distinction on.
  Server second({{"price", 11}, {"stock", 5}, {"closed", 1}});
  second.restore(first.store, World::same);
  CHECK(second.game == first.game);
  Server edited({{"price", 20}, {"stock", 9}, {"closed", 1}, {"new", 3}});
  CHECK(edited.restore(second.store, World::different).dropped() == 0);
  CHECK(edited.game == Game{{"price", 20}, {"stock", 4}, {"winner", 7}, {"new", 3}});
  Server last({});
  last.restore(edited.store, World::same);
  CHECK(last.game == edited.game);
}

TEST(state_as_loaded_and_undone_start_up_state_leave_no_record) {
  Server server({{"chance", 1}});
  server.restore({}, World::same);
  server.set("chance", 0);
  server.set("door", 1);
  CHECK(server.store.size() == 1);
  server.set("door", 0);
  CHECK(server.store.size() == 0);
}

TEST(a_bad_record_is_dropped_and_start_up_state_takes_its_place) {
  mesh::Store store;
  store.put({mesh::RecordType::npc, "prontera", "test\tprice"}, "\xff");
  store.put({mesh::RecordType::npc, "prontera", "test\tgone"}, mesh::Ledger::encode("\x08\x01", Origin::play));
  store.put({mesh::RecordType::npc, "prontera", "other\tprice"}, "\xff");
  Server server({{"price", 10}});
  CHECK(server.restore(store, World::same).dropped() == 2);
  CHECK(server.game == Game{{"price", 10}});
  CHECK(server.store.size() == 2);
  server.forget_map();
  CHECK(server.store.keys(mesh::RecordType::npc).front().name == "other\tprice" && server.store.size() == 1);
}
