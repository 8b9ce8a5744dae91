#include "../mesh/pure/variables/variable_locks.hpp"

#include <deque>
#include <random>

#include "../mesh/pure/variables/shared_values.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

VariableSet writing(std::initializer_list<const char*> written, std::initializer_list<const char*> read = {}) {
  VariableSet set;
  for (const char* name : written) set.add(name, true);
  for (const char* name : read) set.add(name, false);
  return set;
}

struct Shard {
  Reports reports;
  Relay relay{reports};
  VariableLocks locks{relay, reports};
  VariableSet in_use;
  std::uint8_t trust_class = 0;
  /// Its messages, and those for it, that are on their way.
  std::deque<RelayMessage> sent, due;
  bool announces = false;
  bool awaits_others = false;
  bool is_frozen = false;
  bool is_cut_off = false;
};

/// Three shards, and a bridge that orders and keeps their claims.
struct World {
  Shard shards[3];
  std::map<std::pair<std::uint32_t, std::string>, RelayMessage> kept;
  std::int64_t now = 0;
  int messages = 0;

  World() {
    for (std::uint32_t index = 0; index < 3; ++index) admit(index);
    run(10);
  }

  void admit(std::uint32_t index) {
    const auto greeting = [&](Topic topic) {
      return RelayMessage{topic, Route::server, 0, 0, index + 1, shards[index].trust_class, 0, 0, {}, {}, {}};
    };
    shards[index].due.push_back(greeting(Topic::hello));
    for (const auto& entry : kept) shards[index].due.push_back(entry.second);
    shards[index].due.push_back(greeting(Topic::ready));
  }

  /// One round of a shard's main loop. `scripts` runs between the messages and the yield.
  void round(Shard& shard, std::size_t most_messages, const std::function<void()>& scripts = [] {}) {
    for (; most_messages > 0 && !shard.due.empty() && !shard.is_cut_off; --most_messages, shard.due.pop_front()) {
      shard.relay.receive(shard.due.front().encoded());
    }
    shard.relay.dispatch();
    scripts();
    if (shard.announces) shard.locks.announce("map", shard.in_use, shard.awaits_others);
    shard.locks.yield(shard.in_use);
    shard.locks.maintain(now);
    Outbox outbox;
    shard.relay.move_to(outbox);
    for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
      shard.sent.push_back(*RelayMessage::decode(Message::take(bytes)->payload));
    }
  }

  void route(std::uint32_t index) {
    Shard& sender = shards[index];
    if (sender.sent.empty() || sender.is_cut_off) return;
    RelayMessage message = sender.sent.front();
    sender.sent.pop_front();
    ++messages;
    message.source = index + 1;
    message.trust_class = sender.trust_class;
    if (message.route == Route::server) return shards[message.target_id() - 1].due.push_back(message);
    kept[{index, message.target}] = message;
    if (message.body.empty()) kept.erase({index, message.target});
    if (message.request != 0) {
      sender.due.push_back({Topic::receipt, Route::server, 0, message.request, 0, 0, 0, 0, {}, {}, {2, 0}});
    }
    for (Shard& other : shards) {
      if (&other != &sender) other.due.push_back(message);
    }
  }

  /// In steps of 10 ms, each of which is one way through the bridge.
  void run(std::int64_t time, const std::function<void(Shard&)>& scripts = [](Shard&) {}) {
    for (const std::int64_t end = now + time; now < end; now += 10) {
      for (Shard& shard : shards) {
        if (!shard.is_frozen) round(shard, SIZE_MAX, [&] { scripts(shard); });
      }
      for (std::uint32_t index = 0; index < 3; ++index) {
        for (std::size_t left = shards[index].sent.size(); left > 0; --left) route(index);
      }
    }
  }

  /// How long a script waits, or -1 if it is longer than `limit`.
  std::int64_t wait(int index, const VariableSet& names, std::int64_t limit = 20000) {
    std::int64_t waited = -1;
    for (const std::int64_t start = now; waited < 0 && now - start <= limit;) {
      run(10, [&](Shard& shard) {
        if (&shard == &shards[index] && shard.locks.acquire(names, now)) waited = now - start;
      });
    }
    return waited;
  }
};

}  // namespace

