// The codec, the store and the restoration of records.
#include <random>

#include "../mesh/pure/records/module_list.hpp"
#include "check.hpp"
#include "fuzz_input.hpp"

using namespace mesh;
using namespace std::string_literals;

namespace {

Key item(const std::string& name, const std::string& map = "prontera") { return {RecordType::ground_item, map, name}; }

std::vector<std::string> changes(Store& store) {
  std::vector<std::string> lines;
  store.take_changes([&](const Key& key, const std::string* value) {
    lines.push_back(value != nullptr ? key.name + "=" + value->substr(0, 8) : "-" + key.name);
  });
  return lines;
}

using Lines = std::vector<std::string>;

}  // namespace

TEST(values_use_the_protocol_buffers_wire_format) {
  CHECK(Writer().number(1, 150).text(2, "ab").integer(3, -2).bytes() == "\x08\x96\x01\x12\x02\x61\x62\x18\x03");
  CHECK(Writer().number(1, 0).text(2, "").flag(3, false).empty());
}

TEST(extreme_numbers_survive) {
  for (const std::int64_t number : {INT64_MIN, std::int64_t{-1}, std::int64_t{0}, std::int64_t{128}, INT64_MAX}) {
    const Writer value = Writer().integer(1, number).number(2, static_cast<std::uint64_t>(number));
    CHECK(Reader(value.bytes()).integer(1) == number);
    CHECK(Reader(value.bytes()).number(2) == static_cast<std::uint64_t>(number));
  }
}

TEST(a_tuple_takes_consecutive_fields_and_checks_each_type) {
  const Writer value = Writer().integers(3, std::make_tuple(-1, 0, 300));
  CHECK(value.bytes() == Writer().integer(3, -1).integer(5, 300).bytes());
  std::tuple<std::int8_t, int, std::uint16_t> wide{7, 7, 7};
  Reader(value.bytes()).integers(3, wide);
  CHECK(wide == std::make_tuple(-1, 0, 300));
  CHECK_THROWS(Reader(value.bytes()).integers(5, std::tuple<std::uint8_t>()));
}

TEST(lists_keep_their_order_and_unknown_fields_are_skipped) {
  Writer value;
  value.message(1, Writer().number(1, 7)).text(999, "new").message(1, Writer()).message(1, Writer().number(1, 9));
  const std::vector<Reader> list = Reader(value.bytes()).messages(1, 3);
  CHECK(list.size() == 3 && list[0].number(1) == 7 && list[1].number(1) == 0 && list[2].number(1) == 9);
  CHECK_THROWS(Reader(value.bytes()).messages(1, 2));
}

TEST(malformed_values_are_refused) {
  for (const std::string& bytes : {"\x08"s, "\x08\x80"s, "\x00\x01"s, "\x0d\x01\x02\x03\x04"s, "\x0a\x05\x61"s,
                                   "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02"s,
                                   "\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"s, "\x88\x80\x80\x80\x80\x10\x01"s}) {
    CHECK_THROWS(Reader{bytes});
  }
}

TEST(fields_are_checked_against_type_and_range) {
  Writer bytes;
  bytes.number(1, 40000).integer(2, -129).text(3, "a\0b"s).text(4, "long").number(5, 1ull << 62);
  const Reader value(bytes.bytes());
  CHECK(value.number<std::uint16_t>(1) == 40000 && value.integer<std::int16_t>(2) == -129);
  CHECK_THROWS(value.number<std::int16_t>(1));
  CHECK_THROWS(value.number<std::int16_t>(1, 0, 50000));
  CHECK_THROWS(value.integer<std::int8_t>(2));
  CHECK_THROWS(value.flag(1));
  CHECK_THROWS(value.text(3, 9));
  CHECK_THROWS(value.text(4, 3));
  CHECK_THROWS(value.number(4));
  CHECK_THROWS(value.bytes(1));
  CHECK_THROWS(value.time(5));
  CHECK_THROWS(value.number(6, 1, 9));
}

TEST(only_net_changes_are_sent) {
  Store store;
  store.load(item("old"), "1");
  store.load(item("same"), "1");
  store.put(item("same"), "1");
  store.put(item("brief"), "1");
  store.erase(item("brief"));
  store.put(item("new"), "1");
  store.put(item("new"), "2");
  store.put(item("old"), "2");
  store.erase(item("old"));
  CHECK(changes(store) == Lines{"-old", "new=2"});
  CHECK(changes(store).empty());
}

TEST(a_record_that_is_erased_twice_between_batches_is_still_erased) {
  Store store;
  store.load(item("a"), "1");
  store.erase(item("a"));
  store.put(item("a"), "2");
  store.erase(item("a"));
  CHECK(changes(store) == Lines{"-a"} && store.bytes() == 0);
}

TEST(an_oversized_record_erases_its_older_value) {
  Store store;
  store.load(item("a"), "1");
  CHECK(!store.put(item("a"), std::string(Store::longest_value + 1, 'x')));
  CHECK(!store.put(item(std::string(256, 'n')), "1"));
  store.load(item("b"), std::string(Store::longest_value + 1, 'x'));
  CHECK(changes(store) == Lines{"-a", "-b"});
  Reports reports;
  store.measure(reports);
  CHECK(store.size() == 0 && reports.take() == Lines{"Beyond a limit: the ground item record '" + std::string(60, 'n') +
                                                     "' on prontera has more than 60,000 bytes, and is not kept"});
}

