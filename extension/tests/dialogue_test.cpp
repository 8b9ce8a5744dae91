#include "../mesh/pure/players/dialogue_page.hpp"
#include "check.hpp"

namespace {

using mesh::DialoguePage;
using Lines = std::deque<std::string>;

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
