// The extension's entry point.
#pragma once

#include "../version.hpp"
#include "item_codec.hpp"
#include "modules.hpp"
#include "wrap.hpp"

namespace mesh {

void on_at_commands_loading() {}

}  // namespace mesh
