// The modules that order the runs of scripts.
#pragma once

#include "../modules.hpp"
#include "../scheduler/lock_gate.hpp"
#include "../scheduler/recorded_runs.hpp"
#include "../scheduler/run_scheduler.hpp"
#include "../scheduler/wait_notices.hpp"
#include "../sql/script_sql.hpp"
#include "../start/start_up_runs.hpp"

namespace mesh {

void Modules::add_scheduler() {
  scheduler_ = &add<RunScheduler>(In::scheduler, *scripts_);
  runs_ = &add<RecordedRuns>(In::state, *scripts_, scheduler_->loops, *progress_);
  add<WaitNotices>(In::state);
  add<StartUpRuns>(In::reloads, *scheduler_);
  if (SqlLink::is_offered()) add<ScriptSql>(In::sql, *scheduler_, *scripts_, *clock_, *progress_);
}

void Modules::add_locks() { add<LockGate>(In::locks, *scheduler_); }

}  // namespace mesh
