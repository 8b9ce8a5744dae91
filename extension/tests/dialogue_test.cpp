#include "../mesh/pure/players/dialogue_page.hpp"
#include "../mesh/pure/scripts/command_uses.hpp"
#include "check.hpp"

namespace {

using mesh::DialoguePage;
using Lines = std::deque<std::string>;
using Kind = mesh::Instruction::Kind;

DialoguePage restored(const DialoguePage& page) {
  const std::string bytes = page.encode().bytes();
  return DialoguePage::decode(mesh::Reader(bytes));
}

bool is_refused(const mesh::Writer& value) {
  try {
    DialoguePage::decode(mesh::Reader(value.bytes()));
    return false;
  } catch (const mesh::BadRecord&) {
    return true;
  }
}

/// One character for each instruction, in the order of `Kind`. The operand is the offset in the text.
std::vector<mesh::CommandUse> uses_in(std::string_view code) {
  constexpr std::string_view symbols = "n(it:)-+?=;c";
  std::vector<mesh::Instruction> instructions;
  for (const char symbol : code) {
    instructions.push_back({static_cast<Kind>(symbols.find(symbol)), static_cast<std::int64_t>(instructions.size())});
  }
  return mesh::command_uses(instructions);
}

}  // namespace

TEST(a_page_keeps_its_text_after_next_until_there_is_a_new_one) {
  DialoguePage page;
  page.add_line("[Smith]");
  page.add_line("");
  page.end_with(DialoguePage::Ending::next);
  page = restored(page);
  page.proceed();
  CHECK(page.lines() == Lines({"[Smith]", ""}));
  page.add_line("one");
  page.add_line("two");
  CHECK(page.lines() == Lines({"one", "two"}));
}

TEST(a_closed_window_leaves_only_its_picture) {
  DialoguePage page;
  page.set_picture("kafra_01", 2);
  page.set_layout(1, 300, 200);
  page.add_line("Bye");
  page.end_with(DialoguePage::Ending::close);
  page = restored(page);
  CHECK(page.lines().size() == 1 && page.layout().at(1) == std::make_pair(300, 200));
  page.proceed();
  CHECK(page.lines().empty() && page.layout().empty());
  CHECK(page.picture() == "kafra_01" && page.picture_position() == 2);
  page.set_picture("kafra_01", 255);
  CHECK(page.picture().empty());
}

TEST(a_long_page_loses_its_first_lines) {
  DialoguePage page;
  for (int number = 0; number < 10000; ++number) page.add_line("line " + std::to_string(number));
  CHECK(page.encode().size() <= DialoguePage::most_text_bytes);
  CHECK(page.lines().back() == "line 9999" && restored(page).lines() == page.lines());
  page.add_line(std::string(100000, 'x'));
  CHECK(page.lines().size() == 1 && page.encode().size() <= DialoguePage::most_text_bytes);
}

TEST(a_damaged_page_is_refused) {
  CHECK(is_refused(mesh::Writer().element(1, std::string("a\0b", 3))));
  CHECK(is_refused(mesh::Writer().number(2, 3)));
  CHECK(is_refused(mesh::Writer().message(5, mesh::Writer().number(1, 4))));
  CHECK(is_refused(mesh::Writer().message(5, mesh::Writer().integer(2, -1))));
}

TEST(command_uses_know_how_each_argument_begins) {
  // f("text", g(-1), a ? 1 : 2); h("text" + a); k();
  const auto uses = uses_in("n(tn(i-)nii?);n(tn+);n();");
  CHECK(uses.size() == 4);
  CHECK(uses[0].command == 3 && uses[0].arguments.size() == 1 && !uses[0].arguments[0].is_plain);
  const auto& outer = uses[1].arguments;
  CHECK(uses[1].command == 0 && outer.size() == 3 && outer[0].is_plain && outer[0].start.operand == 2);
  CHECK(outer[1].start.kind == Kind::computed && outer[2].start.kind == Kind::computed);
  CHECK(uses[2].arguments.size() == 1 && !uses[2].arguments[0].is_plain);
  CHECK(uses[2].arguments[0].start.kind == Kind::text);
  CHECK(uses[3].arguments.empty());
}
