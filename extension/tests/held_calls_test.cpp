#include "../mesh/pure/commands/held_calls.hpp"

#include <set>

#include "check.hpp"

using namespace mesh;

namespace {

struct Sender {
  std::set<std::string> served;
  std::string sent;
  HeldCalls calls{[this](const std::string& map) { return served.count(map) > 0; }};

  void call(const std::string& map, char name, std::int64_t now = 0) {
    calls.send_or_hold(map, now, [this, name] { sent += name; });
  }
};

}  // namespace

TEST(calls_wait_for_their_shard_and_keep_their_order) {
  Sender sender;
  sender.served = {"payon"};
  sender.call("geffen", 'a');
  sender.call("payon", 'b');
  sender.call("izlude", 'c');
  sender.call("geffen", 'd');
  sender.calls.release(1);
  CHECK(sender.sent == "b");
  sender.served.insert("geffen");
  sender.calls.release(2);
  sender.calls.release(3);
  sender.call("geffen", 'e');
  CHECK(sender.sent == "bade");
}

TEST(call_is_sent_at_its_deadline) {
  Sender sender;
  sender.call("geffen", 'a', 0);
  sender.call("geffen", 'b', 5);
  sender.calls.release(HeldCalls::longest_wait - 1);
  CHECK(sender.sent.empty());
  sender.calls.release(HeldCalls::longest_wait);
  CHECK(sender.sent == "a");
}

TEST(calls_beyond_the_limit_are_not_held) {
  Sender sender;
  for (std::size_t count = 0; count < HeldCalls::most_calls; ++count) sender.call("geffen", 'a');
  sender.call("geffen", 'b');
  CHECK(sender.sent == "b");
}
