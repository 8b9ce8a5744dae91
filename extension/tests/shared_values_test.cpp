#include "../mesh/pure/variables/variable_offers.hpp"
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
    values.on_variable = [this](auto&, auto&, const std::string& value) { heard.push_back(value); };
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

  std::vector<RelayMessage> messages() {
    Outbox outbox;
    relay.move_to(outbox);
    std::vector<RelayMessage> found;
    for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
      found.push_back(*RelayMessage::decode(Message::take(bytes)->payload));
    }
    return found;
  }

  std::vector<std::string> sent() {
    std::vector<std::string> bodies;
    for (const RelayMessage& message : messages()) bodies.push_back(message.body);
    return bodies;
  }

  /// Before the restore, nothing is dispatched.
  void receive(Topic topic, std::string body = {}) {
    relay.receive(RelayMessage{topic, Route::server, 0, 0, 1, 0, 0, 0, {}, {}, std::move(body)}.encoded());
  }

  void greet() {
    receive(Topic::hello);
    receive(Topic::variable_pages, "\2");
    receive(Topic::ready);
  }

  /// Echoes the writes, except those of `refused`. Returns how many there were.
  std::size_t echo(const std::string& refused = {}) {
    const std::vector<RelayMessage> writes = messages();
    for (RelayMessage message : writes) {
      message.request = 1;
      if (message.target != refused) relay.receive(message.encoded());
    }
    return writes.size();
  }

  void succeed(const Copy& earlier) {
    for (const Key& key : earlier.store.keys(RecordType::world)) values.inherit(key, Reader(*earlier.store.find(key)));
  }
};

std::string value(std::string text, std::uint64_t stamp = 1) {
  return SharedValue{std::move(text), 0, stamp}.encoded();
}

std::string page_item(const std::string& key, const std::string& body) {
  return static_cast<char>(key.size()) + key + little_endian(7) + std::string("\x40\0", 2) +
         little_endian(body.size()).substr(0, 2) + body;
}

}  // namespace

TEST(values_and_pages_arrive_before_the_restore_without_listeners) {
  Copy copy;
  copy.receive(Topic::hello);
  copy.receive(Topic::variable_pages, '\1' + page_item("$a", value("one")));
  copy.receive(Topic::ready);
  CHECK(!copy.values.is_loaded() && copy.messages().at(0).topic == Topic::variable_pages);
  copy.receive(Topic::variable_pages, '\0' + page_item("$b", value("two")));
  copy.receive(Topic::variable_pages, '\2' + page_item("$c", value(std::string(300, 'x'))));
  CHECK(copy.values.is_loaded() && copy.messages().empty() && copy.heard.empty());
  CHECK(copy.values.get("$a") == "one" && copy.values.find("$b")->version == 7 && copy.values.get("$c").size() == 300);
  copy.relay.dispatch();
  CHECK(copy.relay.is_ready());
}

TEST(a_playing_map_server_is_ready_after_the_next_bridges_last_page) {
  Copy copy;
  copy.admit(1, value("old"));
  copy.deliver(Topic::hello, Route::server);
  copy.deliver(Topic::variable_pages, Route::server, 0, '\1' + page_item("$a", value("old")));
  copy.deliver(Topic::ready, Route::server);
  CHECK(!copy.relay.is_ready());
  copy.deliver(Topic::variable_pages, Route::server, 0, '\2' + page_item("$b", value("new")));
  CHECK(copy.relay.is_ready() && copy.heard == std::vector<std::string>({"old", "new"}));
}

TEST(offers_leave_in_groups_and_are_marked_once_the_bridge_has_all) {
  for (const std::string refused : {"", "$list[77]"}) {
    Copy copy;
    VariableOffers offers(copy.values, copy.relay);
    copy.greet();
    for (int index = 0; index < 9000; ++index) copy.values.assume("$list[" + std::to_string(index) + "]", "x");
    std::vector<std::size_t> groups;
    while (!offers.advance(3, "prontera", 5, false)) {
      CHECK(!offers.advance(3, "prontera", 5, false));
      groups.push_back(copy.echo(refused));
    }
    copy.echo();
    CHECK(groups == std::vector<std::size_t>({4001, 4001, 1001}));
    CHECK(offers.has_table(false) == refused.empty() && offers.has_startup("prontera", 5) == refused.empty());
    CHECK(!offers.has_startup("prontera", 6) && !offers.has_startup("geffen", 5));
  }
}

