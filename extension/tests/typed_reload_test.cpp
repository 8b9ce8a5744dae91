#include "../mesh/pure/reloads/typed_reload.hpp"

#include "check.hpp"

using mesh::TypedReloads;

TEST(a_reload_command_has_the_subject_that_rathena_gives_it) {
  CHECK(TypedReloads::subject_of("reloaditemdb", "mob") == "itemdb");
  CHECK(TypedReloads::subject_of("reload", "ItemDB") == "itemdb");
  CHECK(TypedReloads::subject_of("reload", "scr") == "script");
  CHECK(TypedReloads::subject_of("reload", "db") == "achievementdb");
  CHECK(TypedReloads::subject_of("reload", "SCR").empty());
  CHECK(TypedReloads::subject_of("reload", "").empty());
}

TEST(only_the_same_gm_with_the_same_command_insists_and_only_once) {
  TypedReloads typed;
  CHECK(!typed.insists(1, "script", 0));
  CHECK(typed.insists(1, "script", 30000));
  CHECK(!typed.insists(1, "script", 30001));
  CHECK(!typed.insists(1, "script", 60002));
  CHECK(!typed.insists(2, "script", 60003));
  CHECK(!typed.insists(2, "itemdb", 60004));
}
