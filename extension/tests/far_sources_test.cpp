#include "../mesh/pure/scripts/far_sources.hpp"

#include "../mesh/pure/commands/promised_ids.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

/// The texts of the files as the shard of Payon loads them.
std::vector<std::string> in_payon(const std::vector<std::string>& files) {
  NpcIndex index;
  for (std::uint32_t file = 0; file < files.size(); ++file) index.add_file(file, files[file]);
  const FarSources sources(index, [](const std::string& map) { return map != "payon"; });
  std::vector<std::string> texts;
  for (std::uint32_t file = 0; file < files.size(); ++file) {
    texts.push_back(sources.rewritten(file, files[file]));
    CHECK(sources.changes(file) == (texts.back() != files[file]));
  }
  return texts;
}

}  // namespace

TEST(far_sources_lose_their_map) {
  const std::string script = "\tscript\tA\t1,{\r\nend;\r\n}\r\n";
  const std::string unused = "geffen,3,3,0\tscript\tUnused\t1,{ end; }\nizlude,1,1,0\tduplicate(Unused)\tFar\t1\n";
  const std::string local = "payon,1,1,0\tduplicate(B)\tC\t1\n";
  const auto texts = in_payon({"/* a */ geffen,1,1,0" + script + unused, "izlude,2,2,0\tduplicate(A)\tB\t1\n", local});
  CHECK(texts[0] == "/* a */ -" + script + unused);
  CHECK(texts[1] == "-\tduplicate(A)\tB\t1\n" && texts[2] == local);
}

TEST(spawn_lines_need_the_npc_of_their_event) {
  const std::string npc = "\tscript\tJudge\t1,{ end; }\n";
  const std::string line = ",0,0\tmonster\tM\t1002,1,0,0,\"Judge::OnDead\"\n";
  CHECK(in_payon({"geffen,1,1,0" + npc, "payon" + line})[0] == "-" + npc);
  CHECK(in_payon({"geffen,1,1,0" + npc, "izlude" + line})[0] == "geffen,1,1,0" + npc);
}

TEST(duplicates_of_far_portals_become_portals) {
  const std::string gate = "geffen,1,1,0\twarp2\tGate\t1,1,izlude,5,6\n";
  CHECK(in_payon({gate + "payon,7,8,0\tduplicate(Gate)\tDoor\t2,3\n"})[0] ==
        gate + "payon,7,8,0\twarp2\tDoor\t2,3,izlude,5,6\n");
}

TEST(markets_and_later_namesakes_stay_as_they_are) {
  const std::string market = "geffen,1,1,0\tmarketshop\tM\t1,501:1:1\npayon,1,1,0\tduplicate(M)\tN\t1\n";
  CHECK(in_payon({market})[0] == market);
  const std::string shop = "geffen,1,1,0\tshop\tS\t1,501:1\n";
  CHECK(in_payon({shop, shop + "payon,1,1,0\tduplicate(S)\tT\t1\n"})[1].rfind(shop, 0) == 0);
}

TEST(unit_ids_name_their_map) {
  for (const std::int32_t map : {1, 700, UnitId::most_maps - 1}) {
    for (const std::uint64_t serial : {0ull, 199998ull, 199999ull, 1ull << 60}) {
      const std::int32_t id = UnitId::on_map(map, serial);
      CHECK(UnitId::map_of(id) == map && UnitId::local(id) == id);
    }
    const std::int64_t handle = UnitId::handle(map, 110000123);
    CHECK(UnitId::map_of(handle) == map && UnitId::local(handle) == 110000123);
    CHECK(!UnitId::map_of(static_cast<std::int32_t>(handle)));
  }
  for (const std::int64_t other : {-1ll, 0ll, 2000001ll, 110000123ll, 2000000000ll}) CHECK(!UnitId::map_of(other));
}

TEST(shards_promise_the_same_ids_whatever_other_npcs_summon) {
  PromisedIds here, there;
  there.promise("Other", 7, 50), there.promise("Breeder", 8, 50);
  const std::uint32_t first = here.promise("Breeder", 7, 3), second = here.promise("Breeder", 7, 1);
  CHECK(first != 0 && first == there.promise("Breeder", 7, 3));
  CHECK(UnitId::on_map(7, second) == UnitId::on_map(7, first + 3));
  here.restart();
  CHECK(here.promise("Breeder", 7, 3) == first);
}

TEST(a_taken_id_stands_for_the_newest_monster) {
  PromisedIds ids;
  ids.note_summoned(10, 11);
  CHECK(ids.actual(10) == 11 && ids.actual(12) == 12);
  ids.note_summoned(10, 10);
  CHECK(ids.actual(10) == 10);
}

TEST(a_file_takes_other_code_only_for_the_same_npcs) {
  const std::string first = "-\tscript\tA\t-1,{ end; }\n";
  const std::string longer = "-\tscript\tA\t-1,{ sleep 1; end; }\n";
  const std::string second = "-\tscript\tB\t-1,{ end; }\n";
  NpcIndex index;
  index.add_file(0, first + second);
  index.add_file(1, "payon,1,1,0\tduplicate(B)\tC\t1\n");
  const NpcDefinition before = *index.find("A");
  for (const std::string& text : {longer, second + longer, longer + second + "-\tscript\tD\t-1,{ end; }\n"}) {
    CHECK(!index.replace_code(0, text) && index.find("A")->digest == before.digest);
  }
  CHECK(index.replace_code(0, longer + second));
  CHECK(index.find("A")->digest != before.digest && index.find("B")->start == longer.size() + 2);
  CHECK(index.size() == 3 && index.number_of(*index.find("C")) == 2);
}