TEST(a_pattern_stands_for_the_names_with_its_beginning) {
  const VariableSet set = writing({"$score*"}, {"$open"});
  CHECK(set.covers("$score12", true) && set.covers("$score1*", true) && !set.covers("$sco*", false));
  CHECK(set.covers("$open", false) && !set.covers("$open", true) && !set.covers("$opening", false));
  CHECK(set.conflicts("$s*", false) && set.conflicts("$o*", true) && !set.conflicts("$o*", false));
  CHECK(VariableSet::decode(Reader(set.encoded())).names() == set.names());
  CHECK_THROWS(VariableSet::decode(Reader(Writer().text(1, "zeny").bytes())));
  CHECK(VariableSet::name_of(".nA[1]\t.b[2]") == ".nA[1]\t.b" && VariableSet::name_of("$a[2]") == "$a");
}

TEST(a_lock_stays_with_its_holder_and_moves_in_one_round_trip) {
  World world;
  CHECK(world.wait(0, writing({"$a", "$b"})) == 10);
  world.run(1000);
  const int messages = world.messages;
  CHECK(world.wait(0, writing({"$a"})) == 0 && world.messages == messages);
  CHECK(world.wait(1, writing({"$a"})) == 20);
  CHECK(world.wait(0, writing({"$b"})) == 0 && world.wait(0, writing({"$a"})) == 20);
}

TEST(readers_share_a_lock) {
  World world;
  world.wait(0, writing({"$a"}, {"$open"}));
  world.wait(1, writing({"$b"}, {"$open"}));
  CHECK(world.wait(0, writing({"$a"}, {"$open"})) == 0);
  world.shards[1].in_use = writing({}, {"$open"});
  CHECK(world.wait(2, writing({"$open"}), 1000) < 0);
  world.shards[1].in_use = {};
  CHECK(world.wait(2, writing({"$open"})) == 10);
}

TEST(handovers_leave_no_claims_behind) {
  World world;
  for (int turn = 0; turn < 50; ++turn) world.wait(turn % 2, writing({"$a"}, {"$open"}));
  CHECK(world.kept.size() <= 3);
}

TEST(a_new_map_server_learns_the_claims) {
  World world;
  world.wait(0, writing({"$a"}));
  world.shards[0].in_use = writing({"$a"});
  world.admit(1);
  CHECK(world.wait(1, writing({"$a"}), 1000) < 0);
}

TEST(a_volunteer_cannot_keep_a_lock) {
  World world;
  world.shards[0].trust_class = 1;
  world.shards[0].in_use = writing({"$a", "$b"});
  world.wait(0, writing({"$a"}));
  world.wait(0, writing({"$b"}));
  const std::int64_t first = world.wait(1, writing({"$a"}));
  CHECK(first >= VariableLocks::volunteer_patience && first < VariableLocks::volunteer_patience + 100);
  CHECK(world.shards[1].locks.is_fenced(1, "$a") && !world.shards[1].locks.is_fenced(1, "$b"));
  CHECK(!world.shards[1].locks.is_fenced(3, "$a") && !world.shards[1].reports.take().empty());
  const std::int64_t second = world.wait(1, writing({"$b"}));
  CHECK(second >= VariableLocks::short_patience && second < VariableLocks::volunteer_patience / 2);
  world.shards[0].in_use = {};
  world.run(100);
  CHECK(!world.shards[1].locks.is_fenced(1, "$a"));
}

TEST(a_volunteer_cannot_keep_giving_locks_up_late) {
  World world;
  world.shards[0].trust_class = 1;
  const auto is_served_in_time = [&] {
    world.wait(0, writing({"$*"}));
    world.shards[0].in_use = writing({"$*"});
    const bool is_served = world.wait(1, writing({"$a"}), 2900) >= 0;
    world.shards[0].in_use = {};
    world.run(100);
    return is_served;
  };
  CHECK(!is_served_in_time());
  CHECK(is_served_in_time() && !world.shards[1].reports.take().empty());
  world.wait(0, writing({"$*"}));
  world.shards[0].in_use = writing({"$*"});
  CHECK(world.wait(1, writing({"$a"})) < 2 * VariableLocks::short_patience + 100);
}

TEST(a_volunteer_that_has_stood_still_does_not_trust_its_locks) {
  World world;
  world.shards[0].trust_class = 1;
  world.admit(0);
  world.wait(0, writing({"$a"}));
  world.shards[0].is_frozen = true;
  CHECK(world.wait(1, writing({"$a"})) >= VariableLocks::volunteer_patience);
  CHECK(!world.shards[0].locks.acquire(writing({"$a"}), world.now));
  world.shards[0].is_frozen = false;
  CHECK(world.wait(0, writing({"$a"})) > 0);
}

