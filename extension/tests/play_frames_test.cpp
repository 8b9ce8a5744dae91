// The frames of the play link, and a player's waiting input.
#include "../mesh/pure/players/play_frames.hpp"

#include "check.hpp"

using namespace mesh;
using namespace std::string_literals;

TEST(a_play_frame_is_taken_only_when_it_is_whole) {
  const std::string frame = "\1\0\x10\0\7\0\0\0\0\0\0\x08\1\0\0\x7f"s;
  for (std::size_t size = 0; size < frame.size(); ++size) {
    std::string_view part(frame.data(), size);
    CHECK(!PlayFrame::take(part) && part.size() == size);
  }
  std::string_view whole = frame;
  const auto open = PlayFrame::take(whole);
  CHECK(open && open->kind == PlayFrame::Kind::open && open->connection == 0x0800000000000007);
  CHECK(open && read_little_endian(open->payload) == 0x7f000001 && whole.empty());
}

TEST(a_malformed_play_frame_is_refused) {
  for (const std::string& header : {"\0\0\x0c\0"s, "\1\0\x0c\0"s, "\2\0\4\0"s, "\3\0\x0d\0"s, "\2\1\x10\0"s}) {
    const std::string frame = header + std::string(12, '\0');
    std::string_view bytes = frame;
    CHECK_THROWS(PlayFrame::take(bytes));
  }
}

TEST(long_output_takes_several_play_frames) {
  std::string output;
  for (int number = 0; number < 40000; ++number) output += std::to_string(number);
  Outbox outbox;
  PlayFrame{PlayFrame::Kind::data, 9, output}.add_to(outbox);
  std::string_view bytes = outbox.waiting();
  std::string joined;
  while (const auto frame = PlayFrame::take(bytes)) joined += frame->connection == 9 ? frame->payload : "";
  CHECK(joined == output && bytes.empty());
}

TEST(input_enters_the_buffer_in_whole_pieces) {
  WaitingInput input;
  for (const char* piece : {"abc", "de", "fgh", "0123456789"}) CHECK(input.add(piece));
  std::uint8_t buffer[8];
  const auto fill = [&](std::size_t used) { return std::string(buffer, buffer + input.fill(buffer, used, 8)); };
  CHECK(fill(0) == "abcde");
  CHECK(fill(2) == "abfgh");
  CHECK(fill(0) == "01234567");
  CHECK(fill(0) == "89" && input.empty());
  CHECK(input.add(std::string(WaitingInput::most_bytes, 'x')) && !input.add("y"));
}
