// This process's `$` and `$@` variables, and their rows in its `mapreg` table.
#pragma once

#include "../access/wrap.hpp"
#include "../runs/sql_link.hpp"
#include "../scripts/script_values.hpp"
#include "../scripts/variable_table.hpp"

namespace mesh {

class GlobalVariables {
 public:
  void install() {
    table_.read_configuration();
    for (const char* name : {"set", "setr", "setd", "setarray", "cleararray", "copyarray", "deletearray"}) {
      const bool is_indirect = strcmp(name, "setd") == 0;
      wrap_script_command(name, [this, is_indirect](ScriptCommand original, script_state* st) {
        if (!playing() || is_reloading_) note_assignment(st, is_indirect);
        assigner_ = st;
        const int32 result = original(st);
        assigner_ = nullptr;
        return result;
      });
    }
  }

  void before_start_up() {
    started_at_ = unix_now();
    skip_insert = true;
    // rAthena looks a variable up before it reads, changes or deletes it.
    Accesses::attach(regs.vars, [this](DBMap*, DBKey key) {
      if (!is_local({key.i64})) on_access(key.i64);
    });
    has_operators_rows_ = !is_table_private_ || copy_operators_rows();
    each_entry(regs.vars, [&](DBKey key, DBData* data) {
      if (is_permanent({key.i64})) rows_.emplace_back(key.i64, digest_of(value_of(data).encode()));
    });
    std::sort(rows_.begin(), rows_.end());
  }

  /// A reload reads the table again, and so does plain rAthena after a stop. Only a table that lacks most rows, such as
  /// a new host's, can take longer, and the next map-server writes the rest.
  void write_table() {
    const Budget budget(std::chrono::seconds(2));
    while (table_.write_some() && !budget.spent()) {
    }
  }

  void before_reload() {
    write_table();
    assigned_.clear();
    is_reloading_ = true;
  }

  void after_reload() {
    is_reloading_ = false;
    skip_insert = true;
    each([this](Variable variable) {
      if (is_assigned(variable)) table_.note(variable);
    });
  }

  /// Brings the `mapreg` table up to date, a few rows at a time.
  void scan() {
    if (gettick() < next_table_write_) return;
    table_.write_some() ? keep_awake() : void(next_table_write_ = gettick() + table_interval);
  }

  /// Calls `visit(variable)` for each variable that is not local. `visit` may not add or remove one.
  template <typename Visit>
  void each(Visit visit) {
    each_entry(regs.vars, [&](DBKey key, DBData*) {
      if (!is_local({key.i64})) visit(Variable{key.i64});
    });
  }

  static ScriptValue read(Variable variable) {
    return value_of(Accesses::unobserved(regs.vars, db_i642key(variable.uid)));
  }

  /// Changes a variable at once, and its row later.
  void assign(Variable variable, const ScriptValue& value) {
    write(variable, value);
    table_.note(variable);
  }

  /// The script that is making an assignment now, if any.
  const script_state* assigner() const { return assigner_; }

  /// A script has changed the variable.
  void note_change(Variable variable) { table_.note(variable); }

  /// Whether a reload has read an outdated value from the table.
  bool has_stale_row(Variable variable) const { return table_.is_stale(variable) && !is_assigned(variable); }

  bool is_table_private() const { return is_table_private_; }
  /// Whether the start-up events of this process have seen the operator's table, and not only a copy.
  bool has_operators_rows() const { return has_operators_rows_; }
  static bool is_permanent(Variable variable) { return variable.name()[1] != '@'; }
  /// Whether the start-up events decide the variable, and not the table.
  bool is_from_startup(Variable variable) const { return !is_permanent(variable) || is_assigned(variable); }

  /// Begins the restore. The start-up events delete no rows.
  void note_deleted_rows() {
    for (const auto& row : rows_) {
      if (read({row.first}).encode().empty()) table_.note({row.first});
    }
  }

  /// Gives a variable its value in the restore. Shards share the operator's table, so a row that differs only from
  /// what was read earlier is not written back: the operator may have edited it.
  void restore(Variable variable, const ScriptValue& value, bool is_from_play) {
    const std::string encoded = value.encode();
    if (read(variable).encode() != encoded) write(variable, value);
    if (!is_permanent(variable) || has_read(variable, encoded)) return;
    if (is_table_private_ || is_from_play || has_read(variable, {}) || (is_assigned(variable) && !encoded.empty())) {
      table_.note(variable);
    }
  }

  /// Until the restore: whether the table had this value before the start-up events.
  bool has_read(Variable variable, const std::string& encoded) const {
    const auto row = std::lower_bound(rows_.begin(), rows_.end(), Row{variable.uid, 0});
    return row != rows_.end() && row->first == variable.uid ? row->second == digest_of(encoded) : encoded.empty();
  }

  /// The earlier map-server may have written another value to the row since this process read it.
  void note_recent_change(Variable variable, std::uint64_t unix_microseconds) {
    if (static_cast<std::int64_t>(unix_microseconds / 1000) > started_at_ - clock_tolerance) table_.note(variable);
  }

  void end_restore() { rows_ = std::vector<Row>(); }