TEST(class_zero_keeps_a_lock_for_as_long_as_it_needs_it) {
  World world;
  world.wait(0, writing({"$a"}));
  world.shards[0].in_use = writing({"$a"});
  CHECK(world.wait(1, writing({"$a"}), 60000) < 0);
  world.shards[0].in_use = {};
  CHECK(world.wait(1, writing({"$a"})) == 10);
}

TEST(a_waiting_run_keeps_its_lock_until_its_shard_is_back) {
  World world;
  world.shards[0].announces = true;
  world.wait(0, writing({"$a", "$idle"}));
  world.shards[0].in_use = writing({"$a"});
  world.run(100);
  // A new bridge, which knows no claims.
  world.shards[0].is_frozen = true;
  world.kept.clear();
  world.admit(1);
  CHECK(world.wait(1, writing({"$idle"})) > 0 && world.wait(1, writing({"$a"}), 5000) < 0);
  world.shards[0].is_frozen = false;
  world.admit(0);
  CHECK(world.wait(1, writing({"$a"}), 5000) < 0);
  world.shards[0].in_use = {};
  CHECK(world.wait(1, writing({"$a"})) > 0);
}

TEST(a_new_bridge_grants_no_lock_until_the_last_holder_is_back) {
  for (const bool returns : {true, false}) {
    World world;
    world.wait(0, writing({"$a"}));
    world.run(VariableLocks::longest_doubt);
    world.shards[0].is_frozen = true;
    world.kept.clear();
    for (const int index : {1, 2}) {
      world.shards[index].locks.do_all_serve = [&] { return !world.shards[0].is_frozen; };
      world.admit(index);
    }
    CHECK(world.wait(1, writing({"$a"}), 1000) < 0 && world.wait(2, writing({"$a"}), 1000) < 0);
    CHECK(world.kept.count({1, "lock\t1"}) == 1 && world.kept.size() == 1);
    world.shards[0].is_frozen = !returns;
    if (returns) world.admit(0);
    const std::int64_t waited = world.wait(2, writing({"$a"}));
    CHECK(returns ? waited == 20 : waited > 10000 && waited < VariableLocks::longest_doubt);
  }
}

TEST(a_lock_waits_as_long_as_an_owner_is_cut_off) {
  World world;
  Shard& waiter = world.shards[1];
  const auto tell = [&](char is_cut_off) {
    waiter.due.push_back({Topic::owner_cut_off, Route::server, 0, 0, 0, 0, 0, 0, {}, {}, {is_cut_off}});
  };
  waiter.locks.do_all_serve = [] { return false; };
  tell(1);
  CHECK(world.wait(1, writing({"$a"}), 4 * VariableLocks::longest_doubt) < 0);
  tell(0);
  const std::int64_t waited = world.wait(1, writing({"$a"}));
  CHECK(waited > VariableLocks::longest_doubt - 100 && waited <= VariableLocks::longest_doubt);
}

TEST(the_variables_of_an_ended_map_server_wait_for_its_successor) {
  World world;
  Shard& holder = world.shards[0];
  holder.announces = true;
  world.shards[1].locks.do_all_serve = [&] { return !holder.is_frozen; };
  world.wait(0, writing({"$a"}));
  world.wait(2, writing({"$other"}));
  world.run(VariableLocks::longest_doubt);
  holder.is_frozen = true;
  for (auto [key, withdrawal] : world.kept) {
    withdrawal.body.clear();
    withdrawal.request = 0;
    if (key.first == 0) holder.sent.push_front(withdrawal);
  }
  // The waiting script gets a round after each message.
  while (!holder.sent.empty()) {
    const auto later = std::exchange(holder.sent, {holder.sent.front()});
    CHECK(world.wait(1, writing({"$a"}), 100) < 0);
    holder.sent.assign(later.begin() + 1, later.end());
  }
  CHECK(world.wait(1, writing({"$a"}), 5000) < 0 && world.wait(1, writing({"$other"}), 100) > 0);
  holder.is_frozen = false;
  world.admit(0);
  CHECK(world.wait(1, writing({"$a"})) == 0);
}

TEST(the_end_of_a_use_asks_for_a_checkpoint) {
  Shard shard;
  CHECK(!shard.locks.yield(writing({"$a"})) && !shard.locks.yield(writing({"$a"}, {"$b"})));
  CHECK(shard.locks.yield(writing({"$a"})) && !shard.locks.yield(writing({"$a"})));
  CHECK(shard.locks.yield({}) && !shard.locks.yield({}));
}

TEST(a_claim_that_its_shard_has_forgotten_is_withdrawn) {
  World world;
  world.round(world.shards[0], 0, [&] { world.shards[0].locks.acquire(writing({"$a"}), world.now); });
  world.admit(0);
  world.run(100);
  CHECK(world.kept.size() == 1);
  const std::int64_t waited = world.wait(1, writing({"$a"}));
  CHECK(waited > 0 && waited < 1000);
}

