#include "../mesh/pure/world/world_changes.hpp"

#include <list>

#include "../mesh/pure/world/data_change.hpp"
#include "../mesh/pure/world/instance_list.hpp"
#include "check.hpp"

using namespace mesh;

namespace {

constexpr std::uint64_t scripts = 7, edited_scripts = 9;
const WorldChanges::Cause play{}, everywhere{{}, true}, start_up{WorldChanges::common_group, true};

struct Shard {
  std::uint8_t trust_class;
  Reports reports = {};
  Store store = {};
  Relay relay{reports};
  SharedValues values{relay, store, reports};
  /// What the listener was told to give the game.
  std::map<std::string, std::string> game = {};
  WorldChanges changes{relay, values, reports, [this](const std::string& name) { game[name] = changes.get(name); }};

  explicit Shard(std::uint8_t host_class) : trust_class(host_class) {}

  void make(const std::string& name, const std::string& value, const WorldChanges::Cause& cause) {
    game[name] = value;
    changes.make(name, value, cause, 0);
  }

  void hear(const RelayMessage& message) {
    relay.receive(message.encoded());
    relay.dispatch();
  }
};

/// Orders the writes of class 0, and fails the test at a volunteer's.
struct Mesh {
  std::list<Shard> processes;
  std::vector<Shard*> serving;
  std::map<std::string, RelayMessage> stored;
  std::uint32_t version = 0;

  Shard& load(std::uint8_t trust_class, const Shard* earlier = nullptr) {
    Shard& shard = processes.emplace_back(trust_class);
    if (earlier != nullptr) serving.erase(std::find(serving.begin(), serving.end(), earlier));
    return shard;
  }

  Shard& admit(Shard& shard, std::uint64_t checksum = scripts) {
    shard.hear({Topic::hello, Route::server, 0, 0, 1, shard.trust_class, 0, 0, {}, {}, {}});
    for (const auto& value : stored) shard.hear(value.second);
    shard.hear({Topic::ready, Route::server, 0, 0, 0, 0, 0, 0, {}, {}, {}});
    shard.changes.settle(checksum, "map" + std::to_string(processes.size()));
    serving.push_back(&shard);
    run(0, checksum);
    return shard;
  }

  Shard& start(std::uint8_t trust_class, const std::string& initial_rate, const Shard* earlier = nullptr,
               std::uint64_t checksum = scripts) {
    Shard& shard = load(trust_class, earlier);
    if (!initial_rate.empty()) shard.make("rate", initial_rate, start_up);
    return admit(shard, checksum);
  }

  void run(std::int64_t now = 0, std::uint64_t checksum = scripts) {
    for (Shard* writer : serving) {
      writer->changes.flush(now, checksum);
      Outbox outbox;
      writer->relay.move_to(outbox);
      for (std::string_view bytes = outbox.waiting(); !bytes.empty();) {
        CHECK(writer->trust_class == 0);
        const std::size_t size = read_little_endian(bytes.substr(1));
        RelayMessage message = *RelayMessage::decode(bytes.substr(5, size));
        bytes.remove_prefix(5 + size);
        const auto known = stored.find(message.target);
        const bool is_outdated = known != stored.end() && known->second.request != message.request;
        if (message.topic == Topic::initial_variable && is_outdated) continue;
        message.request = ++version;
        stored[message.target] = message;
        for (Shard* shard : serving) shard->hear(message);
      }
    }
  }
};

}  // namespace

TEST(the_first_start_up_of_class_0_counts_for_all_later_ones) {
  Mesh mesh;
  Shard& early_volunteer = mesh.start(1, "110");
  CHECK(early_volunteer.game["rate"] == "110");
  Shard& first = mesh.start(0, "120");
  Shard& later = mesh.load(0);
  later.make("rate", "130", start_up);
  later.make("only here", "1", start_up);
  mesh.admit(later);
  for (Shard* shard : {&early_volunteer, &first, &later}) CHECK(shard->game["rate"] == "120");
  CHECK(later.game["only here"].empty());
}

TEST(a_change_reaches_successors_until_it_ends) {
  Mesh mesh;
  Shard& first = mesh.start(0, "");
  first.make("rate", "700", play);
  mesh.run();
  Shard& second = mesh.start(0, "", &first);
  CHECK(second.game["rate"] == "700");
  CHECK(second.changes.names("ra") == std::set<std::string>{"rate"});
  second.make("rate", "", play);
  mesh.run();
  // A standby that was loaded during the happy hour.
  Shard& third = mesh.start(0, "700", &second);
  CHECK(third.game["rate"].empty());
  CHECK(third.changes.names("").empty());
}

TEST(edited_scripts_replace_start_up_but_not_play) {
  Mesh mesh;
  Shard& old = mesh.load(0);
  for (const char* name : {"rate", "played", "removed"}) old.make(name, "1", start_up);
  mesh.admit(old).make("played", "2", play);
  mesh.run();
  Shard& edited = mesh.load(0, &old);
  for (const char* name : {"rate", "played"}) edited.make(name, "3", start_up);
  mesh.admit(edited, edited_scripts);
  Shard& other = mesh.start(1, "4", nullptr, edited_scripts);
  for (Shard* shard : {&edited, &other}) {
    CHECK(shard->game["rate"] == "3");
    CHECK(shard->game["played"] == "2");
    CHECK(shard->game["removed"].empty());
  }
}

