#include "../mesh/pure/relay/sent_calls.hpp"

#include <deque>
#include <memory>
#include <random>

#include "../mesh/pure/relay/call_receipts.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

/// A map-server. Its only state is the record `log`, to which each call adds its text.
struct Server {
  Reports reports;
  Store store;
  Relay relay{reports};
  SentCalls calls{relay, store, reports};
  CallReceipts receipts{relay, store};
  std::uint32_t source = 0;
  int misses = 0;
  const Key log_key{RecordType::world, {}, "log"};

  std::string log() const { return store.contains(log_key) ? Reader(*store.find(log_key)).text(1, 60000) : ""; }
};

/// Three shards, named "0" to "2". A message leaves in the batch that has the records, and can then be lost.
struct World {
  std::unique_ptr<Server> servers[3];
  Store replicas[3];
  std::deque<RelayMessage> due[3];
  std::uint32_t last_source = 0;
  std::int64_t now = 0;
  bool has_bridge = true;
  bool refuses = false;

  explicit World(std::uint8_t trust_class = 0) {
    for (int shard = 0; shard < 3; ++shard) start(shard, trust_class);
  }

  SentCalls::Receivers receivers(int sender, const Destination& to) const {
    SentCalls::Receivers found;
    for (int shard = 0; shard < 3; ++shard) {
      if (to.route == Route::all ? shard == sender : to.target != std::to_string(shard)) continue;
      if (servers[shard]) found.servers[std::to_string(shard)] = servers[shard]->source;
      found.is_complete &= bool(servers[shard]);
    }
    return found;
  }

  void start(int shard, std::uint8_t trust_class = 0, bool trusts_records = true) {
    Server& server = *(servers[shard] = std::make_unique<Server>());
    server.store = replicas[shard];
    server.calls.receivers_of = [this, shard](const Destination& to) { return receivers(shard, to); };
    server.calls.on_missed = [&server](const SentCall&) { ++server.misses; };
    server.relay.serve(Topic::call, [&server](const RelayMessage& call) {
      server.store.put(server.log_key, Writer().text(1, server.log() + Reader(call.body).text(1, 100)));
      return std::to_string(server.log().size());
    });
    Restoration restoration(server.store, server.reports, true, false);
    server.receipts.tick(now);
    server.receipts.restore(restoration);
    server.calls.restore(restoration, 2 * (last_source + 1), trusts_records);
    admit(shard, trust_class);
  }

  /// Also after a broken link, which loses what was on its way.
  void admit(int shard, std::uint8_t trust_class = 0) {
    Server& server = *servers[shard];
    due[shard].clear();
    server.source = ++last_source;
    for (const Topic topic : {Topic::hello, Topic::ready}) {
      server.relay.receive(
          RelayMessage{topic, Route::server, 0, 0, server.source, trust_class, 0, 0, {}, {}, {}}.encoded());
    }
    server.relay.dispatch();
    announce();
  }

  void crash(int shard) {
    servers[shard].reset();
    announce();
  }

  int shard_of(std::uint32_t source) const {
    for (int shard = 0; shard < 3; ++shard) {
      if (servers[shard] && servers[shard]->source == source) return shard;
    }
    return -1;
  }

  void announce() {
    for (auto& server : servers) {
      if (server) server->calls.follow([this](std::uint32_t source) { return shard_of(source) >= 0; });
    }
  }

  Ticket call(int shard, const Destination& to, const std::string& text, bool is_awaited = false) {
    return servers[shard]->calls.add({Topic::call, to, Writer().text(1, text).bytes(), 0, true, false, is_awaited});
  }

  void route(int sender, RelayMessage message) {
    message.source = servers[sender]->source;
    const int named = message.route == Route::map ? message.target[0] - '0' : shard_of(message.target_id());
    const bool arrives = has_bridge && !refuses && named >= 0 && servers[named];
    if (arrives) due[named].push_back(message);
    if (message.route == Route::reply) return;
    const std::uint8_t author = has_bridge ? 0 : Relay::no_bridge;
    due[sender].push_back({Topic::receipt, Route::reply, 0, message.request, 0, author, 0, 0, {}, {}, {arrives, 0}});
  }

