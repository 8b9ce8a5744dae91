#include <random>

#include "../mesh/pure/commands/at_command_table.hpp"
#include "check.hpp"
#include "fuzz_input.hpp"

using namespace mesh;

namespace {

Call monsters(std::int64_t count) {
  const auto number = [](std::int64_t value) { return Argument::of(value); };
  return {"monster",
          "Caller",
          {Argument::of("geffen"), number(0), number(0), Argument::of("A"), number(1002), number(count)}};
}

RemotePlayer player(std::uint32_t character, std::string name) {
  RemotePlayer result;
  result.character = character;
  result.account = character + 100;
  result.name = std::move(name);
  result.map = "geffen";
  return result;
}

const std::string scripts =
    "// geffen,1,1,0\tscript\tCommented\t1,{ end; }\r\n"
    "geffen,1,2,0\tscript\tGuide#a::Guide\t1,{\r\n"
    "  mes \"} \\\" }\"; /* } */\r\n"
    "  addtimer 5, \"Guide::OnRing\";\r\n"
    "  addtimer 5, strnpcinfo(3) + \"::OnStep\" + .@i;\r\n"
    "OnPCLoginEvent:\r\n"
    "}\r\n"
    "payon,1,2,0\tduplicate(Guide)\tCopy\t1\r\n"
    "payon,3,4,0\twarp\tPortal\t1,1,geffen,1,1\r\n"
    "payon,0,0\tmonster\tPoring\t1002,1\r\n"
    "-\tscript\tFloating\t-1,{ end; }";

}  // namespace

TEST(call_is_checked_against_the_signature) {
  const std::string bytes = monsters(3).encode().bytes();
  const Call call = Call::decode(Reader(bytes));
  CHECK(call.npc == "Caller" && call.arguments.at(5).number == 3 && call.arguments.at(3).text == "A");
  CHECK(call.fits("siisii???") && call.fits("s*"));
  CHECK(!call.fits("siisi") && !call.fits("siisiii") && !call.fits("riisii") && !call.fits("liisii"));
}

TEST(volunteers_calls_have_limits) {
  CHECK(monsters(500).is_within_limits() && !monsters(501).is_within_limits());
  CHECK(!Call{"getvar", {}, {{Argument::Kind::player_variable, 0, "#CASHPOINTS"}}}.is_within_limits());
}

TEST(volunteers_calls_reach_every_cell_of_the_largest_map) {
  Call call = monsters(1);
  call.arguments.at(1).number = 1023;
  CHECK(call.is_within_limits());
  call.arguments.at(1).number = 1025;
  CHECK(!call.is_within_limits());
}

TEST(array_with_a_wrong_element_is_refused) {
  const std::string bytes = Argument{Argument::Kind::integer_array, 0, {}, {Argument::of("text")}}.encode().bytes();
  CHECK_THROWS(Argument::decode(Reader(bytes)));
}

TEST(command_line_names_the_other_player) {
  const auto line = CommandLine::parse("#item \"Ann Lee\" 909 4", '@', '#');
  CHECK(line && line->is_for_other_player && line->name == "item" && line->player == "Ann Lee");
  CHECK(line->arguments == "909 4" && CommandLine::parse("|00@who", '@', '#')->name == "who");
  CHECK(!CommandLine::parse("#item", '@', '#') && !CommandLine::parse("hello", '@', '#'));
}

TEST(at_command_rows_find_their_operands) {
  const auto operand = [](std::string_view name, const char* alias, const char* arguments) -> std::string {
    for (const AtCommandRow& row : at_command_rows) {
      if (row.name == name) return row.operand_in(alias, arguments);
    }
    return "no row";
  };
  CHECK(operand("npcmove", "npcmove", "1 2 Old Man") == "Old Man" && operand("mapinfo", "mapinfo", "0").empty());
  CHECK(operand("npctalk", "npctalk", "Old Man, a, b") == "Old Man");
  CHECK(operand("npctalk", "npctalkC", "ff Old Man, a") == "Old Man");
  CHECK(operand("disguiseguild", "", "1002,Red Fox") == "Red Fox" && operand("disguiseguild", "", "1002, ").empty());
}

TEST(directory_finds_names_as_rathena_does) {
  Directory players;
  for (const RemotePlayer& each : {player(1, "Ann"), player(2, "Anna"), player(3, "Bob")}) players.put(each);
  CHECK(players.find_name("aNN")->character == 1 && players.find_account(103)->name == "Bob");
  CHECK(players.first_two_with_prefix("aN").size() == 2 && players.first_two_with_prefix("").size() == 2);
  CHECK(players.first_two_with_prefix("b").at(0)->character == 3 && players.first_two_with_prefix("ar").empty());
  players.put(player(3, "Robert"));
  players.erase(1);
  CHECK(!players.find_name("Bob") && !players.find_account(101) && players.size() == 2);
}

