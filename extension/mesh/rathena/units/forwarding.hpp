// The module that lets scripts act on other shards.
#pragma once

#include "../commands/script_calls.hpp"
#include "../forwarding/call_delivery.hpp"
#include "../modules.hpp"

namespace mesh {

void Modules::add_forwarding() {
  add<CallDelivery>(In::forwarding, *scripts_);
  auto& calls = add<ScriptCalls>(In::forwarding, *clock_, *runs_, *renumbered_monsters_);
  around_file_reload_ = [&calls](const std::function<void()>& reload) { calls.around_file_reload(reload); };
}

}  // namespace mesh
