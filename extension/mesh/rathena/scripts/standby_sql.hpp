// Keeps the scripts of a standby from writing to the database that the shard's owner is using.
#pragma once

#include "../../sql_statement.hpp"
#include "../hooks/wrap.hpp"

namespace mesh {

class StandbySql : public Module {
 public:
  void install() override {
    wrap_query("query_sql", qsmysql_handle);
    wrap_query("query_logsql", logmysql_handle);
    // Pandas has these.
    wrap_query("query_sql_async", qsmysql_handle);
    wrap_query("query_logsql_async", logmysql_handle);
    // Assigning to a `$` variable inserts or deletes its row at once.
    for (const char* name : {"set", "setr", "setd", "setarray", "cleararray", "copyarray", "deletearray", "swap",
                             "explode", "sscanf", "getmapxy", "getfreecell"}) {
      wrap_script_command(name, [this](ScriptCommand original, script_state* st) {
        return is_promoted_ ? original(st) : without_variable_table(original, st);
      });
    }
  }

  /// With earlier state, the first map-server of the shard has already run these statements.
  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::early) return;
    is_promoted_ = true;
    for (const auto& [handle, statement] : std::exchange(deferred_, {})) {
      if (restoration.has_earlier_state() || handle == nullptr) continue;
      if (Sql_QueryStr(handle, statement.c_str()) == SQL_ERROR) Sql_ShowDebug(handle);
      Sql_FreeResult(handle);
    }
  }

 private:
  static constexpr std::size_t most_deferred_bytes = 16 << 20;
  static constexpr int silence_debug_messages = 32;

  void wrap_query(const char* name, Sql*& handle) {
    wrap_script_command(name, [this, &handle](ScriptCommand original, script_state* st) -> int32 {
      if (is_promoted_) return original(st);
      const char* statement = script_getstr(st, 2);
      if (is_harmless_sql(statement)) return without_variable_table(original, st);
      deferred_bytes_ += strlen(statement);
      const bool fits = deferred_bytes_ <= most_deferred_bytes;
      if (fits) {
        deferred_.emplace_back(handle, statement);
      } else {
        report("Skipped an SQL statement: start-up scripts may write at most 16 MiB of SQL");
      }
      push_result(st, fits ? 0 : -1);
      return SCRIPT_CMD_SUCCESS;
    });
  }

  /// Without a handle, rAthena changes only its memory and prints a debug message.
  static int32 without_variable_table(ScriptCommand original, script_state* st) {
    Sql* const handle = std::exchange(mmysql_handle, nullptr);
    const int silenced = std::exchange(msg_silent, msg_silent | silence_debug_messages);
    const int32 result = original(st);
    msg_silent = silenced;
    mmysql_handle = handle;
    return result;
  }

  bool is_promoted_ = false;
  std::vector<std::pair<Sql*, std::string>> deferred_;
  std::size_t deferred_bytes_ = 0;
};

}  // namespace mesh
