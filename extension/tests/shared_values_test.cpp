#include "../mesh/shared_values.hpp"

#include "check.hpp"

using namespace mesh;

namespace {

/// One map-server's copy, with the test as the bridge.
struct Copy {
  Reports reports;
  Store store;
  Relay relay{reports};
  SharedValues values{relay, store, reports};
  std::vector<std::string> heard;

  Copy() {
    values.on("$", [this](const std::string&, const std::string& value) { heard.push_back(value); });
  }

  void deliver(Topic topic, Route route, std::uint32_t version = 0, std::string body = {}) {
    relay.receive(RelayMessage{topic, route, 0, version, 1, 0, 0, 0, {}, "$a", std::move(body)}.encoded());
    relay.dispatch();
  }

  void order(std::uint32_t version, std::string body) {
    deliver(Topic::variable, Route::variable, version, std::move(body));
  }

  void admit(std::uint32_t version = 0, std::string body = {}) {
    deliver(Topic::hello, Route::server);
    if (version != 0) order(version, std::move(body));
    deliver(Topic::ready, Route::server);
  }

  std::vector<std::string> sent() {
    Outbox outbox;
    relay.move_to(outbox);
    std::vector<std::string> bodies;
    for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
      bodies.push_back(RelayMessage::decode(Message::take(bytes)->payload)->body);
    }
    return bodies;
  }

  void succeed(const Copy& earlier) {
    for (const Key& key : earlier.store.keys(RecordType::world)) values.inherit(key, Reader(*earlier.store.find(key)));
  }
};

std::string value(std::string text, std::uint64_t stamp = 1) {
  return SharedValue{std::move(text), 0, stamp}.encoded();
}

}  // namespace

TEST(own_write_hides_writes_that_precede_it) {
  Copy copy;
  copy.admit();
  copy.values.write("$a", "own");
  copy.order(1, value("earlier"));
  CHECK(copy.values.get("$a") == "own" && copy.heard.empty());
  copy.order(2, copy.sent().at(0));
  copy.order(3, value("later"));
  CHECK(copy.heard == std::vector<std::string>{"later"} && copy.store.keys(RecordType::world).empty());
}

TEST(unconfirmed_write_goes_to_the_next_bridge) {
  Copy copy;
  copy.admit();
  copy.values.write("$a", "own");
  const std::vector<std::string> lost = copy.sent();
  copy.admit(1, value("earlier"));
  CHECK(copy.sent() == lost && copy.values.get("$a") == "own");
}

TEST(successor_sends_a_write_that_was_lost) {
  Copy first;
  Copy second;
  first.admit(1, value("earlier"));
  first.values.write("$a", "own");
  second.succeed(first);
  second.admit(1, value("earlier"));
  CHECK(second.sent() == first.sent() && second.values.get("$a") == "own");
}

TEST(successor_does_not_repeat_a_write_that_has_arrived) {
  for (const bool is_overwritten : {false, true}) {
    Copy first;
    Copy second;
    first.admit();
    first.values.write("$a", "own");
    second.succeed(first);
    second.admit(2, is_overwritten ? value("later", UINT64_MAX) : first.sent().at(0));
    CHECK(second.sent().empty() && second.values.get("$a") == (is_overwritten ? "later" : "own"));
  }
}
