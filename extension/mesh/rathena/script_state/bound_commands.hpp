// `@` commands that scripts have bound to their events.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../access/wrap.hpp"
#include "../scripts/places.hpp"

namespace mesh {

class BoundCommands {
 public:
  void install() {
    before_script_commands({"bindatcmd", "unbindatcmd"}, [this](script_state*) { touch(); });
  }

  void touch() { is_touched_ = true; }

  void collect(Origin origin) {
    if (!std::exchange(is_touched_, false)) return;
    std::set<std::string> unbound = std::exchange(recorded_, {});
    for (int32 index = 0; index < atcmd_binding_count; ++index) {
      const atcmd_binding_data& binding = *atcmd_binding[index];
      Writer value;
      value.element(1, binding.npc_event).integer(2, binding.level).integer(3, binding.level2);
      ledger_.set({}, binding.command, value.bytes(), origin);
      recorded_.insert(binding.command);
      unbound.erase(binding.command);
    }
    for (const std::string& command : unbound) ledger_.set({}, command, {}, origin);
  }

  void restore(Restoration& restoration, World world) {
    ledger_.restore(restoration, world, [&](const std::string& place, const std::string& command, const Reader& value) {
      atcmd_binding_data binding{};
      require(place.empty() && command.size() < sizeof binding.command, "the command's name is invalid");
      const std::string event = context.renames.apply(value.text(1, EVENT_NAME_LENGTH - 1));
      require(!value.has(1) || npc_name2id(npc_of_event(event).c_str()) != nullptr, "the command's NPC does not exist");
      require(atcmd_binding_count < most_commands, "too many commands are bound");
      safestrncpy(binding.command, command.c_str(), sizeof binding.command);
      safestrncpy(binding.npc_event, event.c_str(), sizeof binding.npc_event);
      binding.level = value.integer<int32>(2);
      binding.level2 = value.integer<int32>(3);
      unbind(command);
      if (value.has(1)) bind(binding);
      touch();
    });
  }

  static void unbind(const std::string& command) {
    for (int32 index = 0; index < atcmd_binding_count; ++index) {
      if (command != atcmd_binding[index]->command) continue;
      aFree(atcmd_binding[index]);
      atcmd_binding[index] = atcmd_binding[--atcmd_binding_count];
      if (atcmd_binding_count == 0) aFree(atcmd_binding);
      return;
    }
  }

 private:
  /// rAthena searches the list for every `@` command.
  static constexpr int32 most_commands = 2000;

  static void bind(const atcmd_binding_data& binding) {
    if (atcmd_binding_count == 0) atcmd_binding = nullptr;
    RECREATE(atcmd_binding, atcmd_binding_data*, atcmd_binding_count + 1);
    CREATE(atcmd_binding[atcmd_binding_count], atcmd_binding_data, 1);
    *atcmd_binding[atcmd_binding_count++] = binding;
  }

  Ledger ledger_{context.records, RecordType::world, "command\t"};
  std::set<std::string> recorded_;
  bool is_touched_ = false;
};

}  // namespace mesh
