#include "../mesh/pure/base/fingerprint.hpp"
#include "../mesh/pure/scripts/call_site.hpp"
#include "../mesh/pure/scripts/renames.hpp"
#include "../mesh/pure/world/cell_edits.hpp"
#include "check.hpp"

namespace {

using Kind = mesh::Instruction::Kind;

/// One character for each instruction, in the order of `Kind`, so a position is an offset into the text.
constexpr std::string_view symbols = "n(it:)-+?=;c";

std::optional<mesh::CallSite> call_at(std::string_view code, std::int32_t position) {
  std::vector<mesh::Instruction> instructions;
  for (const char symbol : code) {
    const auto offset = static_cast<std::int32_t>(instructions.size());
    instructions.push_back({static_cast<Kind>(symbols.find(symbol)), offset, offset + 1});
  }
  return mesh::call_ending_at(instructions, position);
}

std::string spelled(const std::vector<mesh::Instruction>& stack) {
  std::string text;
  for (const mesh::Instruction& entry : stack) text += symbols[static_cast<std::size_t>(entry.kind)];
  return text;
}

mesh::CellEdits decode(const mesh::CellEdits& edits, int side) {
  const std::string bytes = edits.encode();
  return mesh::CellEdits::decode(mesh::Reader(bytes), side, side, 10);
}

}  // namespace

TEST(a_call_site_lists_what_enclosing_calls_have_on_the_stack) {
  // if (a) set b, "text" + (1 + 2) + f() + g(-3, :label);
  const std::string_view code = "n(n:)n(ntii++n()+n(i-:)+);";
  const auto inner = call_at(code, 23);
  CHECK(inner && inner->command.operand == 17);
  CHECK(spelled(inner->pending) == "n(nc" && inner->pending.front().operand == 5);
  CHECK(spelled(inner->arguments) == "c:");
  CHECK(call_at(code, 25)->pending.empty() && spelled(call_at(code, 25)->arguments) == "nc");
}

TEST(a_script_resumes_only_directly_after_a_call) {
  const std::string_view code = "n(ii+);n(t);";
  for (std::int32_t position = -1; position < 20; ++position) {
    CHECK(call_at(code, position).has_value() == (position == 6 || position == 11));
  }
}

TEST(compound_assignments_keep_their_left_operand) {
  CHECK(spelled(call_at("n(n=i+);", 7)->arguments) == "nc");
  CHECK(spelled(call_at("n(n=n()+);", 7)->pending) == "n(n");
}

TEST(unbalanced_code_has_no_call_site) {
  CHECK(!call_at(")", 1) && !call_at("()", 2) && !call_at("n(i+)", 5) && !call_at("n(n(?))", 7));
}

TEST(a_cell_edit_replaces_only_what_it_overwrites) {
  mesh::CellEdits edits;
  edits.add({{2, 2, 3, 3}, 0, true});
  edits.add({{2, 2, 3, 3}, 1, true});
  edits.add({{4, 4, 9, 9}, 0, true});
  edits.add({{2, 2, 2, 2}, 0, false, true, "gate", 3, 6});
  for (int round = 0; round < 5000; ++round) CHECK(edits.add({{1, 1, 5, 5}, 0, round % 2 == 0}));
  const mesh::CellEdits copy = decode(edits, 10);
  CHECK(copy.all().size() == 4 && copy.encode() == edits.encode());
  CHECK(copy.all()[0].property == 1 && !copy.all()[3].value && copy.find_wall("gate")->wall_length == 3);
  edits.remove_wall("gate");
  CHECK(edits.find_wall("gate") == nullptr && edits.sets(0, 9, 9) && !edits.sets(1, 9, 9));
}

TEST(cell_edits_are_bounded) {
  mesh::CellEdits outside;
  outside.add({{0, 0, 10, 0}, 0, true});
  CHECK_THROWS(decode(outside, 10));
  mesh::CellEdits slow;
  for (int shift = 0; shift < 40; ++shift) slow.add({{shift, 0, 460 + shift, 499}, 0, true});
  CHECK_THROWS(decode(slow, 500));
  CHECK(decode(slow, 1024).all().size() == 40);
  mesh::CellEdits many;
  for (int cell = 0; cell <= 4000; ++cell) CHECK(many.add({{cell, 0, cell, 0}, 0, true}) == (cell < 4000));
}

TEST(instance_names_are_replaced_once_wherever_they_occur) {
  mesh::Renames renames;
  renames.add("0004#000007", "0005#000007");
  renames.add("0005#000007", "0006#000007");
  renames.add("dup_7_110000008", "dup_7_110000019");
  CHECK(renames.apply("wall10004#0000072 0005#000007") == "wall10005#0000072 0006#000007");
  CHECK(renames.apply("dup_7_110000008::OnDead") == "dup_7_110000019::OnDead");
  for (const char* other : {"", "dup_", "dup_7", "dup_7_1100000081", "dup_17_110000008", "0004", "0004#00000"}) {
    CHECK(renames.apply(other) == other);
  }
}

TEST(the_checksum_notices_each_byte_and_the_length) {
  const std::string text = "OnInit: .price = 100; end;";
  const std::uint64_t original = mesh::Fingerprint().add_text(text).value();
  for (std::size_t index = 0; index < text.size(); ++index) {
    std::string edited = text;
    ++edited[index];
    CHECK(mesh::Fingerprint().add_text(edited).value() != original);
  }
  CHECK(mesh::Fingerprint().add_text(text + '\0').value() != original);
}
