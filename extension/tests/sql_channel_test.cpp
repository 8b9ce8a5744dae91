#include "../mesh/pure/sql/sql_channel.hpp"

#include <random>

#include "../mesh/pure/sql/sql_catch_up.hpp"
#include "../mesh/pure/sql/sql_marks.hpp"
#include "check.hpp"
#include "fuzz_input.hpp"

using namespace mesh;
using namespace std::string_literals;

namespace {

std::string frame(char kind, std::uint32_t id, const std::string& rest = {}) {
  return little_endian(5 + rest.size()) + kind + little_endian(id) + rest;
}

std::string two_cells(std::uint32_t id) {
  return frame(1, id, little_endian(2) + little_endian(1) + little_endian(UINT32_MAX) + little_endian(2) + "\xff'");
}

struct Client : SqlChannel {
  std::uint32_t turn = 0;

  Client() {
    open("key");
    CHECK(sent() == "\4\0\0\0\1key"s);
  }

  std::string sent() {
    const std::string bytes(unsent());
    mark_sent(bytes.size());
    return bytes;
  }

  bool refuses(const SqlQuery& query) {
    sent();
    const SqlAnswer answer = take(ask(turn, query));
    return answer.is_failure() && !answer.may_have_run && sent().empty();
  }
};

}  // namespace

TEST(the_sql_proxy_is_a_port_and_a_token) {
  CHECK(SqlProxy::parse("3307:a:b")->port == 3307 && SqlProxy::parse("3307:a:b")->token == "a:b");
  for (const char* text : {"", "3307", ":a", "0:a", "65536:a", "-1:a", "33x:a"}) CHECK(!SqlProxy::parse(text));
}

TEST(a_turn_ends_with_its_last_query_or_one_release) {
  Client client;
  client.ask(client.turn, {"N", "DO 1", true, true});
  CHECK(client.sent() == frame(2, 1, little_endian(1) + "\3\1NDO 1"));
  client.ask(client.turn, {"N", "DO 2", false, false, true});
  client.release(1);
  CHECK(client.sent() == frame(2, 2, little_endian(1) + "\4\1NDO 2") && client.turn == 0);
  client.ask(client.turn, {});
  client.sent();
  client.release(client.turn);
  client.release(client.turn);
  CHECK(client.sent() == frame(3, 3));
}

TEST(a_mark_follows_the_flags_of_its_query) {
  Client client;
  client.ask(client.turn, {"N", "DO 1", false, true, false, SqlMarks(2, 4, true, 3).next(1, 5, true, 6)});
  std::string mark;
  for (const std::uint32_t number : {1, 2, 6, 4, 5}) mark += little_endian(number) + little_endian(0);
  CHECK(client.sent() == frame(2, 1, little_endian(1) + "\12" + mark + "\3\1NDO 1"));
}

TEST(the_time_of_marks_grows_on_any_clock) {
  SqlMarks marks(1, 900, false, 500);
  for (const std::uint64_t now : {500, 500, 100}) marks.next(0, 0, true, now);
  CHECK(marks.time() == 903);
  CHECK(SqlMarks(1, 900, false, 1000).time() == 1000 && SqlMarks(1, 900, true, 500).time() == 500);
}

TEST(only_an_overdue_run_asks_for_a_receipt) {
  const auto asks = [](bool is_overdue, std::uint64_t now) {
    return SqlMarks(1, 400, false, 500).next(0, 0, is_overdue, now).substr(24, 8) != std::string(8, 0);
  };
  CHECK(asks(true, 499 + SqlMarks::catch_up_time) && !asks(true, 500 + SqlMarks::catch_up_time) && !asks(false, 501));
}

TEST(each_attempt_with_a_ticket_has_another_author) {
  SqlMarks marks(1, 0, true, 500);
  const std::string first = marks.ticket(7, false, 500), second = marks.ticket(7, true, 500);
  CHECK(first.substr(0, 8) == second.substr(0, 8) && first.substr(8, 8) != second.substr(8, 8));
  CHECK(first[24] == 0 && second[24] == 1 && second.back() == 5);
}

TEST(a_failure_says_whether_it_can_pass) {
  for (const char flags : {0, 2, 3}) {
    Client client;
    const std::uint32_t id = client.ask(client.turn, {});
    client.receive(frame(3, id, {flags}));
    const SqlAnswer answer = client.take(id);
    CHECK(answer.is_failure() && answer.is_passing == (flags != 0) && answer.may_have_run == (flags == 3));
  }
}

