// Messages, frames and the decisions that the main loop takes from them.
#include <set>

#include "../mesh/pure/base/roster.hpp"
#include "../mesh/pure/players/item_news.hpp"
#include "../mesh/pure/players/mail_mark.hpp"
#include "../mesh/pure/players/paid_requests.hpp"
#include "../mesh/pure/players/player_key.hpp"
#include "../mesh/pure/records/message.hpp"
#include "../mesh/pure/scripts/minutes.hpp"
#include "../mesh/pure/scripts/start_up.hpp"
#include "../mesh/pure/sql/sql_statement.hpp"
#include "check.hpp"

using namespace mesh;
using namespace std::string_literals;

namespace {

std::string message(int kind, const std::string& payload) {
  return static_cast<char>(kind) + little_endian(static_cast<std::uint32_t>(payload.size())) + payload;
}

struct OwnedFrame {
  std::vector<std::uint8_t> bytes;
  operator Frame() { return {bytes.data(), bytes.size()}; }
};

}  // namespace

TEST(a_message_is_taken_only_when_complete) {
  const std::string bytes = message(1, "\x03\x02pr\x01xvalue") + message(4, "\x01");
  for (std::size_t length = 0; length < 16; ++length) {
    std::string_view part = std::string_view(bytes).substr(0, length);
    CHECK(!Message::take(part) && part.size() == length);
  }
  std::string_view rest = bytes;
  const auto put = Message::take(rest);
  CHECK(put && put->key == Key{RecordType::ground_item, "pr", "x"} && put->payload == "value");
  CHECK(Message::take(rest)->kind == MessageKind::restore && rest.empty());
}

TEST(malformed_messages_end_the_link) {
  for (const std::string& bytes :
       {message(0, "x"), message(1, ""), message(1, "\x01\x05pr"), message(1, "\x01\x00"s), message(2, "\x01\x00\x00"s),
        message(3, "\x00"s), message(4, ""), message(7, "1234567"), message(9, ""), "\x00\xff\xff\x01\x00"s}) {
    std::string_view rest = bytes;
    CHECK_THROWS(Message::take(rest));
  }
}

TEST(a_message_may_have_the_longest_payload_and_no_more) {
  const std::string longest = message(0, std::string(longest_payload, 'x'));
  std::string_view rest = longest;
  CHECK(Message::take(rest)->payload.size() == longest_payload);
  const std::string too_long = message(0, std::string(longest_payload + 1, 'x'));
  rest = too_long;
  CHECK_THROWS(Message::take(rest));
}

TEST(the_outbox_keeps_its_order_through_partial_writes) {
  Outbox outbox;
  std::string expected = "login", written;
  outbox.add_bytes(expected);
  for (std::size_t round = 0; round < 200; ++round) {
    const std::string payload(round, static_cast<char>(round));
    outbox.add(MessageKind::link, payload, "!");
    expected += message(0, payload + "!");
    const std::string_view part = outbox.waiting().substr(0, round * 7 % 150);
    written += part;
    outbox.mark_sent(part.size());
  }
  CHECK(written + std::string(outbox.waiting()) == expected && outbox.batch_size() == expected.size() - 5);
  outbox.add(MessageKind::commit, "\x00"s);
  CHECK(outbox.batch_size() == 0);
}

TEST(frames_are_never_read_or_written_beyond_their_end) {
  OwnedFrame owned{{0x01, 0x2b, 0xff}};
  Frame frame = owned;
  frame.set(2, 0, 4);
  frame.set(SIZE_MAX, 0, 2);
  CHECK(frame.command() == command::save_character && frame.u32(2) == 0xff);
}

TEST(saves_mail_and_unknown_frames_need_a_checkpoint) {
  const auto carries_value = [](int code) {
    return Frame(OwnedFrame{{static_cast<std::uint8_t>(code), static_cast<std::uint8_t>(code >> 8)}}).carries_value();
  };
  for (const int code : {0x2b01, 0x2b05, 0x3004, 0x3019, 0x3041, 0x304a, 0x304d, 0x3051, 0x308b, 0x30f0}) {
    CHECK(carries_value(code));
  }
  for (const int code : {0x2afa, 0x2b23, 0x2b26, 0x3001, 0x3040, 0x308a}) CHECK(!carries_value(code));
}

