#include "../mesh/pure/commands/planned_monsters.hpp"
#include "../mesh/pure/world/map_cache.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

Call summons(std::int64_t count, const std::string& event, std::uint32_t serial) {
  const Argument cell = Argument::of(0);
  const std::vector<Argument> arguments{
      Argument::of("geffen"), cell, cell, Argument::of("A"), Argument::of(1002), Argument::of(count),
      Argument::of(event)};
  return {"monster", "Caller", arguments, serial, 41};
}

std::string cached(std::string name, std::uint32_t width, std::uint32_t height, const std::string& cells) {
  name.resize(12);
  return name + little_endian(width | height << 16) + little_endian(cells.size()) + cells;
}

}  // namespace

TEST(a_call_keeps_its_seed) {
  const std::string bytes = summons(3, "", 5).encode().bytes();
  CHECK(Call::decode(Reader(bytes)).seed == 41);
}

TEST(a_planned_monster_can_be_summoned_without_the_others) {
  PlannedMonsters monsters;
  monsters.add(summons(3, "", 5), 7, 3);
  const PlannedMonsters::Monster* last = monsters.find(UnitId::on_map(7, 7));
  CHECK(last != nullptr && last->summon.arguments.at(5).number == 1);
  CHECK(last->summon.seed == PlannedMonsters::seed_of(41, 2) && last->summon.seed != 41);
  monsters.edit(UnitId::on_map(7, 7), {"setunitname", {}, {}});
  monsters.edit(UnitId::on_map(7, 8), {"setunitname", {}, {}});
  CHECK(last->edits.size() == 1 && monsters.find(UnitId::on_map(7, 8)) == nullptr);
}

TEST(planned_monsters_are_counted_by_map_and_event) {
  PlannedMonsters monsters;
  // These ids wrap around the end of the map's block.
  monsters.add(summons(3, "Caller::OnDead", UnitId::per_map - 1), 7, 3);
  monsters.add(summons(2, "", 50), 7, 2);
  monsters.add(summons(4, "Caller::OnDead", 0), 8, 4);
  CHECK(monsters.living_on(7).size() == 5 && monsters.living_on(7, "Caller::OnDead").size() == 3);
  monsters.kill(UnitId::on_map(7, 50));
  monsters.forget(UnitId::on_map(7, 51));
  CHECK(monsters.living_on(7, "").empty() && monsters.living_on(6).empty());
  CHECK(monsters.find(UnitId::on_map(7, 50)) != nullptr && monsters.find(UnitId::on_map(7, 51)) == nullptr);
}

TEST(a_map_is_found_only_if_the_cache_has_all_of_it) {
  const std::string file =
      little_endian(0) + little_endian(2) + cached("geffen_in", 1, 1, "ab") + cached("geffen", 240, 250, "cde");
  const std::optional<CachedMap> map = CachedMap::find(file, "geffen");
  CHECK(map && map->width == 240 && map->height == 250 && map->cells == "cde");
  CHECK(!CachedMap::find(file, "geff"));
  for (std::size_t size = 0; size < file.size(); ++size) CHECK(!CachedMap::find(file.substr(0, size), "geffen"));
}