TEST(a_lost_turn_repeats_its_statements_and_notices_other_rows) {
  const auto rows = [](const char* cells) { return SqlAnswer{SqlAnswer::Kind::rows, cells, false, 0, 1, 1}; };
  for (const bool has_changed : {false, true}) {
    SqlTurn turn;
    turn.add({"SELECT NOW()", false, 1}, rows("early"));
    turn.add({"SELECT n FROM stock", false, 2}, rows("1"));
    CHECK(turn.next_repetition() == nullptr);
    turn = SqlTurn::decode(Reader(turn.encode().bytes()));
    turn.confirm(rows("late"));
    CHECK(turn.next_repetition()->ticket == 2);
    turn.confirm(rows(has_changed ? "0" : "1"));
    CHECK(turn.next_repetition() == nullptr && turn.is_outdated == has_changed);
  }
}

TEST(a_successor_catches_up_on_timers_then_the_clock_then_wars) {
  using Trigger = CatchUp::Trigger;
  CatchUp catch_up;
  CHECK(catch_up.includes(Trigger::timer) && !catch_up.includes(Trigger::none));
  catch_up.end_round(7000, true);
  CHECK(!catch_up.includes(Trigger::timer));
  catch_up.end_round(8999, true);
  CHECK(catch_up.includes(Trigger::clock));
  catch_up.end_round(9000, false);
  CHECK(!catch_up.includes(Trigger::clock) && catch_up.includes(Trigger::war));
  for (const bool knows_wars : {true, false}) {
    catch_up.end_round(9001, knows_wars);
    CHECK(!catch_up.includes(Trigger::war) && !catch_up.includes(Trigger::none));
  }
}

TEST(labels_of_wars_and_of_the_clock_are_recognised) {
  CHECK(CatchUp::is_war_label("OnAgitStart") && CatchUp::is_war_label("onagitend3"));
  CHECK(!CatchUp::is_war_label("OnAgitBreak") && !CatchUp::is_war_label("OnAgit"));
  CHECK(CatchUp::is_clock_label("OnMon2100") && !CatchUp::is_clock_label("OnMonsterDead"));
}

TEST(sql_answers_arrive_in_any_order_and_pieces) {
  Client client;
  for (int count = 0; count < 3; ++count) client.ask(client.turn = 0, {});
  client.receive(frame(4, 1));
  CHECK(client.is_slow(1) && !client.is_slow(2) && !client.is_answered(1));
  for (const char byte : frame(3, 3, "\1gone") + frame(2, 2, "\x28\4syntax") + two_cells(1)) client.receive({&byte, 1});
  const SqlAnswer rows = client.take(1), error = client.take(2), failure = client.take(3);
  std::string_view cells = rows.text;
  CHECK(rows.rows == 1 && SqlAnswer::take_cell(cells).empty() && SqlAnswer::take_cell(cells) == "\xff'");
  CHECK(!error.is_failure() && error.text == "syntax");
  CHECK(failure.is_failure() && failure.may_have_run && failure.text == "gone");
}

TEST(a_late_sql_answer_is_ignored) {
  Client client;
  CHECK(client.take(client.ask(client.turn, {})).may_have_run);
  client.receive(two_cells(1));
  CHECK(!client.is_answered(1));
}

TEST(a_lost_connection_fails_queries_and_turns_and_repeats_nothing) {
  Client client;
  const std::uint32_t id = client.ask(client.turn, {});
  client.close("closed");
  CHECK(client.unsent().empty() && client.is_answered(id) && client.take(id).may_have_run && client.refuses({}));
  client.open("key");
  CHECK(client.refuses({}));
  client.turn = 0;
  CHECK(!client.refuses({}));
}

TEST(sql_queries_have_limits) {
  Client client;
  CHECK(!client.refuses({"", std::string(1 << 20, ' ')}) && client.refuses({"", std::string((1 << 20) + 1, ' ')}));
  for (int count = 0; count < 4096; ++count) CHECK(!client.is_answered(client.ask(client.turn = 0, {})));
  CHECK(client.refuses({}));
}

TEST(malformed_sql_answers_are_refused) {
  for (const std::string& bytes :
       {little_endian(0), little_endian(65 << 20), frame(5, 1), frame(3, 1), frame(1, 1, std::string(8, '\xff')),
        frame(1, 1, little_endian(0) + little_endian(9)), frame(1, 1, std::string(9, '\0'))}) {
    CHECK_THROWS(Client().receive(bytes));
  }
}

TEST(fuzz_sql_answers) {
  std::mt19937 random(1);
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = frame(4, 1) + two_cells(1) + frame(3, 2, "\1gone");
    for (int edits = round % 4; edits > 0; --edits) bytes[random() % bytes.size()] = static_cast<char>(random() % 9);
    fuzz::parse_sql(bytes);
  }
}
