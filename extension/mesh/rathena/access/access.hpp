// What is private to script.cpp or atcommand.cpp. script_access.hpp and atcommand_access.hpp define these functions.
//
// They are weak, so a tree still links after an update has removed the hooks. Nothing starts the extension then.
#pragma once

#include <common/cbasetypes.hpp>
#include <map/atcommand.hpp>
#include <map/script.hpp>

namespace mesh {

using ScriptCommand = int32 (*)(script_state*);

/// Where rAthena keeps a command's function, or null for an unknown name.
[[gnu::weak]] ScriptCommand* script_command_slot(const char* name);
/// The kinds of arguments of the command in `slot`.
[[gnu::weak]] const char* script_command_signature(const ScriptCommand* slot);
/// Prints where a script comes from.
[[gnu::weak]] void show_source(script_state* st);
[[gnu::weak]] AtCommandFunc* at_command_slot(const char* name);
/// The command that an alias stands for, or else `alias` itself.
[[gnu::weak]] const char* at_command_name(const char* alias);

/// Not weak, because the extension must not start without the hook in script.cpp.
const char* installed_version();
/// Runs early in start-up, and again for each `@reloadatcommand`.
void on_at_commands_loading(const char* version);

}  // namespace mesh
