// What is private to script.cpp or atcommand.cpp. script_access.hpp and atcommand_access.hpp define these functions.
#pragma once

#include <common/cbasetypes.hpp>
#include <map/atcommand.hpp>
#include <map/script.hpp>

namespace mesh {

using ScriptCommand = int32 (*)(script_state*);

/// Where rAthena keeps a command's function, or null for an unknown name.
ScriptCommand* script_command_slot(const char* name);
/// The kinds of arguments of the command in `slot`.
const char* script_command_signature(const ScriptCommand* slot);
/// Prints where a script comes from.
void show_source(script_state* st);
AtCommandFunc* at_command_slot(const char* name);
/// The command that an alias stands for, or else `alias` itself.
const char* at_command_name(const char* alias);

}  // namespace mesh
