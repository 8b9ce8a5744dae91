// Compiled as part of script.cpp.
#pragma once

#include "../version.hpp"
#include "access/access.hpp"
#include "access/own_fopen.hpp"
#include "access/own_ports.hpp"

namespace mesh {

ScriptCommand* script_command_slot(const char* name) {
  // The last definition of a name wins.
  ScriptCommand* slot = nullptr;
  for (script_function* command = buildin_func; command->func != nullptr; ++command) {
    if (strcmp(command->name, name) == 0) slot = &command->func;
  }
  return slot;
}

const char* script_command_signature(const ScriptCommand* slot) {
  const script_function* command = buildin_func;
  while (&command->func != slot) ++command;
  return command->arg;
}

void show_source(script_state* st) { script_reportsrc(st); }

const char* installed_version() { return version_marker; }

}  // namespace mesh
