// Keeps rAthena from changing a row of `mapreg` before the change of its variable is shared, or in a standby.
#pragma once

#include "../access/debug_messages.hpp"
#include "../access/wrap.hpp"
#include "sql_results.hpp"

namespace mesh {

class VariableSql : public Module {
 public:
  void install() override {
    // Assigning to a `$` variable inserts or deletes its row at once.
    wrap_script_commands({"set", "setr", "setd", "setarray", "cleararray", "copyarray", "deletearray", "swap",
                          "explode", "sscanf", "getmapxy", "getfreecell"},
                         &assign);
    // Pandas has the last two.
    wrap_script_commands({"query_sql", "query_logsql", "query_sql_async", "query_logsql_async"}, &query);
  }

 private:
  static bool may_change_row(script_state* st) {
    const auto is_stored = [](const char* name) { return name[0] == '$' && name[1] != '@'; };
    if (strcmpi(st->funcname, "setd") == 0) return is_stored(script_getstr(st, 2));
    for (std::size_t index = 0; index < argument_count(st); ++index) {
      const script_data& argument = argument_data(st, index);
      if (data_isreference(&argument) && is_stored(Variable{argument.u.num}.name())) return true;
    }
    return false;
  }

  /// Other commands keep their debug messages, which name a faulty script.
  static int32 assign(ScriptCommand original, script_state* st) {
    if (!may_change_row(st)) return original(st);
    const ScopedValue<Sql*> no_database(mmysql_handle, nullptr);
    const WithoutDebugMessages silence;
    return original(st);
  }

  static int32 query(ScriptCommand original, script_state* st) {
    if (playing() || !may_change_row(st)) return original(st);
    const int32 result = assign(original, st);
    if (result != SCRIPT_CMD_SUCCESS) SqlResults::show_statement(script_getstr(st, 2));
    return result;
  }
};

}  // namespace mesh
