// Hides the debug messages that rAthena prints only because of the mesh.
#pragma once

#include "../../pure/base/scoped_value.hpp"
#include "headers.hpp"

namespace mesh {

/// rAthena has one switch for the console, and another for the file of `console_msg_log`.
class WithoutDebugMessages {
  static constexpr int on_console = 32;
  static constexpr int in_file = 4;
  const ScopedValue<int> console_{msg_silent, msg_silent | on_console};
  const ScopedValue<int> file_{console_msg_log, console_msg_log & ~in_file};
};

}  // namespace mesh