  /// The results of built-in commands and the compiler's variables for `switch`.
  bool is_local(Variable variable) {
    static const std::unordered_set<std::string> results = {
        "$@partymemberaid",  "$@partymembercid", "$@partymembername$", "$@partymembercount",
        "$@guildmemberaid",  "$@guildmembercid", "$@guildmembername$", "$@guildmembercount",
        "$@mobdrop_item",    "$@mobdrop_rate",   "$@mobdrop_nosteal",  "$@mobdrop_randomopt",
        "$@mobdrop_count",   "$@warpwaitingpc",  "$@warpwaitingpcnum", "$@arenamembers",
        "$@arenamembersnum", "$@mobid",          "$@party_create_id",  "$@arenamemberscount"};
    const auto id = static_cast<std::size_t>(script_getvarid(variable.uid));
    if (id >= is_local_.size()) is_local_.resize(id + 1);
    if (!is_local_[id]) {
      const std::string name = lower_case(variable.name());
      is_local_[id] = begins_with(name, "$@__sw") || results.count(name) > 0;
    }
    return *is_local_[id];
  }

  /// Told of each variable that may be about to change.
  std::function<void(int64 uid)> on_access = [](int64) {};

 private:
  using Accesses = TableObserver<GlobalVariables, &DBMap::get>;

  /// A variable and the digest of its value.
  using Row = std::pair<int64, std::size_t>;

  static constexpr t_tick table_interval = 1000;
  static constexpr t_tick longest_wait_for_home = 30000;
  /// Between hosts, in milliseconds.
  static constexpr std::int64_t clock_tolerance = 600000;

  static std::size_t digest_of(const std::string& value) { return std::hash<std::string>()(value); }

  /// The rows of the variables that start-up assigns are written after the restore or the reload.
  void note_assignment(script_state* st, bool is_indirect) {
    const script_data* target = script_getdata(st, 2);
    if (!is_indirect && !data_isreference(target)) return;
    std::string name = is_indirect ? script_getstr(st, 2) : get_str(reference_getid(target));
    name = name.substr(0, name.find('['));
    if (begins_with(name, "$") && !begins_with(name, "$@")) assigned_.insert(add_str(name.c_str()));
  }

  /// A private table lacks the operator's edits, and all changes from times when its host served no shard.
  bool copy_operators_rows() {
    if (getenv("ATHENA_MESH_TRUSTED") == nullptr || !SqlLink::is_offered()) return false;
    const SqlAnswer answer =
        context.sql_link.read("SELECT `varname`, `index`, `value` FROM `" + table_.name() + "`", longest_wait_for_home);
    if (answer.kind != SqlAnswer::Kind::rows) return false;
    std::unordered_set<int64> absent;
    each([&](Variable variable) { absent.insert(variable.uid); });
    std::string_view cells = answer.text;
    for (std::uint32_t row = 0; row < answer.rows; ++row) {
      const std::string name(SqlAnswer::take_cell(cells)), index(SqlAnswer::take_cell(cells));
      const std::string text(SqlAnswer::take_cell(cells));
      if (!begins_with(name, "$")) continue;
      const int64 uid = reference_uid(add_str(name.c_str()), atoll(index.c_str()));
      const Variable variable{uid};
      const ScriptValue value = variable.is_text() ? ScriptValue{0, text} : ScriptValue{atoll(text.c_str())};
      absent.erase(uid);
      if (read(variable).encode() != value.encode()) assign(variable, value);
    }
    for (const int64 uid : absent) assign({uid}, {});
    return true;
  }

  bool is_assigned(Variable variable) const { return assigned_.count(script_getvarid(variable.uid)) > 0; }

  static ScriptValue value_of(DBData* data) {
    const auto* entry = static_cast<const mapreg_save*>(db_data2ptr(data));
    if (entry == nullptr) return {};
    return entry->is_string ? ScriptValue{0, entry->u.str} : ScriptValue{entry->u.i};
  }

  /// Changes a variable without a query, so that the game does not wait for the database.
  static void write(Variable variable, const ScriptValue& value) {
    if (!value.encode().empty()) {
      const ScopedValue no_insert(skip_insert, true);
      VariableTable::write(variable, value);
      // Otherwise rAthena's autosave would update the row, which may be newer.
      static_cast<mapreg_save*>(i64db_get(regs.vars, variable.uid))->save = false;
      return;
    }
    if (read(variable).encode().empty()) return;
    // Only rAthena can free the entry, and it runs no query if the entry has a temporary name.
    const Variable temporary{add_str(variable.is_text() ? "$@__sw_mesh$" : "$@__sw_mesh")};
    i64db_put(regs.vars, temporary.uid, i64db_get(regs.vars, variable.uid));
    i64db_remove(regs.vars, variable.uid);
    script_array_update(&regs, variable.uid, true);
    VariableTable::write(temporary, {});
  }

  /// By name id.
  std::vector<std::optional<bool>> is_local_;
  /// The ids of the `$` names that start-up has assigned.
  std::unordered_set<int32> assigned_;
  /// The table as this process read it, in order, until the restore.
  std::vector<Row> rows_;
  VariableTable table_;
  t_tick next_table_write_ = 0;
  std::int64_t started_at_ = 0;
  /// A private table can be left from before a rollback, and a reload would bring its values back.
  const bool is_table_private_ = getenv("ATHENA_MESH_PRIVATE_DATABASE") != nullptr;
  bool has_operators_rows_ = false;
  const script_state* assigner_ = nullptr;
  bool is_reloading_ = false;
};

}  // namespace mesh
