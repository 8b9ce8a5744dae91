#include "../mesh/pure/reloads/database_order.hpp"

#include "check.hpp"

namespace {

using mesh::Database;
using List = std::vector<Database>;

List loaded(const std::vector<std::string>& names) {
  mesh::DatabaseOrder order = mesh::DatabaseOrder::of(names).value_or(mesh::DatabaseOrder());
  List all;
  while (const auto next = order.take()) all.push_back(*next);
  return all;
}

}  // namespace

TEST(databases_load_once_each_in_the_order_of_a_start) {
  CHECK((loaded({"quests", "monsters", "cash", "items", "battle", "items"}) ==
         List{Database::battle, Database::items, Database::monsters, Database::quests}));
  CHECK((loaded({"skills"}) == List{Database::skills, Database::monsters, Database::jobs}));
}

TEST(a_database_without_dependents_loads_alone) {
  const std::pair<const char*, Database> rows[] = {{"battle", Database::battle},
                                                   {"messages", Database::messages},
                                                   {"cash", Database::cash},
                                                   {"monsters", Database::monsters},
                                                   {"jobs", Database::jobs},
                                                   {"attendance", Database::attendance},
                                                   {"motd", Database::motd},
                                                   {"refine", Database::refine},
                                                   {"pets", Database::pets},
                                                   {"quests", Database::quests},
                                                   {"achievements", Database::achievements}};
  for (const auto& [name, database] : rows) CHECK(loaded({name}) == List{database});
}

TEST(an_unknown_database_refuses_the_whole_reload) { CHECK(!mesh::DatabaseOrder::of({"battle", "auras"})); }