TEST(a_lock_ends_when_another_map_server_has_the_map) {
  World world;
  world.shards[0].announces = true;
  world.shards[0].in_use = writing({"$a"});
  CHECK(world.wait(1, writing({"$a"}), 1000) < 0);
  world.shards[1].locks.is_taken_over = [](const std::string& map, std::uint32_t) { return map == "map"; };
  CHECK(world.wait(1, writing({"$a"})) == 0);
}

TEST(a_shard_that_is_cut_off_has_only_its_own_locks) {
  World world;
  world.wait(0, writing({"$theirs"}));
  world.wait(1, writing({"$own"}));
  world.shards[1].is_cut_off = true;
  CHECK(world.wait(1, writing({"$own"})) == 0 && world.wait(1, writing({"$free"})) < 0);
  CHECK(world.wait(1, writing({"$theirs"})) < 0 && world.shards[1].locks.is_cut_off(world.now));
  world.shards[1].is_cut_off = false;
  CHECK(world.wait(1, writing({"$theirs"})) > 0 && !world.shards[1].locks.is_cut_off(world.now));
}

TEST(a_lock_does_not_expire_while_the_bridge_is_silent) {
  World world;
  world.wait(0, writing({"$a"}));
  world.shards[0].in_use = writing({"$a"});
  world.wait(1, writing({"$a"}), 100);
  world.shards[1].is_cut_off = true;
  CHECK(world.wait(1, writing({"$a"})) < 0 && world.shards[1].locks.is_cut_off(world.now));
}

TEST(an_event_does_not_queue_behind_a_claim_that_waits_for_its_caller) {
  for (const int rival : {1, 2}) {
    World world;
    Shard& caller = world.shards[0];
    world.wait(0, writing({"$lent"}));
    caller.in_use = writing({"$lent"});
    caller.announces = caller.awaits_others = true;
    CHECK(world.wait(rival, writing({"$lent", "$own"}), 100) < 0);
    bool has_event_run = false;
    world.run(200, [&](Shard& shard) {
      if (&shard == &world.shards[rival]) CHECK(!shard.locks.acquire(writing({"$lent", "$own"}), world.now));
      if (&shard == &world.shards[1]) has_event_run |= shard.locks.acquire(writing({"$own"}), world.now);
    });
    CHECK(has_event_run);
    caller.in_use = {};
    CHECK(world.wait(rival, writing({"$lent", "$own"})) >= 0);
  }
}

TEST(random_runs_never_overlap_and_all_finish) {
  constexpr const char* names[] = {"$a", "$b", "$c1", "$c2", "$c*"};
  for (unsigned seed = 0; seed < 20; ++seed) {
    World world;
    std::mt19937 random(seed);
    VariableSet wanted[3];
    int finished[3] = {};
    for (int step = 0; step < 3000; ++step, ++world.now) {
      const std::uint32_t index = random() % 3;
      Shard& shard = world.shards[index];
      for (unsigned count = random() % 4; count > 0; --count) world.route(random() % 3);
      world.round(shard, random() % 8, [&] {
        if (!shard.in_use.empty() && random() % 2 == 0) return;
        shard.in_use = {};
        for (int count = wanted[index].empty() ? 2 : 0; count > 0; --count) {
          wanted[index].add(names[random() % 5], random() % 2);
        }
        if (!shard.locks.acquire(wanted[index], world.now)) return;
        for (const Shard& other : world.shards) CHECK(!other.in_use.conflicts(wanted[index]));
        shard.in_use = std::exchange(wanted[index], {});
        ++finished[index];
      });
    }
    for (int index = 0; index < 3; ++index) CHECK(finished[index] > 30 && world.shards[index].reports.take().empty());
  }
}

TEST(a_fenced_write_is_undone) {
  Reports reports;
  Store store;
  Relay relay(reports);
  SharedValues values(relay, store, reports);
  values.is_fenced = [](const RelayMessage& write) { return write.source == 2; };
  const auto order = [&](std::uint32_t source, const char* value) {
    const std::string body = SharedValue{value}.encoded();
    relay.receive(RelayMessage{Topic::variable, Route::variable, 0, source, source, 0, 0, 0, {}, "$a", body}.encoded());
    relay.dispatch();
  };
  order(1, "current");
  order(2, "late");
  CHECK(values.get("$a") == "current" && values.has_unconfirmed());
}
