// Answers that follow their player: the bridge's message, the receipt, and duplicates.
#include "../mesh/pure/players/kept_answers.hpp"

#include "check.hpp"

using namespace mesh;
using namespace std::string_literals;

namespace {

/// For account 7 and character 9.
KeptAnswer decode(const std::string& body) {
  RelayMessage message;
  message.account = 7;
  message.actor = 9;
  message.body = body;
  return KeptAnswer::decode(message);
}

KeptAnswer numbered(std::uint64_t number) { return {{7, 9, number}, {}}; }

}  // namespace

TEST(a_kept_answer_must_carry_value_for_its_own_player) {
  const std::string number = "\1\0\0\0\2\0\0\0"s;
  CHECK(decode(number + "\x80\x38\7\0\0\0"s).receipt.number == 0x200000001);
  CHECK(decode(number + "\x64\x38\x09\0\0\0"s).bytes.size() == 6);
  CHECK_THROWS(decode(number + "\x80\x38\x09\0\0\0"s));
  CHECK_THROWS(decode(number + "\x64\x38\7\0\0\0"s));
  CHECK_THROWS(decode(number + "\x04\x38\7\0\0\0"s));
  CHECK_THROWS(decode(number));
  CHECK_THROWS(decode(std::string(8, '\xff') + "\x80\x38\7\0\0\0"s));
}

TEST(a_receipt_sets_its_number_and_deletes_it) {
  const std::string variable = "\x0cmesh_answer\0\0\0\0\0"s;
  CHECK(numbered(0x200000001).receipt.frame() ==
        "\x04\x30\x3a\0\7\0\0\0\x09\0\0\0\2\0"s + variable + "\0\1\0\0\0\2\0\0\0"s + variable + "\1");
}

TEST(a_mail_mark_has_the_same_form_as_a_receipt) {
  const std::string variable = "\x0amesh_mail\0\5\0\0\0"s;
  CHECK(MailMark{7, 9, 5, 3}.frame() ==
        "\x04\x30\x36\0\7\0\0\0\x09\0\0\0\2\0"s + variable + "\0\3\0\0\0\0\0\0\0"s + variable + "\1");
}

TEST(a_forgotten_answer_may_come_again_but_a_given_one_may_not) {
  KeptAnswers answers;
  for (const std::uint64_t number : {3, 2, 1}) answers.hold(numbered(number));
  const auto taken = answers.take([](const KeptAnswer& answer) { return answer.receipt.number != 2; });
  CHECK(taken.size() == 2 && taken.front().receipt.number == 3);
  answers.note_given(taken.front().receipt);
  CHECK(answers.knows(3) && answers.knows(2) && !answers.knows(1));
}

TEST(kept_answers_are_limited) {
  KeptAnswers answers;
  for (std::uint64_t number = 1; number <= KeptAnswers::most_waiting; ++number) CHECK(answers.hold(numbered(number)));
  CHECK(!answers.hold(numbered(0)) && !answers.knows(0));
  const std::uint64_t first = 1 << 20;
  for (std::uint64_t count = 0; count <= KeptAnswers::most_given; ++count) answers.note_given({7, 9, first + count});
  CHECK(!answers.knows(first) && answers.knows(first + 1) && answers.knows(1));
}
