// The modules that order the runs of scripts.
#pragma once

#include "../modules.hpp"
#include "../scheduler/broken_runs.hpp"
#include "../scheduler/lock_gate.hpp"
#include "../scheduler/run_scheduler.hpp"
#include "../sql/script_sql.hpp"

namespace mesh {

void Modules::add_scheduler() {
  auto& broken_runs = add<BrokenRuns>(In::state, *scripts_);

  scheduler_ = &add<RunScheduler>(In::scheduler, broken_runs, scripts_->waiting());
  if (SqlLink::is_offered()) add<ScriptSql>(In::sql, *scheduler_, *scripts_, *clock_);
}

void Modules::add_locks() { add<LockGate>(In::locks, *scheduler_); }

}  // namespace mesh
