// Writes `$` variables to this host's `mapreg` table.
#pragma once

#include <fstream>

#include <common/cli.hpp>

#include "script_values.hpp"

namespace mesh {

/// Several map-servers may share the table, where rAthena's own INSERT would fail for all but the first.
class VariableTable {
 public:
  const std::string& name() const { return name_; }

  void read_configuration() { read_file(INTER_CONF_NAME, 0); }

  static void write(Variable variable, const ScriptValue& value) {
    if (variable.is_text()) {
      mapreg_setregstr(variable.uid, value.text.c_str());
    } else {
      mapreg_setreg(variable.uid, value.number);
    }
  }

  /// The row may differ from the variable.
  void note(Variable variable) {
    if (variable.name()[1] != '@') stale_.insert(variable.uid);
  }

  bool is_stale(Variable variable) const { return stale_.count(variable.uid) > 0; }

  static ScriptValue read(Variable variable) {
    if (!variable.is_text()) return {mapreg_readreg(variable.uid)};
    const char* text = mapreg_readregstr(variable.uid);
    return {0, text != nullptr ? text : ""};
  }

  /// Returns whether rows remain.
  bool write_some() {
    constexpr int rows_per_statement = 500;
    std::string replaced;
    std::string deleted;
    for (int count = 0; count < rows_per_statement && !stale_.empty(); ++count) {
      const Variable variable{stale_.extract(stale_.begin()).value()};
      const ScriptValue value = read(variable);
      const std::string name = quoted(variable.name());
      const std::string index = std::to_string(script_getvaridx(variable.uid));
      if (value.encode().empty()) {
        deleted += (deleted.empty() ? "" : " OR ") + ("(`varname`=" + name + " AND `index`=" + index + ")");
      } else {
        const std::string text = quoted(variable.is_text() ? value.text : std::to_string(value.number));
        replaced += (replaced.empty() ? "(" : ",(") + name + "," + index + "," + text + ")";
      }
    }
    if (!replaced.empty()) {
      // Unlike REPLACE, this keeps the operator's own columns.
      run("INSERT INTO `" + name_ + "` (`varname`,`index`,`value`) VALUES " + replaced +
          " ON DUPLICATE KEY UPDATE value = VALUES(value)");
    }
    if (!deleted.empty()) run("DELETE FROM `" + name_ + "` WHERE " + deleted);
    return !stale_.empty();
  }

 private:
  static std::string quoted(const std::string& text) {
    constexpr std::size_t column_width = 255;
    char escaped[2 * column_width + 1];
    Sql_EscapeStringLen(mmysql_handle, escaped, text.c_str(), std::min(text.size(), column_width));
    return std::string("'") + escaped + "'";
  }

  static void run(const std::string& statement) {
    if (Sql_QueryStr(mmysql_handle, statement.c_str()) != SQL_ERROR) return;
    report("Could not write shared `$` variables to the mapreg table; see the map-server's log");
  }

  /// rAthena keeps the table's name private.
  void read_file(const std::string& path, int depth) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
      char value[1024];
      if (sscanf(line.c_str(), "mapreg_table: %31[^\r\n]", value) == 1) name_ = value;
      if (depth < 8 && sscanf(line.c_str(), "import: %1023[^\r\n]", value) == 1) read_file(value, depth + 1);
    }
  }

  std::string name_ = "mapreg";
  std::set<int64> stale_;
};

}  // namespace mesh