TEST(a_private_table_does_not_stand_for_the_operators) {
  Copy copy;
  VariableOffers offers(copy.values, copy.relay);
  copy.greet();
  CHECK(offers.advance(3, "prontera", 5, true) && copy.echo() == 1);
  CHECK(offers.has_table(true) && !offers.has_table(false));
}

TEST(an_edit_of_the_table_replaces_a_value_from_play_once_per_start) {
  Copy copy;
  VariableOffers offers(copy.values, copy.relay);
  copy.admit(1, SharedValue{"played", 0, 1}.encoded());
  offers.begin_edits(7);
  offers.edit("$a", "edited");
  CHECK(!offers.advance(5, "prontera", 5, false) && !offers.has_edits(7));
  copy.echo();
  CHECK(offers.advance(5, "prontera", 5, false) && copy.values.get("$a") == "edited");
  CHECK(offers.has_edits(7) && !offers.has_edits(9));
}

TEST(an_edited_start_up_value_yields_to_a_change_during_play) {
  Copy copy;
  VariableOffers offers(copy.values, copy.relay);
  copy.admit(1, SharedValue{"initial", 3, 1}.encoded());
  offers.renew("$a", "edited", 5);
  CHECK(!offers.advance(5, "prontera", 5, false) && copy.messages().at(0).request == 1);
  Copy late;
  VariableOffers late_offers(late.values, late.relay);
  late.admit(1, SharedValue{"initial", 3, 1}.encoded());
  late_offers.renew("$a", "edited", 5);
  late.order(2, value("played"));
  late_offers.advance(5, "prontera", 5, false);
  for (const RelayMessage& message : late.messages()) CHECK(message.target != "$a");
}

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

TEST(a_write_whose_echo_was_lost_does_not_replace_a_later_one) {
  Copy copy;
  copy.admit(1, value("earlier"));
  copy.values.write("$a", "own");
  copy.sent();
  copy.admit(3, value("later", UINT64_MAX));
  CHECK(copy.sent().empty() && copy.heard.back() == "later" && !copy.values.has_unconfirmed());
}

TEST(a_write_replaces_the_value_that_it_has_seen_whatever_the_clocks_say) {
  Copy copy;
  copy.admit(1, value("earlier", UINT64_MAX));
  copy.values.write("$a", "own");
  const std::vector<std::string> lost = copy.sent();
  copy.admit(1, value("earlier", UINT64_MAX));
  CHECK(copy.sent() == lost && copy.values.get("$a") == "own");
}

TEST(an_echoed_write_that_the_next_bridge_lacks_is_repeated) {
  Copy copy;
  copy.admit(1, value("earlier"));
  copy.values.write("$a", "own");
  const std::vector<std::string> write = copy.sent();
  copy.order(2, write.at(0));
  copy.admit(1, value("earlier"));
  CHECK(copy.sent() == write && copy.values.get("$a") == "own" && copy.heard == std::vector<std::string>{"earlier"});
  copy.order(2, write.at(0));
  copy.admit(2, write.at(0));
  CHECK(copy.sent().empty() && !copy.values.has_unconfirmed());
}

TEST(an_echoed_write_yields_to_a_later_one_with_a_slow_clock_or_a_reused_version) {
  for (const auto& [version, stamp] : {std::pair<std::uint32_t, std::uint64_t>{6, 1}, {2, UINT64_MAX}}) {
    Copy copy;
    copy.admit(1, value("earlier"));
    copy.values.write("$a", "own");
    copy.order(5, copy.sent().at(0));
    copy.admit(version, value("later", stamp));
    CHECK(copy.sent().empty() && copy.heard.back() == "later");
  }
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
