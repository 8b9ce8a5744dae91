// The modules that share limited sales and variables, and some commands of `ScriptCalls`.
#pragma once

#include "../commands/special_commands_code.hpp"
#include "../modules.hpp"
#include "../script_state/script_parts.hpp"
#include "../shops/shared_sales.hpp"
#include "../variables/shared_variables.hpp"

namespace mesh {

void Modules::add_sales() { add<SharedSales>(In::forwarding); }

void Modules::add_variables() {
  context.shared_variables =
      &add<SharedVariables>(In::forwarding, scripts_->globals(), scripts_->variables(), scripts_->loaded_world());
}

}  // namespace mesh
