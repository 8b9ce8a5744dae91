// `$` and `$@` variables.
#pragma once

#include "../../ledger.hpp"
#include "../access/wrap.hpp"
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
        return playing() && !is_reloading_ ? original(st) : assign_at_startup(original, st, is_indirect);
      });
    }
  }

  void baseline() {
    read_table();
    // rAthena looks a variable up before it reads, changes or deletes it.
    Accesses::attach(regs.vars, [this](DBMap*, DBKey key) { touch(key.i64); });
    touch_all();
  }

  /// A reload reads the table again, and so does plain rAthena after a stop.
  void write_table() {
    while (table_.write_some()) {
    }
  }

  void before_reload() {
    // Another shard's restore may have changed the row of a variable that is not shared.
    if (is_table_private_ && playing()) {
      for (const auto& known : known_) table_.note({known.first});
    }
    write_table();
    assigned_.clear();
    is_reloading_ = true;
  }

  void after_reload() {
    is_reloading_ = false;
    each_entry(regs.vars, [&](DBKey key, DBData*) {
      if (is_assigned({key.i64})) table_.note({key.i64});
    });
    touch_all();
    collect(Origin::startup);
  }

  void collect(Origin origin) {
    for (const int64 uid : std::exchange(touched_, {})) {
      const std::string value = read({uid}).encode();
      const auto known = known_.find(uid);
      if (known == known_.end() ? value.empty() : known->second == value) continue;
      set_or_erase(known_, uid, value);
      if (!playing()) continue;
      record({uid}, value, origin == Origin::play ? origin : initial_origin({uid}));
      if (hidden_rows_.erase(uid) > 0) table_.note({uid});
    }
  }

  /// Without `has_records`, the table and OnInit are the start.
  void restore(Restoration& restoration, World world, bool has_records) {
    collect(Origin::startup);
    std::unordered_set<int64> recorded;
    restoration.each(RecordType::variable, [&](const Key& key, const Reader& record) {
      require(key.map.empty(), "a global variable has no map");
      const Variable variable = Variable::parse(key.name, "$");
      require(!is_local(variable), "the variable is not replicated");
      const Origin origin = Ledger::origin_of(record);
      const ScriptValue value = ScriptValue::decode(record.message(Ledger::value_field), variable);
      if (world == World::different && origin == Origin::startup && yields_to_startup(variable)) {
        return context.records.erase(key);
      }
      recorded.insert(variable.uid);
      const std::string encoded = value.encode();
      write(variable, value);
      context.records.put(key, Ledger::encode(encoded, origin));
      if (encoded.empty()) deletions_.push_back(key);
      plan_row(variable, encoded, origin);
    });
    for (const int64 uid : unrecorded(recorded)) {
      const Variable variable{uid};
      const Origin origin = initial_origin(variable);
      if (has_records && (world == World::same || origin == Origin::table)) {
        write(variable, {});
        if (rows_.count(uid) > 0) hidden_rows_.insert(uid);
        plan_row(variable, {}, Origin::table);
      } else {
        const std::string value = read(variable).encode();
        record(variable, value, origin);
        plan_row(variable, value, origin);
      }
    }
    rows_ = {};
  }

  /// Brings the `mapreg` table up to date with the restored variables, a few rows at a time.
  void scan(const Budget& budget) {
    while (table_.write_some() && !budget.spent()) {
    }
  }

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
  std::function<void(int64 uid)> on_access;

 private:
  using Accesses = TableObserver<GlobalVariables, &DBMap::get>;

  /// A deletion stays on record so that it reaches another host's table, and so that it outlasts a changed OnInit.
  static constexpr std::size_t most_deletions = 10000;

  static bool is_permanent(Variable variable) { return variable.name()[1] != '@'; }

  void touch(int64 uid) {
    if (is_local({uid})) return;
    touched_.insert(uid);
    if (on_access) on_access(uid);
  }

  /// Notes which variables start-up assigns. Map-servers that share the table run `OnInit` at the same time, so
  /// rAthena's own INSERT would fail for all but one. The rows are written after the restore or the reload instead.
  int32 assign_at_startup(ScriptCommand original, script_state* st, bool is_indirect) {
    const script_data* target = script_getdata(st, 2);
    if (!is_indirect && !data_isreference(target)) return original(st);
    std::string name = is_indirect ? script_getstr(st, 2) : get_str(reference_getid(target));
    name = name.substr(0, name.find('['));
    if (!begins_with(name, "$") || begins_with(name, "$@")) return original(st);
    assigned_.insert(add_str(name.c_str()));
    read_table();
    const ScopedValue no_insert(skip_insert, true);
    return original(st);
  }

  void read_table() {
    if (std::exchange(has_read_table_, true)) return;
    each_entry(regs.vars, [&](DBKey key, DBData* data) {
      if (is_permanent({key.i64})) rows_[key.i64] = value_of(data).encode();
    });
  }

  void touch_all() {
    for (const auto& known : known_) touched_.insert(known.first);
    each_entry(regs.vars, [this](DBKey key, DBData*) { touch(key.i64); });
  }

  bool is_assigned(Variable variable) const { return assigned_.count(script_getvarid(variable.uid)) > 0; }
  bool yields_to_startup(Variable variable) const { return !is_permanent(variable) || is_assigned(variable); }
  Origin initial_origin(Variable variable) const {
    return yields_to_startup(variable) ? Origin::startup : Origin::table;
  }

  /// What this process or its table holds without a record.
  std::set<int64> unrecorded(const std::unordered_set<int64>& recorded) const {
    std::set<int64> found;
    for (const auto* values : {&known_, &rows_}) {
      for (const auto& value : *values) {
        if (recorded.count(value.first) == 0) found.insert(value.first);
      }
    }
    return found;
  }

  static ScriptValue value_of(DBData* data) {
    const auto* entry = static_cast<const mapreg_save*>(db_data2ptr(data));
    if (entry == nullptr) return {};
    return entry->is_string ? ScriptValue{0, entry->u.str} : ScriptValue{entry->u.i};
  }

  static ScriptValue read(Variable variable) {
    return value_of(Accesses::unobserved(regs.vars, db_i642key(variable.uid)));
  }

  /// Changes a variable without a query, so that a restore does not wait for the database.
  void write(Variable variable, const ScriptValue& value) {
    const std::string encoded = value.encode();
    if (read(variable).encode() == encoded) return;
    set_or_erase(known_, variable.uid, encoded);
    if (!encoded.empty()) {
      skip_insert = true;
      VariableTable::write(variable, value);
      skip_insert = false;
      // Otherwise rAthena's autosave would update the row, which `plan_row` decides about.
      static_cast<mapreg_save*>(i64db_get(regs.vars, variable.uid))->save = false;
      return;
    }
    // Only rAthena can free the entry, and it runs no query if the entry has a temporary name.
    const Variable temporary{add_str(variable.is_text() ? "$@__sw_mesh$" : "$@__sw_mesh")};
    i64db_put(regs.vars, temporary.uid, i64db_get(regs.vars, variable.uid));
    i64db_remove(regs.vars, variable.uid);
    script_array_update(&regs, variable.uid, true);
    VariableTable::write(temporary, {});
  }

  void record(Variable variable, const std::string& value, Origin origin) {
    const Key key{RecordType::variable, {}, variable.spelled()};
    if (value.empty() && origin != Origin::play) return context.records.erase(key);
    context.records.put(key, Ledger::encode(value, origin));
    if (!value.empty()) return;
    deletions_.push_back(key);
    for (; deletions_.size() > most_deletions; deletions_.pop_front()) {
      const std::string* stored = context.records.find(deletions_.front());
      if (stored != nullptr && !Reader(*stored).has(Ledger::value_field)) context.records.erase(deletions_.front());
    }
  }

  /// Shards share the operator's table, so a row that this shard has merely read is not written back.
  void plan_row(Variable variable, const std::string& value, Origin origin) {
    if (!is_permanent(variable)) return;
    const auto row = rows_.find(variable.uid);
    const bool differs = row == rows_.end() ? !value.empty() : row->second != value;
    // After play, the earlier map-server may have changed the row since this process read it.
    const bool is_outdated = differs && (is_table_private_ || origin != Origin::table || row == rows_.end());
    if (is_outdated || origin == Origin::play) table_.note(variable);
  }

  std::unordered_set<int64> touched_;
  /// The encoded value of each variable at the last `collect`.
  std::unordered_map<int64, std::string> known_;
  /// By name id.
  std::vector<std::optional<bool>> is_local_;
  /// The ids of the `$` names that start-up has assigned.
  std::unordered_set<int32> assigned_;
  /// The table as this process read it, until the restore.
  std::unordered_map<int64, std::string> rows_;
  /// Rows of the table that this shard does not have as variables.
  std::unordered_set<int64> hidden_rows_;
  VariableTable table_;
  std::deque<Key> deletions_;
  /// A private table can be left from before a rollback, and a reload would bring its values back.
  const bool is_table_private_ = getenv("ATHENA_MESH_PRIVATE_DATABASE") != nullptr;
  bool has_read_table_ = false;
  bool is_reloading_ = false;
};

}  // namespace mesh
