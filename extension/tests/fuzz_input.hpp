// Treats bytes as everything that the extension parses without rAthena. Shared by the fuzzer and the unit tests.
#pragma once

#include <cstdlib>
#include <sstream>

#include "../mesh/pure/commands/call.hpp"
#include "../mesh/pure/commands/command_line.hpp"
#include "../mesh/pure/commands/echo.hpp"
#include "../mesh/pure/commands/written_text.hpp"
#include "../mesh/pure/players/dialogue_page.hpp"
#include "../mesh/pure/players/directory.hpp"
#include "../mesh/pure/players/kept_answers.hpp"
#include "../mesh/pure/players/play_frames.hpp"
#include "../mesh/pure/players/storage_loans.hpp"
#include "../mesh/pure/process/fork_request.hpp"
#include "../mesh/pure/process/measures.hpp"
#include "../mesh/pure/records/ledger.hpp"
#include "../mesh/pure/records/message.hpp"
#include "../mesh/pure/records/module.hpp"
#include "../mesh/pure/records/own_fields.hpp"
#include "../mesh/pure/relay/call_receipts.hpp"
#include "../mesh/pure/relay/sent_calls.hpp"
#include "../mesh/pure/reloads/reload_request.hpp"
#include "../mesh/pure/reloads/typed_reload.hpp"
#include "../mesh/pure/scripts/call_site.hpp"
#include "../mesh/pure/scripts/far_sources.hpp"
#include "../mesh/pure/scripts/npc_index.hpp"
#include "../mesh/pure/scripts/renames.hpp"
#include "../mesh/pure/scripts/script_lines.hpp"
#include "../mesh/pure/scripts/script_outlook.hpp"
#include "../mesh/pure/scripts/volunteer_mark.hpp"
#include "../mesh/pure/sql/sql_channel.hpp"
#include "../mesh/pure/sql/sql_statement.hpp"
#include "../mesh/pure/sql/sql_turn.hpp"
#include "../mesh/pure/variables/shared_values.hpp"
#include "../mesh/pure/variables/variable_locks.hpp"
#include "../mesh/pure/variables/variable_use.hpp"
#include "../mesh/pure/world/cell_edits.hpp"
#include "../mesh/pure/world/data_change.hpp"
#include "../mesh/pure/world/instance_list.hpp"
#include "../mesh/pure/world/war.hpp"

