// Gives a script the proxy's answer, with the results and console lines of rAthena's own `query_sql`.
#pragma once

#include "../../pure/sql/sql_channel.hpp"
#include "../scripts/call_arguments.hpp"

namespace mesh {

class SqlResults {
 public:
  /// Otherwise rAthena's function reports the mistake, before it uses its database.
  static bool has_valid_targets(script_state* st) {
    for (std::size_t index = 1; index < argument_count(st); ++index) {
      const script_data& target = argument_data(st, index);
      if (!data_isreference(&target)) return false;
      if (not_server_variable(*Variable{target.u.num}.name()) && map_id2sd(st->rid) == nullptr) return false;
    }
    return true;
  }

  static void show_error(const SqlAnswer& answer, const char* statement) {
    ShowSQL("DB error - %s\n", answer.text.c_str());
    show_statement(statement);
  }

  static void show_statement(const char* statement) { ShowDebug("at %s:%d - %s\n", __FILE__, __LINE__, statement); }

  /// For rows and the database's errors.
  static int32 deliver(script_state* st, const SqlAnswer& answer) {
    const bool is_error = answer.kind == SqlAnswer::Kind::error;
    if (is_error) show_error(answer, script_getstr(st, 2));
    push_result(st, is_error ? -1 : answer.rows == 0 ? 0 : store(st, answer));
    return is_error ? SCRIPT_CMD_FAILURE : SCRIPT_CMD_SUCCESS;
  }

 private:
  static int64 store(script_state* st, const SqlAnswer& answer) {
    const auto targets = static_cast<std::uint32_t>(argument_count(st) - 1);
    if (targets < answer.columns) {
      ShowWarning("script:query_sql: Too many columns, discarding last %u columns.\n", answer.columns - targets);
    } else if (targets > answer.columns) {
      ShowWarning("script:query_sql: Too many variables (%u extra).\n", targets - answer.columns);
    }
    if (targets != answer.columns) show_source(st);
    const std::uint32_t rows = std::min<std::uint32_t>(answer.rows, SCRIPT_MAX_ARRAYSIZE);
    std::string_view cells = answer.text;
    for (std::uint32_t row = 0; row < rows; ++row) {
      for (std::uint32_t column = 0; column < std::max(targets, answer.columns); ++column) {
        const std::string cell(column < answer.columns ? SqlAnswer::take_cell(cells) : "");
        if (column < targets) assign(st, argument_data(st, column + 1), row, cell.c_str());
      }
    }
    if (rows == answer.rows) return rows;
    ShowWarning("script:query_sql: Only %u/%u rows have been stored.\n", rows, answer.rows);
    show_source(st);
    return rows;
  }

  static void assign(script_state* st, const script_data& target, int32 row, const char* cell) {
    const Variable variable{target.u.num};
    map_session_data* sd = map_id2sd(st->rid);
    if (variable.is_text()) return setd_sub_str(st, sd, variable.name(), row, cell, target.ref);
    setd_sub_num(st, sd, variable.name(), row, strtoll(cell, nullptr, 10), target.ref);
  }
};

}  // namespace mesh