TEST(a_reload_of_edited_scripts_counts_as_their_start_up) {
  Mesh mesh;
  Shard& first = mesh.start(0, "110");
  first.make("rate", "120", start_up);
  mesh.run(WorldChanges::wait_for_origin, edited_scripts);
  Shard& second = mesh.load(0, &first);
  second.make("only here", "1", start_up);
  CHECK(mesh.admit(second, edited_scripts).game["rate"] == "120");
  CHECK(second.game["only here"].empty());
  CHECK(mesh.start(0, "130", &second).game["rate"] == "130");
}

TEST(a_gms_change_on_a_volunteer_holds_until_class_0_has_written_it) {
  Mesh mesh;
  Shard& home = mesh.start(0, "100");
  Shard& volunteer = mesh.start(1, "100");
  volunteer.make("rate", "700", play);
  home.make("rate", "700", everywhere);
  mesh.run();
  CHECK(volunteer.changes.get("rate") == "700");
  mesh.run(WorldChanges::wait_for_origin);
  CHECK(mesh.start(1, "100").game["rate"] == "700");
  home.make("rate", "200", play);
  mesh.run();
  CHECK(volunteer.game["rate"] == "200");
}

TEST(a_value_that_a_volunteer_has_written_is_no_change) {
  Mesh mesh;
  Shard& home = mesh.start(0, "");
  const std::string body = SharedValue{Writer().text(1, "700").bytes(), 0, 1}.encoded();
  home.hear({Topic::variable, Route::variable, 0, 99, 2, 1, 0, 0, {}, "change\trate", body});
  CHECK(home.game["rate"].empty());
  home.hear({Topic::variable, Route::variable, 0, 100, 2, 0, 0, 0, {}, "change\trate", body});
  CHECK(home.game["rate"] == "700");
}

TEST(a_command_on_every_shard_does_not_undo_what_its_origin_does_next) {
  Mesh mesh;
  Shard& origin = mesh.start(0, "");
  Shard& other = mesh.start(0, "");
  origin.make("drop", "1", play);
  mesh.run();
  other.make("drop", "", everywhere);
  origin.make("drop", "", play);
  origin.make("drop", "2", play);
  mesh.run();
  mesh.run(WorldChanges::wait_for_origin);
  CHECK(origin.game["drop"] == "2");
  CHECK(other.game["drop"] == "2");

  // The origin was a volunteer.
  other.make("drop", "3", everywhere);
  mesh.run(WorldChanges::wait_for_origin);
  CHECK(mesh.start(1, "").game["drop"] == "3");
}

TEST(a_slow_reload_does_not_undo_a_later_change) {
  Mesh mesh;
  Shard& quick = mesh.start(0, "110");
  Shard& slow = mesh.start(0, "110");
  for (Shard* shard : {&quick, &slow}) shard->make("rate", "120", start_up);
  mesh.serving = {&quick};
  mesh.run(WorldChanges::wait_for_origin);
  quick.make("rate", "700", play);
  mesh.run();
  // It writes before it has read what came meanwhile.
  mesh.serving = {&quick, &slow};
  mesh.run(WorldChanges::wait_for_origin);
  slow.hear(mesh.stored.at("change\trate"));
  CHECK(quick.game["rate"] == "700");
  CHECK(slow.game["rate"] == "700");
}

TEST(data_changes_survive_their_encoding) {
  using Kind = DataSubject::Kind;
  for (const DataSubject& subject : {DataSubject::of_flag("Base_Exp_Rate"), DataSubject{Kind::rates},
                                     DataSubject{Kind::drop, 1002, 909}, DataSubject{Kind::item_script, 501, 0}}) {
    CHECK(DataSubject::parse(subject.name())->name() == subject.name());
  }
  CHECK(DataSubject::parse("drop 1002 909")->second == 909);
  for (const char* name : {"", "drop 1002", "drop 1 2 3", "item -1 2", "rates2", "flag Upper"}) {
    CHECK(!DataSubject::parse(name));
  }
  DataChange change{-5, 0, true, true, 3, 2, "{ end; }", {{"flag a", DataChange{}.encoded()}}};
  const DataChange copy = DataChange::decode(change.encoded());
  CHECK(copy.configured == 0 && copy.value == -5 && copy.encoded() == change.encoded());
  CHECK(!DataChange::decode(DataChange{}.encoded()).configured);
}

TEST(each_shard_has_its_own_instance_ids) {
  CHECK(next_instance_id(1, 156, 2001, last_instance_id) == 156);
  CHECK(next_instance_id(156, 156, 2001, last_instance_id) == 156);
  CHECK(next_instance_id(157, 156, 2001, last_instance_id) == 2157);
  CHECK(next_instance_id(1, 0, 2001, last_instance_id) == 2001);
  CHECK(next_instance_id(63534, 2000, 2001, 65535) <= 65535);
  CHECK(next_instance_id(65000, 156, 2001, 65535) == 156);
}

TEST(instance_lists_and_tickets_are_checked) {
  InstanceList list{"alberta", "payon", {{7, {1, 2, 30, 400, 0}}}, {{"1@tower", 812}}, {{9, 150001}}};
  CHECK(InstanceList::decode(Reader(list.encoded()), 4).encoded() == list.encoded());
  CHECK_THROWS(InstanceList::decode(Reader(list.encoded()), 1));
  list.gate = "a_name_too_long";
  CHECK_THROWS(InstanceList::decode(Reader(list.encoded()), 4));
  InstanceTicket::Tickets tickets{{150001, {5, "payon", 7, "1@tower", 50, 355}}};
  CHECK(InstanceTicket::decode(Reader(InstanceTicket::encode(tickets))).at(150001).y == 355);
  tickets[150001].instance = 0;
  CHECK_THROWS(InstanceTicket::decode(Reader(InstanceTicket::encode(tickets))));
}