TEST(a_weight_packet_is_item_news_and_an_hp_packet_is_not) {
  const std::uint8_t packets[] = {0xb0, 0, 5, 0, 40, 0, 0, 0, 0xb0, 0, 24, 0, 0, 0, 0, 0};
  CHECK(has_item_news(packets, sizeof packets));
  for (std::size_t size = 0; size <= 8; ++size) CHECK(!has_item_news(packets, size));
}

TEST(only_whole_descriptions_of_units_are_skipped) {
  const std::uint8_t packets[] = {0xfd, 9, 6, 0, 0xaf, 0, 0xff, 9, 5, 0, 1, 0xaf, 0, 4, 0, 1, 0};
  CHECK(leading_unit_packets(packets, sizeof packets) == 11);
  CHECK(leading_unit_packets(packets, 10) == 6);
  const std::uint8_t departure[] = {0x80, 0, 0xaf, 0, 0, 0, 0, 0xfd, 9, 4, 0, 0xaf, 0, 4, 0, 1, 0};
  CHECK(leading_unit_packets(departure, sizeof departure) == 11);
  CHECK(has_item_news(departure + 11, 6) && !has_item_news(departure + 7, 4));
}

TEST(a_roster_holds_one_value_per_account) {
  Roster<int> roster;
  for (const std::uint32_t account : {5, 1, 9, 5}) roster.put(account, roster.find(account) != nullptr ? 2 : 1);
  roster.erase(1);
  roster.erase(7);
  using Entries = std::vector<Roster<int>::Entry>;
  CHECK(Entries(roster.begin(), roster.end()) == Entries{{5, 2}, {9, 1}});
}

TEST(start_up_waits_for_the_castles_and_their_guilds) {
  StartUpQuestions questions;
  questions.asked(OwnedFrame{{0x40, 0x30, 4, 0}});
  CHECK(!questions.all_answered());
  questions.answered(OwnedFrame{{0x40, 0x38, 4, 0}});
  questions.asked(OwnedFrame{{0x31, 0x30, 7, 0, 0, 0}});
  questions.answered(OwnedFrame{{0x31, 0x38, 8, 0, 6, 0, 0, 0}});
  CHECK(!questions.all_answered());
  questions.answered(OwnedFrame{{0x31, 0x38, 8, 0, 7, 0, 0, 0}});
  CHECK(questions.all_answered());
}

TEST(a_stop_waits_for_every_answer_with_value) {
  PaidRequests requests;
  requests.asked(OwnedFrame{{0x48, 0x30}}, 0);
  CHECK(!requests.awaits_answer(0));
  requests.asked(OwnedFrame{{0x4a, 0x30}}, 0);
  requests.asked(OwnedFrame{{0x4a, 0x30}}, 10);
  requests.asked(OwnedFrame{{0x80, 0x30}}, 20);
  for (const std::uint8_t answer : {0x4a, 0x48, 0x80, 0x80, 0x4a}) {
    CHECK(requests.awaits_answer(30));
    requests.answered(OwnedFrame{{answer, 0x38}});
  }
  CHECK(!requests.awaits_answer(30));
}

TEST(a_request_without_an_answer_delays_no_later_stop) {
  PaidRequests requests;
  requests.asked(OwnedFrame{{0x4a, 0x30}}, 100);
  CHECK(requests.awaits_answer(30099));
  CHECK(!requests.awaits_answer(30100));
  requests.asked(OwnedFrame{{0x4a, 0x30}}, 40000);
  requests.answered(OwnedFrame{{0x4a, 0x38}});
  CHECK(!requests.awaits_answer(40001));
}

TEST(a_crossing_waits_only_for_its_own_recent_requests) {
  PaidRequests requests;
  requests.asked(OwnedFrame{{0x80, 0x30, 7, 0, 0, 0}}, 10);
  requests.asked(OwnedFrame{{0x70, 0x30, 12, 0, 0, 0, 0, 0, 9, 0, 0, 0}}, 20);
  CHECK(requests.awaits_answer_for(7, 1, 0));
  CHECK(requests.awaits_answer_for(1, 9, 0));
  CHECK(!requests.awaits_answer_for(9, 7, 0));
  CHECK(!requests.awaits_answer_for(7, 1, 10));
  requests.answered(OwnedFrame{{0x70, 0x38, 13, 0, 1, 0, 0, 0, 0, 9, 0, 0, 0}});
  CHECK(!requests.awaits_answer_for(1, 9, 0));
  CHECK(requests.awaits_answer_for(7, 1, 0));
}