TEST(directory_counts_the_members_of_clans) {
  Directory players;
  for (const auto& [character, clan] : {std::pair{1, 7}, {2, 7}, {3, 8}, {3, 7}, {4, 9}}) {
    RemotePlayer member = player(character, "Ann");
    member.clan = clan;
    players.put(member);
  }
  players.erase(1);
  CHECK(players.clan_sizes() == std::map<std::int32_t, std::size_t>{{7, 2}, {9, 1}});
}

TEST(echo_passes_only_messages_and_acknowledgements) {
  const std::string text("\x8e\0\x07\0hi\0", 7);
  const std::string change_server = std::string("\x92\0", 2) + std::string(26, '\0');
  const std::string bytes = Echo::encode({text, change_server}).bytes();
  CHECK(Echo::decode(Reader(bytes), Echo::text) == Packets{text});
  CHECK_THROWS(Echo::decode(Reader(bytes), Echo::acknowledgement));
  for (const std::string& forged : {change_server, text + change_server, std::string(), text.substr(0, 6)}) {
    const std::string body = Writer().element(1, forged).bytes();
    CHECK_THROWS(Echo::decode(Reader(body), ~0u));
  }
}

TEST(index_finds_npcs_on_all_maps) {
  NpcIndex index;
  index.add_file(0, scripts);
  CHECK(index.size() == 4 && !index.find("Commented") && !index.find("Poring"));
  const NpcDefinition& guide = *index.find("Guide");
  CHECK(guide.map == "geffen" && guide.has_player_events &&
        scripts.substr(guide.start + guide.length, 7) == "\r\npayon");
  CHECK(&index.original_of(*index.find("Copy")) == &guide);
  CHECK(!index.find("Portal")->can_copy && index.find("Floating")->map.empty());
}

TEST(index_knows_the_first_line_of_each_npc) {
  NpcIndex index;
  index.add_file(0, "// A\r\n-\tscript\tFirst\t-1,{\r\nend;\r\n}\r\n/*\n*/\n-\tscript\tSecond\t-1,{ end; }\n");
  CHECK(index.find("First")->line == 2 && index.find("Second")->line == 7);
}

TEST(index_reads_the_scripts_of_forks) {
  NpcIndex index;
  index.add_file(0,
                 "geffen,1,1,0\t\tscript\t\tSpaced\t\t\t99,{\nOnPCUseItemFilter:\nend;\n}\n"
                 "geffen,2,2,0\tscript\t\t99,{\nend;\n}\n"
                 "geffen,3,3,0\tscript\tQuick\t99,{\nOnPCTalkExpress:\nend;\n}\n"
                 "geffen,4,4,0\tscript\tPlain\t99,{\nOnPCOther:\nend;\n}\n");
  CHECK(index.size() == 3 && index.find("Spaced")->map == "geffen" && index.find("Spaced")->has_player_events);
  CHECK(index.find("Quick")->has_player_events && !index.find("Plain")->has_player_events);
}

TEST(index_knows_the_labels_of_timers) {
  NpcIndex index;
  index.add_file(0, scripts);
  CHECK(index.is_timer_event("Copy::onring") && index.is_timer_event("Guide::OnStep12"));
  CHECK(index.is_timer_event("Guide::OnPCDieEvent"));
  CHECK(!index.is_timer_event("Guide::OnRing2") && !index.is_timer_event("Admin::OnCommand"));
}

TEST(fuzz_calls_and_script_files) {
  std::mt19937 random(7);
  const std::string seeds[] = {scripts, monsters(3).encode().bytes(), player(1, "Ann").encoded(), "#item \"A\" 1"};
  std::size_t calls = 0;
  for (int round = 0; round < 8000; ++round) {
    std::string bytes = seeds[round % std::size(seeds)];
    for (unsigned edits = random() % 4; edits > 0; --edits) {
      bytes[random() % bytes.size()] = static_cast<char>(random());
    }
    if (random() % 4 == 0) bytes.resize(random() % bytes.size());
    fuzz::parse_relay(bytes);
    fuzz::unless_refused([&] { calls += !Call::decode(Reader(bytes)).arguments.empty(); });
  }
  CHECK(calls > 500);
}
