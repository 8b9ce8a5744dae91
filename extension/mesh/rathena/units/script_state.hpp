// The modules that record what scripts change.
#pragma once

#include "../modules.hpp"
#include "../script_state/clock_events.hpp"
#include "../script_state/promotion_events.hpp"
#include "../script_state/scripts.hpp"

namespace mesh {

void Modules::add_script_state() {
  clock_ = &add<ClockEvents>(In::state);
  add<PromotionEvents>(In::state);
  scripts_ = &add<Scripts>(In::state);
}

}  // namespace mesh
