#include "../mesh/pure/commands/volunteer_rules.hpp"

#include "../mesh/pure/scripts/volunteer_mark.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

bool ends(std::string_view command, std::size_t argument_count) {
  const auto bars = [&](const CommandRow& row) { return row.name == command && needs_class_zero(row, argument_count); };
  return is_unchargeable(command) || std::any_of(std::begin(script_command_rows), std::end(script_command_rows), bars);
}

Step call_with(std::optional<std::string> start, bool is_literal = false) {
  Step call{"setd"};
  call.text = std::move(start);
  call.is_literal = is_literal;
  return call;
}

}  // namespace

TEST(a_volunteers_script_may_reward_only_its_own_player) {
  CHECK(!ends("getitem", 2) && !ends("getexp", 2) && !ends("set", 2) && !ends("savepoint", 5) && !ends("makeitem", 5));
  CHECK(ends("getitem", 3) && ends("getexp", 3) && ends("set", 3) && ends("savepoint", 4) && ends("savepoint", 6));
  CHECK(ends("atcommand", 1) && ends("attachrid", 1) && ends("setbattleflag", 2) && ends("setitemscript", 2));
}

TEST(forged_values_cannot_choose_among_all_shared_variables) {
  for (const char* name : {".@x1", "points", "@page", "#gift"}) CHECK(may_name_variable(call_with({}), name));
  for (const char* name : {"$prize", "$@prize", ".price", "'stage"}) CHECK(!may_name_variable(call_with({}), name));
  CHECK(!may_name_variable(call_with("$"), "$prize") && !may_name_variable(call_with("$@"), "$@prize"));
  CHECK(may_name_variable(call_with("$score"), "$score7") && !may_name_variable(call_with("$score"), "$prize"));
  CHECK(may_name_variable(call_with("."), ".page2") && may_name_variable(call_with("$prize", true), "$prize"));
}

TEST(the_last_mark_of_a_record_counts) {
  Writer record;
  CHECK(!VolunteerMark::in(Reader(VolunteerMark::add(record, std::nullopt).bytes())));
  VolunteerMark::add(record, VolunteerMark{0, false});
  CHECK(!VolunteerMark::in(Reader(record.bytes()))->may_be_forged);
  const auto mark = VolunteerMark::in(Reader(VolunteerMark::add(record, VolunteerMark{UINT64_MAX}).bytes()));
  CHECK(mark->host == UINT64_MAX && mark->may_be_forged);
}

TEST(only_a_select_without_a_table_needs_no_approval) {
  CHECK(reads_no_table("SELECT UNIX_TIMESTAMP()") && reads_no_table("set names utf8"));
  CHECK(!reads_no_table("SELECT 1 FROM login") && !reads_no_table("DO 1") && !reads_no_table("SET @a = 1"));
}

TEST(an_element_on_the_stack_names_its_array) {
  // f(g(array, 1), h())
  using Kind = Instruction::Kind;
  std::vector<Instruction> code{{Kind::name, 1},   {Kind::arguments},  {Kind::name, 2}, {Kind::arguments},
                                {Kind::name, 9},   {Kind::integer, 1}, {Kind::call},    {Kind::name, 3},
                                {Kind::arguments}, {Kind::call},       {Kind::call}};
  for (std::size_t index = 0; index < code.size(); ++index) code[index].next = static_cast<std::int32_t>(index + 1);
  const std::vector<Instruction> arguments = call_ending_at(code, 11)->arguments;
  CHECK(arguments.size() == 2 && arguments[0].operand == 9 && arguments[1].operand == 0);
}