  void round(int shard) {
    Server* server = servers[shard].get();
    if (server == nullptr) return;
    for (const RelayMessage& message : std::exchange(due[shard], {})) server->relay.receive(message.encoded());
    server->relay.dispatch();
    server->relay.expire(now);
    server->calls.tick(now);
    server->receipts.tick(now);
    replicas[shard] = server->store;
    Outbox outbox;
    server->relay.move_to(outbox);
    for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
      route(shard, *RelayMessage::decode(Message::take(bytes)->payload));
    }
  }

  void run(std::int64_t time) {
    for (const std::int64_t end = now + time; now < end; now += 50) {
      for (int shard = 0; shard < 3; ++shard) round(shard);
    }
  }
};

}  // namespace

TEST(calls_wait_for_their_shard_and_keep_their_order) {
  World world;
  world.crash(1);
  world.call(0, Destination::map("1"), "a");
  world.call(0, Destination::all(), "b");
  const Ticket last = world.call(0, Destination::map("1"), "c", true);
  world.run(60000);
  CHECK(world.servers[2]->log() == "b" && !world.servers[0]->calls.is_answered(last));
  world.start(1);
  world.run(200);
  CHECK(world.servers[1]->log() == "abc" && world.servers[2]->log() == "b" && world.servers[0]->misses == 0);
  CHECK(world.servers[0]->calls.take(last) == std::vector<std::string>{"3"} && world.servers[0]->store.size() == 0);
}

TEST(a_successor_gets_the_answer_to_a_call_that_has_run) {
  World world;
  const Ticket ticket = world.call(0, Destination::map("1"), "a", true);
  for (const int shard : {0, 1}) world.round(shard);
  for (const int shard : {0, 1}) world.crash(shard), world.start(shard);
  world.run(200);
  world.crash(0);
  world.start(0);
  CHECK(world.servers[1]->log() == "a" && world.servers[0]->calls.take(ticket) == std::vector<std::string>{"1"});
}

TEST(a_reply_waits_for_the_events_of_its_call) {
  World world;
  bool is_running = true;
  world.servers[1]->receipts.is_running = [&](std::uint64_t) { return is_running; };
  const Ticket ticket = world.call(0, Destination::map("1"), "a", true);
  world.run(3 * SentCalls::longest_silence);
  CHECK(!world.servers[0]->calls.is_answered(ticket));
  is_running = false;
  world.run(100);
  CHECK(world.servers[0]->calls.is_answered(ticket) && world.servers[1]->log() == "a");
}

TEST(a_volunteers_call_outlasts_the_bridge_but_not_a_refusal) {
  World world(1);
  world.has_bridge = false;
  world.call(0, Destination::map("1"), "a");
  world.run(60000);
  world.has_bridge = true;
  world.admit(0, 1);
  world.run(200);
  world.refuses = true;
  world.call(0, Destination::map("1"), "b");
  world.run(200);
  CHECK(world.servers[1]->log() == "a" && world.servers[0]->misses == 1);
}

TEST(a_call_to_nowhere_is_over_at_once) {
  World world;
  const Ticket ticket = world.call(0, Destination::map("9"), "a", true);
  CHECK(world.servers[0]->calls.is_answered(ticket) && world.servers[0]->calls.take(ticket).empty());
}

TEST(class_zero_does_not_repeat_a_volunteers_calls) {
  World world;
  world.crash(1);
  world.call(0, Destination::map("1"), "a");
  world.run(100);
  world.crash(0);
  world.start(0, 0, false);
  world.start(1);
  world.run(200);
  CHECK(world.servers[1]->log().empty() && world.servers[0]->reports.take().size() == 1);
}

TEST(the_oldest_call_yields_at_the_limit) {
  World world;
  world.crash(1);
  const Ticket awaited = world.call(0, Destination::map("1"), "a", true);
  for (std::size_t count = 0; count < SentCalls::most_calls; ++count) world.call(0, Destination::map("1"), "b");
  CHECK(world.servers[0]->misses == 1 && world.servers[0]->calls.find(awaited) != nullptr);
}

