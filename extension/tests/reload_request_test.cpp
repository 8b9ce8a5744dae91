#include "../mesh/pure/reloads/reload_request.hpp"

#include <sstream>

#include "check.hpp"

namespace {

std::optional<mesh::ReloadRequest> parse(const std::string& text) {
  std::istringstream input(text);
  return mesh::ReloadRequest::parse(input);
}

}  // namespace

TEST(a_reload_request_names_scripts_however_a_list_spells_them) {
  const auto request = parse("17\nnpc/custom/a b.txt\nnpc/b.txt\n");
  CHECK(request && request->number == "17");
  CHECK(request->answer(true) == "\00117" && request->answer(false) == std::string("\00017", 3));
  CHECK(mesh::ReloadRequest::names(request->paths, "npc/custom/a b.txt"));
  CHECK(mesh::ReloadRequest::names(request->paths, "./npc/re/..//b.txt"));
  CHECK(!mesh::ReloadRequest::names(request->paths, "npc/re/b.txt"));
}

TEST(a_reload_request_names_texts_after_its_number) {
  const auto request = parse("17 messages motd\nnpc/a.txt\n");
  CHECK(request && request->number == "17" && request->paths == std::vector<std::string>{"npc/a.txt"});
  CHECK(request->has_texts && !parse("17\n")->has_texts);
  CHECK(!parse("17 motd items\n"));
}

TEST(a_reload_request_needs_a_number_and_few_paths) {
  CHECK(!parse(""));
  CHECK(!parse("%s\nnpc/a.txt\n"));
  CHECK(!parse("1" + std::string(34, '\n')));
}
