#include "../mesh/pure/relay/relay.hpp"

#include <random>

#include "../mesh/pure/relay/replication_marks.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

RelayMessage message(Topic topic, Route route, std::uint32_t request, std::string body) {
  return {topic, route, 150001, request, 7, 1, 99, 2, "Alice", "key", std::move(body)};
}

struct Shard {
  Reports reports;
  Relay relay{reports};
  std::vector<Answers> results;

  Shard() { relay.dispatch(); }

  void deliver(const RelayMessage& sent) {
    relay.receive(sent.encoded());
    relay.dispatch();
  }

  std::vector<RelayMessage> sent() {
    Outbox outbox;
    relay.move_to(outbox);
    std::vector<RelayMessage> found;
    for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
      found.push_back(*RelayMessage::decode(Message::take(bytes)->payload));
    }
    return found;
  }

  std::uint32_t ask(const Destination& to = Destination::all()) {
    CHECK(relay.ask(Topic::variable, to, "?", 0, [&](const Answers& got) { results.push_back(got); }));
    return sent().at(0).request;
  }
};

}  // namespace

TEST(relay_header_has_the_specified_layout) {
  const std::string bytes(
      "\x40\x01\xf1\x49\x02\0\x05\0\0\0\x07\0\0\0\x01\x63\0\0\0\x02\0\0\0\x05"
      "Alice\x03keybody",
      37);
  CHECK(message(Topic::variable, Route::map, 5, "body").encoded() == bytes);
  CHECK(RelayMessage::decode(bytes)->encoded() == bytes);
  for (std::size_t size = 0; size < 33; ++size) CHECK(!RelayMessage::decode(bytes.substr(0, size)));
}

TEST(a_volunteer_names_the_npc_of_one_message) {
  for (const std::uint8_t trust_class : {0, 1}) {
    Shard shard;
    RelayMessage hello = message(Topic::hello, Route::server, 0, "");
    hello.trust_class = trust_class;
    shard.deliver(hello);
    shard.relay.locate = [](const std::string&) { return "npc/a.txt:3"; };
    bool is_flushed = false;
    shard.relay.before_sending([&](bool) {
      if (!std::exchange(is_flushed, true)) shard.relay.write_variable(Topic::variable, "$x", "1", 0);
    });
    {
      const Relay::Sender sender(shard.relay, "Guide");
      shard.relay.send(Topic::call, Destination::all(), "first");
    }
    shard.relay.send(Topic::call, Destination::all(), "second");
    const std::vector<RelayMessage> sent = shard.sent();
    CHECK(sent.size() == 3 && sent[0].actor_name.empty() && sent[2].actor_name.empty());
    CHECK(sent[1].actor_name == (trust_class == 0 ? "" : "Guide\tnpc/a.txt:3"));
  }
}

TEST(a_postponed_message_reaches_its_handler_when_it_is_resumed) {
  Shard shard;
  std::vector<RelayMessage> postponed;
  shard.relay.serve(Topic::call, [](const RelayMessage& call) { return call.body + "!"; });
  shard.relay.postpone(Topic::call, [&](const RelayMessage& call) {
    if (call.body == "later") postponed.push_back(call);
    return call.body == "later";
  });
  for (const char* body : {"later", "now"}) shard.deliver(message(Topic::call, Route::all, 1, body));
  const std::vector<RelayMessage> replies = shard.sent();
  CHECK(replies.size() == 1 && replies[0].body == "now!");
  shard.relay.resume(postponed.at(0));
  CHECK(shard.sent().at(0).body == "later!");
}

TEST(request_ends_when_every_receiver_has_replied) {
  Shard shard;
  const std::uint32_t number = shard.ask();
  shard.deliver(message(Topic::variable, Route::reply, number, "a"));
  shard.deliver(message(Topic::receipt, Route::reply, number, {2, 0}));
  CHECK(shard.results.empty());
  for (int copy = 0; copy < 2; ++copy) shard.deliver(message(Topic::variable, Route::reply, number, "b"));
  CHECK(shard.results.size() == 1 && shard.results[0].receivers == 2 && shard.results[0].replies.at(1).body == "b");
}

TEST(a_request_during_a_flush_keeps_its_own_number) {
  Shard shard;
  std::string ended;
  shard.relay.before_sending([&](bool is_urgent) {
    if (is_urgent) shard.relay.ask(Topic::call, Destination::all(), "inner", 0, [&](const Answers&) { ended += "i"; });
  });
  shard.relay.ask(Topic::call, Destination::all(), "outer", 0, [&](const Answers&) { ended += "o"; });
  for (const RelayMessage& sent : shard.sent()) {
    shard.deliver(message(Topic::receipt, Route::reply, sent.request, {0, 0}));
  }
  CHECK(ended == "io");
}

TEST(a_request_for_an_absent_character_is_repeated_once_after_news) {
  for (const bool is_news_early : {false, true}) {
    Shard shard;
    shard.deliver(message(Topic::ready, Route::server, 0, ""));
    const std::uint32_t number = shard.ask(Destination::character(150001));
    if (is_news_early) shard.deliver(message(Topic::presence, Route::player, 0, "there"));
    shard.relay.expire(0);
    CHECK(shard.sent().empty());
    shard.deliver(message(Topic::variable, Route::reply, number, std::string(Relay::absent)));
    if (!is_news_early) {
      shard.relay.expire(5000);
      shard.relay.send(Topic::presence, Destination::player(), "here", 150001);
      CHECK(shard.sent().size() == 1);
    }
    shard.relay.expire(9000);
    CHECK(shard.sent().at(0).request == number && shard.results.empty());
    // Without an answer, it may have taken effect.
    shard.deliver(message(Topic::presence, Route::player, 0, "there"));
    for (const int now : {9000, 10000}) shard.relay.expire(now);
    CHECK(shard.sent().empty() && shard.results.at(0).is_late);
  }
}

