// The function through which most of `Forwarding` is compiled. Only one unit includes it.
#pragma once

#include "forwarding.hpp"

namespace mesh {

void Forwarding::install() {
  start_up_answers.install();
  const ScriptCommand entry = Hook<ScriptCommand>::bind([this](script_state* st) { return dispatch(st); });
  for (const CommandRow& row : script_command_rows) {
    if (row.kind == CommandRow::Class::local || row.method == CommandRow::Method::custom) continue;
    ScriptCommand* slot = script_command_slot(row.name);
    if (slot == nullptr) continue;
    Command& command = commands_[row.name];
    if (command.rows.empty()) {
      command.local = {row.name, script_command_signature(slot), std::exchange(*slot, entry)};
    }
    command.rows.push_back(&row);
  }
  for (const Topic topic : {Topic::call, Topic::trusted_call}) {
    context.relay.serve(topic, [this](const RelayMessage& message) {
      const Call call = Call::decode(Reader(message.body));
      return EventCallers::serve(message, [&] { return execute(call, message); }).encode().bytes();
    });
  }
  start_up.install([this](const Call& call, const RelayMessage& from) { return execute(call, from).is_found; });
}

}  // namespace mesh
