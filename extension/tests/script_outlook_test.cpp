#include "../mesh/pure/scripts/script_outlook.hpp"

#include <sstream>

#include "../mesh/pure/scripts/event_kind.hpp"
#include "../mesh/pure/variables/variable_use.hpp"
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
    Kind kind = word == "("                  ? Kind::arguments
                : word == ")"                ? Kind::call
                : word == "+" || word == "*" ? Kind::binary
                                             : Kind::name;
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
  result.scan(
      compile(source), position, [&](const std::string& name) { return name == "F" ? &function : nullptr; }, goal);
  return result;
}

VariableUse use_of(const std::string& source) {
  const Steps code = compile(source);
  VariableUse use;
  for (const Step& step : code) use.note(code, step, "nOwn", [](const std::string& npc) { return 'n' + npc; });
  return use;
}

/// The names, with `=` after those that are written.
std::string variables(const std::string& source) {
  const VariableUse use = use_of(source);
  std::string list;
  for (const auto& [name, is_written] : use.names.names()) list += name + (is_written ? "= " : " ");
  return list;
}

}  // namespace

TEST(a_run_ends_where_the_script_waits) {
  for (const std::string command : {"end", "next", "Close2", "select", "sleep2", "input", "return"}) {
    CHECK(!outlook(command + " ( ) query_sql ( .@q$ )").has(Outlook::queries));
  }
  CHECK(outlook("mes ( ) query_sql ( .@q$ )").has(Outlook::writes));
  CHECK(outlook("select ( query_sql ( .@q$ ) )").has(Outlook::queries));
}

TEST(a_draw_inside_a_statement_precedes_its_write) {
  const std::string source = R"(query_sql ( "INSERT rand ( 9 ) + ))";
  CHECK(outlook(source).has(Outlook::draws));
  CHECK(outlook(source, 7).has(Outlook::writes) && !outlook(source, 7).has(Outlook::draws));
}

TEST(an_outlook_tells_payments_from_questions_about_them) {
  for (const char* source : {"getitem ( 501 1 )", "rentitem2 ( 501 )", "set ( Zeny 5 )", "setr ( #CASHPOINTS 5 )"}) {
    CHECK(outlook(source).has(Outlook::pays) && !outlook(source).has(Outlook::talks));
  }
  const Outlook greeting = outlook("set ( .@z Zeny ) mes ( getitemname ( 501 ) )");
  CHECK(greeting.has(Outlook::talks) && !greeting.has(Outlook::pays));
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
  for (const std::string name : {".a", "$a", "$@a", "'a"}) {
    CHECK(outlook("mes ( " + name + " )").has(Outlook::shares_state));
  }
  CHECK(!outlook("mes ( .@a @a #a a $@__SW1_VAL )").has(Outlook::shares_state));
  CHECK(outlook("setr ( getelementofarray ( .a 1 ) query_sql ( .@q$ ) )", 11).assigned == std::set<std::string>{".a"});
  CHECK(outlook("mes ( $@p1$ )").has(Outlook::reads_results) &&
        !outlook("mes ( $@prize1 )").has(Outlook::reads_results));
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
  for (const char* name : {"OnInstanceDestroy", "OnTimerQuit", "OnPCStatCalcEvent", "OnUnitKillExpress"}) {
    CHECK(kind_of_event(name) == EventKind::immediate);
  }
  for (const char* name :
       {"OnInit", "OnBuyItem", "OnAgitEnd2", "OnPCLoginEvent", "OnPCLogoutEvent", "OnClock0100", "L_Filter"}) {
    CHECK(kind_of_event(name) == EventKind::other);
  }
  CHECK(kind_of_event("OnTimer10") == EventKind::npc_timer &&
        kind_of_event("OnPCDieEvent") == EventKind::player_action);
}

TEST(an_outlook_can_pass_waits) {
  Outlook result;
  result.passes_waits = true;
  result.scan(compile("next ( ) menu ( >10 ) end ( ) mes ( $@mobid ) close ( ) mes ( $a )"), 0, nullptr);
  CHECK(result.used == std::set<std::string>{"$@mobid"});
}

TEST(a_command_writes_only_its_targets) {
  CHECK(variables("setr ( $A .b .@c + $@partymembercount + 'd + $@__sw1 + )") == "$a= .nOwn\t.b ");
  CHECK(variables("setarray ( getelementofarray ( $a $i ) 1 )") == "$a= $i ");
  CHECK(variables(R"(query_sql ( "SELECT $table$ + $a $b ))") == "$a= $b= $table$ ");
  CHECK(variables("getpartymember ( $party 1 $ids )") == "$ids= $party ");
  CHECK(variables(R"(set ( getvariableofnpc ( .a "Other ) .b ))") == ".nOther\t.a= .nOwn\t.b ");
}

TEST(a_reference_is_written_if_a_function_assigns_to_an_argument) {
  CHECK(variables(R"(callfunc ( "F $a ) mes ( getarg ( 0 ) ))") == "$a ");
  CHECK(variables(R"(callfunc ( "F $a $b 1 + ) set ( getarg ( 0 ) 1 ))") == "$a= $b ");
}

TEST(a_computed_name_is_a_pattern_or_left_to_the_command) {
  CHECK(variables(R"(setd ( "$score .@i + getd ( "$list[ .@i + ) ))") == "$list $score*= ");
  CHECK(variables(R"(set ( getd ( ".a .@i + ) getd ( "Mission .@i + ) ))") == ".nOwn\t.a*= ");
  CHECK(use_of(R"(setd ( "$ .@a$ + 1 ))").writes_computed && use_of("set ( getd ( .@a$ ) 1 )").writes_computed);
  CHECK(!use_of(R"(setd ( "Mission .@i + getd ( .@a$ ) ))").writes_computed);
}

TEST(a_counter_is_only_added_to) {
  const VariableUse blind = use_of("setr ( $a $a 1 + $a ) set ( $a $a .@b 2 * + )");
  CHECK(blind.is_counter("$a") && !blind.examines("$a"));
  const VariableUse stock = use_of("jump_zero ( $a >0 ) setr ( $a $a 1 + )");
  CHECK(stock.is_counter("$a") && stock.examines("$a") && use_of("mes ( setr ( $a $a 1 + ) )").examines("$a"));
  for (const char* source :
       {"setr ( $a $a 2 * 1 + )", "setr ( $a $b 1 + )", "setr ( $a $a 1 + ) setr ( $a 0 )", "mes ( $a )"}) {
    CHECK(!use_of(source).is_counter("$a"));
  }
  CHECK(!use_of(R"(setr ( $a$ $a$ "x + ))").is_counter("$a$"));
}