TEST(a_wait_for_a_character_ends_at_its_logout_or_the_limit) {
  for (const bool logs_out : {false, true}) {
    Shard shard;
    const std::uint32_t number = shard.ask(Destination::character(150001));
    shard.deliver(message(Topic::variable, Route::reply, number, std::string(Relay::absent)));
    shard.relay.expire(0);
    if (logs_out) shard.deliver(message(Topic::presence, Route::player, 0, ""));
    shard.relay.expire(logs_out ? 1 : Relay::longest_absence);
    CHECK(!shard.results.at(0).is_late && shard.results[0].replies.empty() != logs_out);
  }
}

TEST(only_a_sender_that_repeats_hears_that_a_character_is_absent) {
  Shard shard;
  shard.relay.has_character = [](std::uint32_t) { return false; };
  for (const std::uint32_t number : {1U, 1 | Relay::repeatable}) {
    RelayMessage call = message(Topic::call, Route::character, number, "?");
    call.target = little_endian(150002);
    shard.deliver(call);
    CHECK((shard.sent().at(0).body == Relay::absent) == (number != 1));
  }
}

TEST(request_without_receivers_ends_at_its_receipt) {
  Shard shard;
  shard.deliver(message(Topic::receipt, Route::reply, shard.ask(), {0, 0}));
  CHECK(shard.results.size() == 1 && shard.results[0].receivers == 0);
}

TEST(request_times_out_once_even_without_a_link) {
  Shard shard;
  shard.ask();
  shard.relay.expire(5000);
  shard.relay.close();
  shard.relay.expire(4999 + Relay::timeout);
  CHECK(shard.results.empty());
  shard.relay.expire(5000 + Relay::timeout);
  shard.relay.expire(9000);
  CHECK(shard.results.size() == 1 && shard.results[0].replies.empty());
}

TEST(unreadable_request_is_reported_and_answered_empty) {
  Shard shard;
  shard.relay.serve(Topic::variable, [](const RelayMessage& got) { return Reader(got.body).text(1, 9); });
  shard.deliver(message(Topic::variable, Route::map, 3, "\xff"));
  const RelayMessage reply = shard.sent().at(0);
  CHECK(reply.route == Route::reply && reply.request == 3 && reply.target_id() == 7 && reply.body.empty());
  CHECK(shard.reports.take().size() == 1);
}

TEST(published_values_are_repeated_for_each_bridge) {
  Shard shard;
  shard.relay.publish(Topic::variable, "a", "1");
  CHECK(shard.sent().empty());
  for (int bridge = 0; bridge < 2; ++bridge) {
    shard.deliver(message(Topic::hello, Route::server, 0, ""));
    shard.deliver(message(Topic::ready, Route::server, 0, ""));
    shard.relay.publish(Topic::variable, "a", "1");
    CHECK(shard.sent().size() == 1);
  }
}

TEST(lost_link_drops_unsent_messages) {
  Shard shard;
  CHECK(!shard.relay.send(Topic::variable, Destination::all(), std::string(60001, 'x')));
  CHECK(shard.relay.send(Topic::variable, Destination::all(), "x") && shard.relay.needs_checkpoint());
  shard.relay.close();
  CHECK(!shard.relay.send(Topic::variable, Destination::all(), "x") && shard.sent().empty());
}

TEST(fuzz_relay_messages) {
  std::mt19937 random(29);
  Shard shard;
  std::size_t accepted = 0;
  for (int round = 0; round < 20000; ++round) {
    std::string bytes = message(static_cast<Topic>(random() % 5), Route::reply, shard.ask(), {1, 0}).encoded();
    for (unsigned edits = random() % 4; edits > 0; --edits) {
      bytes[random() % bytes.size()] = static_cast<char>(random());
    }
    if (random() % 4 == 0) bytes.resize(random() % bytes.size());
    if (const auto decoded = RelayMessage::decode(bytes)) {
      CHECK(decoded->encoded() == bytes);
      shard.deliver(*decoded);
      shard.sent();
      ++accepted;
    } else {
      CHECK_THROWS(shard.relay.receive(bytes));
    }
    shard.relay.expire(round * Relay::timeout);
  }
  CHECK(accepted > 5000 && shard.results.size() >= 19999);
}

TEST(a_mark_is_reached_when_its_own_message_returns) {
  Shard shard;
  ReplicationMarks marks(shard.relay);
  const auto send = [&](std::int64_t now) { return marks.send(now), shard.sent(); };
  const std::uint64_t first = marks.mark();
  CHECK(send(0).empty());
  for (const Topic topic : {Topic::hello, Topic::ready}) shard.deliver(message(topic, Route::all, 0, ""));
  RelayMessage echo = send(0).at(0);
  CHECK(echo.target_id() == 7 && send(999).empty() && send(1000).size() == 1);
  const std::uint64_t second = marks.mark();
  for (const std::uint32_t source : {8, 7}) {
    echo.source = source;
    shard.deliver(echo);
    CHECK(marks.has_reached(first) == (source == 7) && !marks.has_reached(second));
  }
  CHECK(send(1001).size() == 1);
}