TEST(a_request_without_an_answer_holds_no_other_player) {
  PaidRequests requests;
  requests.asked(OwnedFrame{{0x4a, 0x30, 7, 0, 0, 0}}, 10);
  requests.asked(OwnedFrame{{0x4a, 0x30, 9, 0, 0, 0}}, 20);
  requests.answered(OwnedFrame{{0x4a, 0x38, 8, 0, 9, 0, 0, 0}});
  CHECK(!requests.awaits_answer_for(1, 9, 0));
  CHECK(requests.awaits_answer_for(1, 7, 0));
}

TEST(a_claimed_achievement_is_awaited) {
  PaidRequests requests;
  CHECK(requests.asked(OwnedFrame{{0x64, 0x30, 7, 0, 0, 0}}, 10));
  CHECK(requests.awaits_answer_for(1, 7, 0));
  requests.answered(OwnedFrame{{0x64, 0x38, 7, 0, 0, 0}});
  CHECK(!requests.awaits_answer_for(1, 7, 0));
}

TEST(a_start_in_the_first_hour_or_minute_runs_none_of_its_events) {
  std::tm now{};
  now.tm_min = 30;
  CHECK(clock_turn(std::nullopt, now).minute && !clock_turn(std::nullopt, now).hour);
  now.tm_min = 0;
  now.tm_hour = 7;
  CHECK(!clock_turn(std::nullopt, now).minute && clock_turn(std::nullopt, now).hour);
  const std::tm yesterday = now;
  now.tm_yday = 1;
  CHECK(clock_turn(yesterday, now).minute && clock_turn(yesterday, now).hour && clock_turn(yesterday, now).day);
}

TEST(each_minute_is_due_once) {
  using Minutes = std::vector<std::int64_t>;
  CHECK(due_minutes(0, 1000) == Minutes{1000});
  CHECK(due_minutes(1000, 1000).empty());
  CHECK(due_minutes(1000, 1002) == Minutes{1001, 1002});
  CHECK(due_minutes(1001, 1000).empty());
  CHECK(due_minutes(1000, 1006) == Minutes{1006});
  CHECK(due_minutes(9000, 1000) == Minutes{1000});
}

TEST(sql_has_the_same_kind_as_in_the_proxy) {
#define MESH_SQL_EXAMPLE(kind, statement) CHECK(kind_of_sql(statement) == SqlKind::kind);
#include "sql_examples.inc"
#undef MESH_SQL_EXAMPLE
}

TEST(a_standby_may_read_but_not_write) {
  for (const char* statement : {"SELECT 1", " (select*from t)", "CREATE  TABLE IF NOT EXISTS `a` LIKE `b`"}) {
    CHECK(is_harmless_sql(statement));
  }
  for (const char* statement : {"", "DELETE FROM t", "INSERT t SELECT 1", "CREATE TABLE t (a INT)", "selected()"}) {
    CHECK(!is_harmless_sql(statement));
  }
}

TEST(a_standby_may_change_only_its_own_session) {
  for (const char* statement : {"SET NAMES gbk", "SET SESSION sql_mode=''", "set @@time_zone='+09:00'", "SET @a = 1"}) {
    CHECK(is_harmless_sql(statement));
  }
  for (const char* statement : {"SET GLOBAL wait_timeout = 1", "SET @@global.wait_timeout = 1", "SET PASSWORD = 'a'",
                                "SET PERSIST_ONLY port = 1", "SET STATEMENT sql_mode='' FOR DELETE FROM t"}) {
    CHECK(!is_harmless_sql(statement));
  }
}

TEST(a_player_key_depends_on_the_login_but_reveals_only_eight_bits) {
  std::set<Key> keys;
  for (std::uint32_t login = 0; login < 5000; ++login) keys.insert(player_key(2000001, 150001, login));
  CHECK(keys.size() == 256);
  CHECK(keys.count(player_key(2000001, 150002, 1)) == 0 && keys.count(player_key(2000002, 150001, 1)) == 0);
}

TEST(a_mail_mark_sets_a_variable_and_deletes_it) {
  const std::string variable = "\x0amesh_mail\0\x07\0\0\0"s;
  CHECK(MailMark{1, 2, 7, MailMark::received | MailMark::zeny}.frame() ==
        "\x04\x30\x36\0\1\0\0\0\2\0\0\0\2\0"s + variable + "\0\5\0\0\0\0\0\0\0"s + variable + "\1");
}