namespace fuzz {

inline void expect(bool condition) {
  if (!condition) std::abort();
}

template <typename Action>
void unless_refused(Action action) {
  try {
    action();
  } catch (const mesh::BadRecord&) {
  }
}

/// Reads each field in every way, and checks that what is read survives being written again.
inline void read_fields(const mesh::Reader& value, int depth) {
  for (std::uint32_t field = 1; field <= 4; ++field) {
    try {
      const auto integer = value.integer(field);
      const auto number = value.number(field);
      const mesh::Writer again = mesh::Writer().integer(1, integer).number(2, number);
      expect(mesh::Reader(again.bytes()).integer(1) == integer && mesh::Reader(again.bytes()).number(2) == number);
      expect(value.time(field) >= 0 && value.integer<std::int16_t>(field, -9, 9) >= -9);
      std::tuple<std::int8_t, std::uint16_t> pair;
      value.integers(field, pair);
      expect(std::get<0>(pair) == integer && std::get<1>(pair) == value.integer(field + 1));
    } catch (const mesh::BadRecord&) {
    }
    try {
      for (const mesh::Reader& nested : value.messages(field, depth < 3 ? 4 : 0)) read_fields(nested, depth + 1);
      expect(value.text(field, 24).size() <= 24);
    } catch (const mesh::BadRecord&) {
    }
  }
}

inline void parse_script_state(std::string_view bytes) {
  mesh::Renames renames;
  renames.add("0001#000001", "0002#000001");
  expect(renames.apply(bytes).size() == bytes.size());

  std::vector<mesh::Instruction> code;
  for (const unsigned char byte : bytes) {
    const auto kind = static_cast<mesh::Instruction::Kind>(byte % static_cast<int>(mesh::Instruction::Kind::computed));
    code.push_back({kind, 0, static_cast<std::int32_t>(code.size()) + 1});
  }
  const auto call = mesh::call_ending_at(code, static_cast<std::int32_t>(code.size()));
  expect(!call || call->command.kind == mesh::Instruction::Kind::name);
  unless_refused([&] {
    const std::string page = mesh::DialoguePage::decode(mesh::Reader(bytes)).encode().bytes();
    expect(mesh::DialoguePage::decode(mesh::Reader(page)).encode().bytes() == page);
  });
  const mesh::Steps steps = mesh::steps_of(code, [](const mesh::Instruction& word) {
    constexpr const char* words[] = {"goto",      "callfunc", "jump_zero", "getelementofarray", "setr",
                                     "query_sql", ".a",       "getd",      "getvariableofnpc",  "+"};
    return words[word.next % std::size(words)];
  });
  mesh::Outlook().scan(steps, 0, [&](const std::string&) { return &steps; });
  mesh::VariableUse use;
  for (const mesh::Step& step : steps) use.note(steps, step, "n", [](const std::string& npc) { return npc; });

  mesh::Store store;
  store.load({mesh::RecordType::map, "", ""}, bytes);
  mesh::Reports reports;
  mesh::Restoration restoration(store, reports, true, false);
  mesh::Ledger(store, mesh::RecordType::map, "")
      .restore(restoration, mesh::World::same, [](const std::string&, const std::string&, const mesh::Reader& value) {
        const mesh::CellEdits edits = mesh::CellEdits::decode(value, 100, 50, 10);
        for (const mesh::CellEdit& edit : edits.all()) expect(mesh::CellArea{0, 0, 99, 49}.contains(edit.area));
      });
}

inline void parse_pages(std::string_view bytes) {
  mesh::Reports reports;
  mesh::Store store;
  mesh::Relay relay(reports);
  const mesh::SharedValues values(relay, store, reports);
  const std::string body(bytes.substr(0, mesh::RelayMessage::longest_body));
  relay.receive(
      mesh::RelayMessage{mesh::Topic::variable_pages, mesh::Route::server, 0, 0, 0, 0, 0, 0, {}, {}, body}.encoded());
}

struct Fork {
  std::int16_t grid[2][2];
  unsigned flag : 1;
  double rate;
  char title[4];
  std::map<std::string, std::uint32_t> ticks;
  std::bitset<3> bits;
  std::int32_t timer;
};

struct ForkList {
  template <typename Visit>
  static void each(Visit visit) {
    MESH_FIELD(grid, mesh::meaning::Value);
    MESH_FIELD(flag, mesh::meaning::Value);
    MESH_FIELD(rate, mesh::meaning::Value);
    MESH_FIELD(title, mesh::meaning::Value);
    MESH_FIELD(ticks, mesh::meaning::Tick);
    MESH_FIELD(bits, mesh::meaning::Value);
    MESH_FIELD(timer, mesh::meaning::Timer);
  }
};

inline void parse_own_fields(std::string_view bytes) {
  unless_refused([&] {
    Fork fork{};
    mesh::OwnFields<ForkList>(mesh::Reader(bytes)).apply(fork, {});
    expect(std::memchr(fork.title, 0, sizeof fork.title) != nullptr);
  });
}

inline void parse_war(std::string_view bytes) {
  unless_refused([&] {
    const mesh::War war = mesh::War::decode(mesh::Reader(bytes));
    expect(war.is_running || war.outcome(mesh::War::Request::end, 0, 0) == mesh::War::Outcome::peace);
  });
}

inline void parse_relay(std::string_view bytes) {
  if (const auto message = mesh::RelayMessage::decode(bytes)) expect(message->encoded() == bytes);
  unless_refused([&] {
    const mesh::Call call = mesh::Call::decode(mesh::Reader(bytes));
    const std::string again = call.encode().bytes();
    const mesh::Call copy = mesh::Call::decode(mesh::Reader(again));
    expect(copy.is_within_limits() == call.is_within_limits() && copy.fits("sr?*") == call.fits("sr?*"));
  });
  unless_refused([&] { expect(!mesh::Outcome::decode(mesh::Reader(bytes)).result.is_array()); });
  unless_refused([&] { mesh::RemotePlayer().decode(mesh::Reader(bytes)); });
  unless_refused([&] {
    for (const std::string& packet : mesh::Echo::decode(mesh::Reader(bytes), ~0u)) {
      const bool is_display = mesh::Echo::permits(packet, mesh::Echo::display);
      expect(packet.size() <= 300 || (is_display && mesh::packet_field(packet, 2, 2) == packet.size()));
    }
  });
  if (const auto loan = mesh::StorageMessage::decode(bytes)) expect(loan->encoded() == bytes);
  if (const auto line = mesh::CommandLine::parse(bytes, '@', '#')) expect(line->arguments.size() < bytes.size());
  mesh::NpcIndex index;
  index.add_file(0, bytes);
  index.is_timer_event(bytes);
  for (std::size_t number = 0; number < index.size(); ++number) {
    const mesh::NpcDefinition& definition = index.original_of(*index.at(number));
    expect(definition.start + definition.length <= bytes.size());
  }
  const mesh::FarSources sources(index, [](const std::string& map) { return map != "payon"; });
  expect(sources.changes(0) || sources.rewritten(0, bytes) == bytes);
  if (sources.changes(0)) sources.rewritten(0, bytes);
}

inline void parse_calls(std::string_view bytes) {
  unless_refused([&] { mesh::VolunteerMark::in(mesh::Reader(bytes)); });
  unless_refused([&] { mesh::SqlTurn::decode(mesh::Reader(bytes)).next_repetition(); });
  mesh::Reports reports;
  mesh::Store store;
  mesh::Relay relay(reports);
  mesh::SentCalls calls(relay, store, reports);
  mesh::CallReceipts receipts(relay, store);
  unless_refused([&] {
    const std::string name = mesh::Ticket::in(mesh::Reader(bytes)).value_or(mesh::Ticket()).name();
    for (const char* kind : {"call\t", "receipt\t"}) store.load({mesh::RecordType::world, {}, kind + name}, bytes);
  });
  mesh::Restoration restoration(store, reports, true, false);
  calls.restore(restoration, 1, true);
  receipts.restore(restoration);
  unless_refused([&] { receipts.adopt(mesh::Reader(bytes)); });
  const std::string body(bytes.substr(0, mesh::RelayMessage::longest_body));
  relay.receive(mesh::RelayMessage{mesh::Topic::call, mesh::Route::map, 0, 1, 0, 0, 0, 0, {}, {}, body}.encoded());
  relay.dispatch();
  receipts.tick(1);
}

inline void parse_world(std::string_view bytes) {
  if (const auto subject = mesh::DataSubject::parse(bytes)) expect(subject->name() == bytes);
  unless_refused([&] {
    const std::string again = mesh::DataChange::decode(bytes).encoded();
    expect(mesh::DataChange::decode(again).encoded() == again);
  });
  unless_refused([&] {
    for (const auto& [id, instance] : mesh::InstanceList::decode(mesh::Reader(bytes), 4).instances) {
      expect(id > 0 && instance.mode <= 4);
    }
  });
  unless_refused(
      [&] { expect(mesh::InstanceTicket::decode(mesh::Reader(bytes)).size() <= mesh::InstanceTicket::most); });
}

inline void parse_claim(std::string_view bytes) {
  unless_refused([&] {
    const mesh::VariableSet names = mesh::VariableSet::decode(mesh::Reader(bytes));
    expect(names.covers(names) && names.conflicts(names) == names.has_writes());
  });
}

inline void parse_answer(std::string_view bytes) {
  const auto message = mesh::RelayMessage::decode(bytes);
  if (!message) return;
  unless_refused([&] { expect(mesh::KeptAnswer::decode(*message).bytes.size() + 8 == message->body.size()); });
}

inline void parse_sql(std::string_view bytes) {
  if (const auto proxy = mesh::SqlProxy::parse(bytes)) expect(proxy->port != 0);
  mesh::SqlChannel channel;
  channel.open({});
  std::uint32_t turn = 0;
  const std::uint32_t id = channel.ask(turn, {});
  try {
    channel.receive(bytes);
  } catch (const mesh::BadMessage&) {
  }
  const mesh::SqlAnswer answer = channel.take(id);
  std::string_view cells = answer.text;
  for (std::uint32_t left = answer.rows * answer.columns; left > 0; --left) mesh::SqlAnswer::take_cell(cells);
  expect(answer.kind != mesh::SqlAnswer::Kind::rows || cells.empty());
}

inline void parse_play(std::string_view bytes) {
  std::string_view rest = bytes;
  mesh::Outbox again;
  try {
    while (const auto frame = mesh::PlayFrame::take(rest)) frame->add_to(again);
  } catch (const mesh::BadMessage&) {
  }
  expect(again.waiting() == bytes.substr(0, bytes.size() - rest.size()));
}

inline void parse(std::string_view bytes) {
  parse_play(bytes);
  parse_sql(bytes);
  parse_relay(bytes);
  parse_calls(bytes);
  parse_answer(bytes);
  parse_own_fields(bytes);
  parse_war(bytes);
  parse_world(bytes);
  parse_claim(bytes);
  std::istringstream request{std::string(bytes)};
  if (const auto reload = mesh::ReloadRequest::parse(request)) {
    mesh::ReloadRequest::names(reload->paths, request.str());
  }
  mesh::TypedReloads::subject_of("reload", bytes);
  if (const auto fork = mesh::ForkRequest::parse(bytes)) fork->value_of("--map-config");
  parse_script_state(bytes);
  mesh::is_harmless_sql(bytes);
  expect(mesh::find_written_text(bytes, {0x9a, 4}, bytes.substr(bytes.size() / 2, 2)).size() <= bytes.size());
  mesh::Measures::parse(std::string(bytes));
  mesh::line_of_label(bytes, mesh::ScriptKey(bytes.substr(0, bytes.find('\t'))).text, "OnInit");
  parse_pages(bytes);
  mesh::Store store;
  store.load({mesh::RecordType::boss, "", "whole input"}, bytes);
  try {
    while (const auto message = mesh::Message::take(bytes)) {
      if (message->kind == mesh::MessageKind::put) store.load(message->key, message->payload);
    }
  } catch (const mesh::BadMessage&) {
  }
  mesh::Reports reports;
  mesh::Restoration restoration(store, reports, true, false);
  for (int type = 0; type <= 13; ++type) {
    restoration.each(static_cast<mesh::RecordType>(type),
                     [](const mesh::Key&, const mesh::Reader& value) { read_fields(value, 0); });
  }
  for (const std::string& line : reports.take()) expect(line.size() <= mesh::Reports::longest);
  store.take_all([](const mesh::Key& key, const std::string* value) {
    const std::string encoded = key.encoded();
    std::string_view rest = encoded;
    expect(mesh::Key::take(rest) == key && rest.empty());
    mesh::Outbox().add(mesh::MessageKind::put, encoded, *value);
  });
}

}  // namespace fuzz