TEST(receipts_follow_a_player) {
  World world;
  RelayMessage call{Topic::call, Route::character, 0, 5, world.servers[0]->source, 0, 0, 0, {}, little_endian(7), {}};
  call.body = Ticket{9, 1}.encode().text(1, "a").flag(Ticket::is_repeated_field, true).bytes();
  world.due[1].push_back(call);
  world.round(1);
  world.servers[2]->receipts.adopt(Reader(world.servers[1]->receipts.of_character(7).bytes()));
  world.due[2].push_back(call);
  world.round(2);
  CHECK(world.servers[1]->log() == "a" && world.servers[2]->log().empty() && world.due[0].back().body == "1");
}

TEST(each_recorded_call_runs_once_and_in_order_under_random_faults) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    World world;
    std::mt19937 random(seed);
    std::string expected[3];
    for (int step = 0; step < 300; ++step, world.now += 50) {
      const int shard = random() % 3;
      if (!world.servers[shard]) world.start(shard);
      const int target = shard == 0 ? random() % 3 : -1;
      const std::string text = std::to_string(step) + ' ';
      if (target >= 0) world.call(0, target == 0 ? Destination::all() : Destination::map(std::to_string(target)), text);
      for (const int receiver : {1, 2}) expected[receiver] += target == 0 || target == receiver ? text : "";
      world.round(shard);
      const int fault = random() % 12;
      if (fault == 0) world.crash(shard);
      if (fault == 1) world.admit(shard);
    }
    for (int shard = 0; shard < 3; ++shard) {
      if (!world.servers[shard]) world.start(shard);
    }
    world.run(1000);
    for (const int receiver : {1, 2}) CHECK(world.servers[receiver]->log() == expected[receiver]);
    CHECK(world.servers[0]->store.size() == 0 && world.servers[1]->store.size() < 40);
  }
}

TEST(a_question_does_not_wait_for_a_checkpoint) {
  World world;
  world.run(100);
  Server& server = *world.servers[0];
  for (const bool has_effect : {false, true}) {
    server.calls.add({Topic::call, Destination::map("1"), Writer().text(1, "a").bytes(), 0, has_effect});
    CHECK(server.calls.has_attempts() && server.relay.needs_checkpoint() == has_effect);
  }
}

TEST(a_call_that_follows_its_script_takes_effect_once) {
  // The call has not left, is on its way, has taken effect, or is answered.
  for (int steps = 0; steps < 4; ++steps) {
    World world;
    const auto settle = [&world] {
      for (int round = 0; round < 12; ++round) world.round(round % 3);
    };
    const Ticket ticket = world.call(0, Destination::map("2"), "a", true);
    for (int step = 0; step < steps; ++step) world.round(step == 1 ? 2 : 0);
    const std::string carried = world.servers[0]->calls.describe(ticket).bytes();
    world.servers[0]->calls.hand_over(ticket);
    // A later call of the old shard overtakes the repetition.
    world.call(0, Destination::map("2"), "b");
    settle();
    CHECK(world.servers[0]->calls.find(ticket) == nullptr);
    world.servers[1]->calls.adopt(Reader(carried));
    CHECK_THROWS(world.servers[1]->calls.adopt(Reader(carried)));
    world.round(1);
    world.crash(1);
    world.start(1);
    settle();
    CHECK(world.servers[2]->log() == "ab");
    CHECK(world.servers[1]->calls.is_answered(ticket));
    CHECK(world.servers[1]->calls.take(ticket) == std::vector<std::string>{"1"});
  }
}

TEST(an_adopted_call_leaves_the_receipts_of_its_old_shard) {
  World world;
  world.call(0, Destination::map("2"), "a");
  const Ticket ticket = world.call(0, Destination::map("2"), "b", true);
  world.servers[1]->calls.adopt(Reader(world.servers[0]->calls.describe(ticket).bytes()));
  world.servers[0]->calls.hand_over(ticket);
  for (const int shard : {0, 2, 1, 2}) world.round(shard);
  // The old shard has lost the reply to its first call.
  world.admit(0);
  for (int round = 0; round < 12; ++round) world.round(round % 3);
  CHECK(world.servers[2]->log() == "ab");
}
