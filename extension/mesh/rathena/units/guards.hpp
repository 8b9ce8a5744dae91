// The modules that guard this shard, and the core of the forwarding.
#pragma once

#include "../crashes/containment.hpp"
#include "../crashes/frame_guard.hpp"
#include "../crashes/suspects.hpp"
#include "../forwarding/forwarding_code.hpp"
#include "../modules.hpp"
#include "../sql/variable_sql.hpp"

namespace mesh {

void Modules::add_guards() {
  add<Suspects>(In::guards);
  add<Containment>(In::guards);
  add<FrameGuard>(In::guards);
  add<VariableSql>(In::guards);
}

}  // namespace mesh