TEST(a_full_store_refuses_new_records_until_there_is_room) {
  Store store;
  const std::string value(Store::longest_value, 'x');
  int count = 0;
  while (store.put(item(std::to_string(count)), value)) ++count;
  CHECK(count == 279 && store.bytes() <= Store::most_bytes);
  CHECK(store.put(item("0"), std::string(Store::longest_value, 'y')));
  store.erase(item("1"));
  CHECK(store.put(item("more"), value));
}

TEST(a_store_near_its_limit_names_the_largest_array) {
  Store store;
  Reports reports;
  const auto fill = [&](int first, int end) {
    for (int index = first; index < end; ++index) {
      store.put({RecordType::npc, "", "var\tnShop\t.list[" + std::to_string(index) + "]"}, std::string(10000, 'x'));
    }
    store.put(item("a"), std::string(20000, 'x'));
    store.measure(reports);
  };
  const std::string subject = "a shard's map state, of which the largest part is the NPC record 'var nShop .list'";
  fill(0, 1300);
  CHECK(reports.take(0).empty());
  fill(1300, 1400);
  CHECK(reports.take(0) ==
        Lines{"Near a limit: " + std::to_string(store.bytes()) + " of 16777216 bytes for " + subject});
  fill(1400, 1700);
  CHECK(reports.take(1) == Lines{"Beyond a limit: 200,000 records or 16 MiB are too few for " + subject});
  CHECK(reports.take(Reports::near_interval).size() == 1);
}

TEST(keys_are_listed_by_type_and_map) {
  Store store;
  for (const Key& key : {item("b"), item("a"), item("c", "geffen"), Key{RecordType::variable, "", "$x"}}) {
    store.put(key, "1");
  }
  CHECK(store.keys(RecordType::ground_item).size() == 3);
  CHECK(store.keys(RecordType::ground_item, "prontera") == std::vector<Key>{item("a"), item("b")});
}

TEST(a_bad_record_is_dropped_and_reported_while_the_others_apply) {
  Store store;
  store.load(item("cut\x1b[2J"), "\x08");
  store.load(item("good"), "\x08\x05");
  store.load(item("large"), "\x08\x7f");
  store.load(item("nul\0"s), "\x08\x05");
  Reports reports;
  Restoration restoration(store, reports, true, false);
  std::uint64_t total = 0;
  restoration.each(RecordType::ground_item, [&](const Key&, const Reader& value) { total += value.number(1, 1, 9); });
  CHECK(total == 5 && restoration.applied() == 1 && restoration.dropped() == 3);
  CHECK(changes(store).size() == 3 && store.size() == 1);
  CHECK(reports.take().front() == "Dropped ground item record 'cut?[2J' on prontera: truncated number");
}

TEST(a_flood_of_reports_is_counted) {
  Reports reports;
  for (int index = 0; index < 1000; ++index) reports.add(std::string(5000, 'x'));
  const Lines lines = reports.take();
  CHECK(lines.size() == 21 && lines.front().size() == 300 && lines.back() == "980 more warnings were omitted");
  CHECK(reports.take().empty());
}

TEST(damaged_input_never_breaks_the_parsers) {
  Outbox outbox;
  const Writer value = Writer().integer(1, -5).message(2, Writer().text(1, "name").number(3, 1 << 20)).number(4, 9);
  for (const char* name : {"a", "b"}) outbox.add(MessageKind::put, item(name).encoded(), value.bytes());
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string bytes(round % 2 == 0 ? outbox.waiting() : value.bytes());
    for (int edit = 0; edit <= round % 3; ++edit) bytes[random() % bytes.size()] = static_cast<char>(random());
    fuzz::parse(std::string_view(bytes).substr(0, round % 5 == 0 ? random() % bytes.size() : bytes.size()));
  }
}

TEST(modules_run_by_stage_and_then_by_row) {
  ModuleList modules;
  const Module* third = &modules.add<Module>(ModuleStage::locks);
  const Module* first = &modules.add<Module>(ModuleStage::sql);
  const Module* fourth = &modules.add<Module>(ModuleStage::locks);
  const Module* second = &modules.add<Module>(ModuleStage::state);
  std::vector<const Module*> order;
  for (const auto& module : modules) order.push_back(module.get());
  CHECK(order == std::vector{first, second, third, fourth});
}

TEST(a_round_calls_only_the_modules_that_override_its_hooks) {
  struct Early : Module {
    void before_timers(std::int64_t) override {}
  };
  struct Both : Early {
    bool before_commit() override { return false; }
  };
  ModuleList modules;
  Module* third = &modules.add<Early>(ModuleStage::locks);
  modules.add<Module>(ModuleStage::sql);
  Module* first = &modules.add<Both>(ModuleStage::sql);
  Module* second = &modules.add<Early>(ModuleStage::state);
  CHECK(modules.before_timers == std::vector{first, second, third});
  CHECK(modules.after_timers.empty() && modules.before_commit == std::vector{first});
}
