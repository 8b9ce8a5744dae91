// The frames of the play link, and a player's waiting input.
#include <map>
#include <random>

#include "../mesh/pure/players/shared_output.hpp"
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

TEST(a_packet_with_several_viewers_crosses_the_link_once) {
  Outbox outbox;
  SharedOutput output;
  for (const std::uint64_t connection : {1, 2}) output.add(connection, "\x80\0\7\0\0\0\0chat"s, outbox);
  const std::string slot(outbox.waiting().substr(12, 2));
  CHECK(outbox.waiting() == "\4\0\x18\0\1\0\0\0\0\0\0\0"s + slot + "\7\x80\0\7\0\0\0\0\0\0"s +
                                "\2\0\x10\0\1\0\0\0\0\0\0\0chat\4\0\x10\0\2\0\0\0\0\0\0\0"s + slot[0] +
                                static_cast<char>(slot[1] + 0x40) + "\0\0\2\0\x10\0\2\0\0\0\0\0\0\0chat"s);
}

TEST(shared_output_expands_to_the_same_bytes) {
  std::mt19937 random(1);
  Outbox outbox;
  SharedOutput output;
  std::map<std::size_t, std::string> written, expanded, slots;
  for (int round = 0; round < 600; ++round) {
    std::string piece;
    for (int count = round % 100 == 0 ? 5000 : random() % 8; count > 0; --count) {
      const std::size_t size = round % 100 == 0 ? 4 : 4 + random() % 140;
      piece += "\xfd\x09"s + static_cast<char>(size) + '\0' + std::string(size - 4, static_cast<char>(random() % 3));
    }
    if (round % 7 == 0) piece.resize(random() % (piece.size() + 1));
    output.add(round % 3, piece, outbox);
    written[round % 3] += piece;
  }
  const auto take = [](std::string_view& bytes, std::size_t count) {
    return std::exchange(bytes, bytes.substr(count)).substr(0, count);
  };
  const auto number = [&](std::string_view& bytes, std::size_t count) {
    return read_little_endian(std::string(take(bytes, count)) + "\0\0\0"s);
  };
  for (std::string_view link = outbox.waiting(); !link.empty();) {
    const std::size_t kind = number(link, 2), size = number(link, 2);
    std::string& stream = expanded[number(link, 8)];
    std::string_view payload = take(link, size - 12);
    if (kind == 2) stream += payload;
    const std::size_t before = stream.size();
    while (const std::size_t item = kind == 4 ? number(payload, 2) : 0) {
      if (item < 0x8000) slots[item & 0xfff] = take(payload, number(payload, 1));
      CHECK((item & 0x3000) == 0 && slots[item & 0xfff].size() <= 128);
      stream += slots[item & 0xfff];
    }
    CHECK(stream.size() - before <= 0x3fff);
  }
  CHECK(expanded == written);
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
