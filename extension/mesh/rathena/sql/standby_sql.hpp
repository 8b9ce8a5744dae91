// Keeps the scripts of a standby from writing to the database that the shard's owner is using.
#pragma once

#include "../../pure/sql/sql_statement.hpp"
#include "../access/debug_messages.hpp"
#include "../access/wrap.hpp"
#include "../commands/mapless_npcs.hpp"
#include "../runs/sql_link.hpp"
#include "../scripts/variable_table.hpp"
#include "sql_results.hpp"

namespace mesh {

/// While it exists, rAthena changes a `$` variable only in its memory, and its debug message about that is hidden.
class WithoutDatabase {
  const ScopedValue<Sql*> handle_{mmysql_handle, nullptr};
  const WithoutDebugMessages silence_{};
};

class StandbySql : public Module {
 public:
  void install() override {
    wrap_query("query_sql", false);
    wrap_query("query_logsql", true);
    // Pandas has these.
    wrap_query("query_sql_async", false);
    wrap_query("query_logsql_async", true);
    // Assigning to a `$` variable inserts or deletes its row at once.
    wrap_script_commands({"set", "setr", "setd", "setarray", "cleararray", "copyarray", "deletearray", "swap",
                          "explode", "sscanf", "getmapxy", "getfreecell"},
                         [this](ScriptCommand original, script_state* st) { return assign(original, st); });
  }

  /// With earlier state, the first map-server of the shard has already run these statements.
  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::early) return;
    is_promoted_ = true;
    has_earlier_state_ = restoration.has_earlier_state();
    run(std::exchange(deferred_, {}));
  }

  bool before_commit() override {
    if (common_.empty() || !context.relay.is_ready()) return false;
    const std::vector<SqlQuery> queries = std::exchange(common_, {});
    if (MaplessNpcs::is_home()) run(queries);
    return false;
  }

 private:
  static constexpr std::size_t most_deferred_bytes = 16 << 20;

  /// Whether every shard runs the same start-up event against the same database.
  static bool is_common(const script_state& st) {
    const npc_data* npc = map_id2nd(st.oid);
    return SqlLink::is_offered() && context.other_shards.are_expected() && npc != nullptr &&
           (is_mapless(*npc) || OtherShards::is_template(block(*npc).m));
  }

  /// After the promotion: whether an earlier map-server or another shard makes the writes of this start-up event.
  bool is_repetition(const script_state& st) const {
    if (!SqlLink::is_offered()) return false;
    return playing() ? is_common(st) && !MaplessNpcs::is_home() : has_earlier_state_;
  }

  void run(const std::vector<SqlQuery>& queries) const {
    if (has_earlier_state_) return;
    std::uint32_t turn = 0;
    std::set<std::string> ended;
    for (const SqlQuery& query : queries) {
      Sql* const handle = query.is_for_logs ? logmysql_handle : qsmysql_handle;
      if (handle == nullptr || ended.count(query.npc) > 0) continue;
      if (!SqlLink::is_offered()) {
        if (Sql_QueryStr(handle, query.statement.c_str()) == SQL_ERROR) Sql_ShowDebug(handle);
        Sql_FreeResult(handle);
        continue;
      }
      const SqlAnswer answer = context.sql_link.take(context.sql_link.ask(turn, query));
      if (answer.kind == SqlAnswer::Kind::error) SqlResults::show_error(answer, query.statement.c_str());
      if (!answer.is_failure()) continue;
      report("Skipped the rest of the start-up SQL of '" + query.npc + "': " + answer.text);
      ended.insert(query.npc);
      context.sql_link.release(std::exchange(turn, 0));
    }
    context.sql_link.release(turn);
  }

  void wrap_query(const char* name, bool is_for_logs) {
    wrap_script_command(name, [this, is_for_logs](ScriptCommand original, script_state* st) -> int32 {
      if (is_promoted_ && (!context.other_shards.is_starting() || st->state == RERUNLINE)) return original(st);
      const char* statement = script_getstr(st, 2);
      if (is_nodes_sql(statement) || is_harmless_sql(statement)) return read(original, st);
      if (is_promoted_ && is_repetition(*st)) return push_result(st, 0);
      if (is_promoted_ && (playing() || !is_common(*st))) return original(st);
      deferred_bytes_ += strlen(statement);
      const bool fits = deferred_bytes_ <= most_deferred_bytes;
      if (fits) {
        (is_common(*st) ? common_ : deferred_).push_back({caller_of(*st), statement, is_for_logs, true});
      } else {
        report_limit("start-up scripts write more than 16 MiB of SQL, so a statement of '" + caller_of(*st) +
                     "' is skipped");
      }
      return push_result(st, fits ? 0 : -1);
    });
  }

  /// Whether the running command may change a row of `mapreg`, which a standby must not.
  bool is_kept_offline(script_state* st) const {
    if (is_promoted_) return false;
    const auto is_stored = [](std::string_view name) { return begins_with(name, "$") && !begins_with(name, "$@"); };
    if (strcmpi(st->funcname, "setd") == 0) return is_stored(script_getstr(st, 2));
    for (std::size_t index = 0; index < argument_count(st); ++index) {
      const script_data& argument = argument_data(st, index);
      if (data_isreference(&argument) && is_stored(Variable{argument.u.num}.name())) return true;
    }
    return false;
  }

  /// Runs a command that may assign to a `$` variable. Others keep their debug messages, which name a faulty script.
  int32 assign(ScriptCommand original, script_state* st) const {
    if (!is_kept_offline(st)) return original(st);
    const WithoutDatabase offline;
    return original(st);
  }

  int32 read(ScriptCommand original, script_state* st) const {
    const bool hides_statement = is_kept_offline(st);
    const int32 result = assign(original, st);
    if (hides_statement && result != SCRIPT_CMD_SUCCESS) SqlResults::show_statement(script_getstr(st, 2));
    return result;
  }

  bool is_promoted_ = false;
  bool has_earlier_state_ = false;
  std::vector<SqlQuery> deferred_;
  /// These wait until the shard knows whether they are its job.
  std::vector<SqlQuery> common_;
  std::size_t deferred_bytes_ = 0;
};

}  // namespace mesh
