#include "../mesh/script_outlook.hpp"

#include <sstream>

#include "../mesh/event_kind.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

/// Each word is an instruction, in rAthena's order. `>N` is the position after N words.
Steps compile(const std::string& source) {
  using Kind = Instruction::Kind;
  std::vector<Instruction> code;
  std::vector<std::string> words;
  std::istringstream input(source);
  for (std::string word; input >> word;) {
    Kind kind = word == "(" ? Kind::arguments : word == ")" ? Kind::call : word == "+" ? Kind::binary : Kind::name;
    if (word[0] == '"' || word[0] == '>') kind = word[0] == '"' ? Kind::text : Kind::label, word.erase(0, 1);
    if (kind == Kind::name && isdigit(word[0])) kind = Kind::integer;
    words.push_back(word);
    code.push_back({kind, atoi(word.c_str()), static_cast<std::int32_t>(words.size())});
  }
  return steps_of(code, [&](const Instruction& word) { return words[word.next - 1]; });
}

Outlook outlook(const std::string& source, int position = 0, const Outlook::Goal& goal = nullptr) {
  const Steps function = compile(R"(query_logsql ( "SELECT* ) callfunc ( "F ) return ( ))");
  Outlook result;
  result.scan(compile(source), position, [&](const std::string& name) { return name == "F" ? &function : nullptr; }, goal);
  return result;
}

}  // namespace

TEST(a_run_ends_where_the_script_waits) {
  for (const std::string command : {"end", "next", "Close2", "select", "sleep2", "input", "return"}) {
    CHECK(!outlook(command + " ( ) query_sql ( .@q$ )").has(Outlook::queries));
  }
  CHECK(outlook("mes ( ) query_sql ( .@q$ )").has(Outlook::writes));
  CHECK(outlook("select ( query_sql ( .@q$ ) )").has(Outlook::queries));
}

TEST(an_outlook_follows_jumps_and_calls) {
  CHECK(!outlook("query_sql ( .@q$ ) mes ( )", 4).has(Outlook::queries));
  for (const std::string jump : {"goto ( >0 )", "callsub ( >0 )", "jump_zero ( .@a >0 )", "jump_zero ( 1 .@a + >0 )"}) {
    CHECK(outlook("query_sql ( .@q$ ) " + jump, 4).has(Outlook::queries));
  }
  CHECK(!outlook("query_sql ( .@q$ ) jump_zero ( 1 >0 )", 4).has(Outlook::queries));
  const Outlook call = outlook(R"(callfunc ( "F 1 2 + ))");
  CHECK(call.has(Outlook::queries) && !call.has(Outlook::writes | Outlook::runs_scripts));
}

TEST(code_that_is_not_followed_may_do_anything) {
  for (const char* source :
       {R"(callfunc ( "F .@a$ + ))", R"(callfunc ( "G ))", "goto ( getarg ( 0 ) )", "donpcevent ( .@e$ )"}) {
    CHECK(outlook(source).has(Outlook::runs_scripts) && outlook(source).has(Outlook::shares_state));
  }
}

TEST(an_outlook_finds_shared_variables) {
  for (const std::string name : {".a", "$a", "$@a", "'a"}) CHECK(outlook("mes ( " + name + " )").has(Outlook::shares_state));
  CHECK(!outlook("mes ( .@a @a #a a $@__SW1_VAL )").has(Outlook::shares_state));
  CHECK(outlook("setr ( getelementofarray ( .a 1 ) query_sql ( .@q$ ) )", 11).assigned == std::set<std::string>{".a"});
  CHECK(outlook("mes ( $@p1$ )").has(Outlook::reads_results) && !outlook("mes ( $@prize1 )").has(Outlook::reads_results));
}

TEST(a_round_may_be_cut_short_only_if_the_next_one_does_not_depend_on_it) {
  const Outlook round = outlook("query_sql ( .n )");
  CHECK(outlook("setr ( .done .n )").may_be_skipped_before(round));
  for (const char* rest : {"setr ( .n 1 )", "setd ( .@a$ 1 )", R"(query_sql ( "DELETE* ))", "donpcevent ( .@e$ )"}) {
    CHECK(!outlook(rest).may_be_skipped_before(round));
  }
  const auto sleeps = [](const Steps&, const Step& step) { return step.command == "sleep"; };
  CHECK(outlook("sleep ( 1 )", 0, sleeps).traits == Outlook::reaches_goal);
  CHECK(outlook("jump_zero ( .@a >9 ) sleep ( 1 )", 0, sleeps).has(Outlook::stops));
}

TEST(events_whose_caller_goes_on_are_immediate) {
  for (const char* name : {"OnBuyItem", "OnTimerQuit", "OnAgitEnd2", "OnPCStatCalcEvent", "OnUnitKillExpress"}) {
    CHECK(kind_of_event(name) == EventKind::immediate);
  }
  for (const char* name : {"OnInit", "OnPCLogoutEvent", "OnClock0100", "L_Filter"}) CHECK(kind_of_event(name) == EventKind::other);
  CHECK(kind_of_event("OnTimer10") == EventKind::npc_timer && kind_of_event("OnPCDieEvent") == EventKind::player_action);
}
