// Compiled as part of atcommand.cpp.
#pragma once

#if __cplusplus < 201703L
#error "The athena-mesh extension needs C++17, which rAthena uses since June 2023. Update rAthena."
#endif

#include "access/access.hpp"

namespace mesh {

AtCommandFunc* at_command_slot(const char* name) {
  AtCommandInfo* command = get_atcommandinfo_byname(name);
  return command != nullptr ? &command->func : nullptr;
}

const char* at_command_name(const char* alias) { return atcommand_alias_db.checkAlias(alias); }

/// The table of `@` commands is the only place in src/custom that is evaluated during start-up, before scripts load.
inline AtCommandInfo& start_before_entry() {
  static AtCommandInfo entry;
  on_at_commands_loading(installed_version());
  return entry;
}

}  // namespace mesh
