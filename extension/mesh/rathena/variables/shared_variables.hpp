// Shares `$` and `$@` variables, and the `.` variables of code that exists on more than one shard.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../../pure/variables/variable_offers.hpp"
#include "../runs/start_up.hpp"
#include "global_variables.hpp"
#include "scoped_variables.hpp"

namespace mesh {

/// A key is a global variable's name, or `.`, the owner, a tab and the name. The owner is `n` and an NPC, or `f` and a
/// function. The variables of an NPC with a map are shared from the time that it is exported.
///
/// Only the bridge stores global variables. A variable has changed if it differs from `SharedValues::get`.
class SharedVariables : public Module {
 public:
  SharedVariables(GlobalVariables& globals, ScopedVariables& scoped, const std::uint64_t& world)
      : globals_(globals), scoped_(scoped), world_(world) {}

  /// Whether scripts have added to the variable without its lock. The change then waits here, on top of those that arrive.
  std::function<bool(const std::string& key)> is_unlocked_counter = [](const std::string&) { return false; };

  void install() override {
    globals_.on_access = [this](int64 uid) {
      if (is_watching_) touched_globals_.insert(uid), note_writer(uid);
    };
    scoped_.on_assignment = [this](const std::string& place, const std::string& owner, int64 uid) {
      if (is_own_access_ || !playing() || owner.front() == 'i') return;
      const npc_data* npc = owner.front() == 'n' && place.empty() ? npc_name2id(owner.c_str() + 1) : nullptr;
      if (npc != nullptr && is_nodes_own(*npc)) return;
      if (place.empty() || exported_.count(owner) > 0) touched_.insert(key_of(owner, {uid})), note_writer(uid);
    };
    context.shared_values.spell = [](const std::string& key) {
      return is_permanent(key) ? get_str(add_str(key.substr(0, key.find('[')).c_str())) : "";
    };
    context.shared_values.on_spelling = [](const std::string& key, const std::string& spelling) {
      // rAthena keeps the first spelling that it sees.
      if (!spelling.empty() && lower_case(spelling) == key.substr(0, key.find('['))) add_str(spelling.c_str());
    };
    context.shared_values.on_variable = [this](auto& key, auto& previous, auto& value) {
      receive(key, previous, value);
    };
    context.shared_values.on_loaded = [this] { offers_.restart(); };
    context.relay.before_sending([this](bool is_urgent) { flush(is_urgent); });
    context.shared_values.on(export_prefix, [this](const std::string& key, const std::string&) {
      exported_.insert('n' + key.substr(strlen(export_prefix)));
    });
  }

  /// Nobody plays until the bridge has this process's values. It takes few of a volunteer's, and those slowly.
  bool prepare(Restoration& restoration) override {
    compare_globals(restoration);
    context.shared_values.maintain(gettick_nocache());
    return context.relay.trust_class() != 0 || offer();
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::early) {
      for (const Key& key : context.records.keys(RecordType::world)) {
        if (!SharedValues::owns(key)) continue;
        restoration.one(key,
                        [](const Key& found, const Reader& value) { context.shared_values.inherit(found, value); });
      }
    } else if (phase == Phase::variables) {
      compare_globals(restoration);
      restore_globals();
      initial_ = read_scoped(true);
    } else if (phase == Phase::done) {
      for (const auto& [key, value] : read_scoped(false)) {
        if (context.shared_values.find(key) == nullptr) context.shared_values.assume(key, value);
      }
      each_value(".", [this](const std::string& key, const SharedValues::Entry& entry) { restore_scoped(key, entry); });
      offers_.restart();
      if (!context.relay.has_hello()) context.shared_values.measure();
    }
  }

  void scan(const Budget&) override {
    recently_written_.clear();
    context.shared_values.maintain(gettick());
    offer();
  }

  void checkpoint() override { flush(true); }

  void before_reload() override {
    flush(true);
    is_watching_ = false;
  }

  /// A reload reads `$` variables from the table. It empties `$@` and `.` variables on every shard, but each shard runs
  /// only its own NPCs' OnInit.
  void after_reload() override {
    touched_.clear();
    Values fresh = read_scoped(false);
    std::vector<Variable> differing;
    globals_.each([&](Variable variable) {
      const std::string value = GlobalVariables::read(variable).encode();
      if (!GlobalVariables::is_permanent(variable)) {
        fresh[variable.spelled()] = value;
      } else if (value != context.shared_values.get(variable.spelled())) {
        differing.push_back(variable);
      }
    });
    for (const char* prefix : {"$", "."}) {
      each_value(prefix, [&](const std::string& key, const SharedValues::Entry& entry) {
        const std::optional<Location> at = SharedValues::current(entry).value.empty() ? std::nullopt : locate(key);
        if (!at || at->is_guest || !read(*at).empty()) return;
        if (is_permanent(key)) return differing.push_back(at->variable);
        if (context.shared_values.find(key) == nullptr) return context.shared_values.assume(key, {});
        if (key.front() == '$' && SharedValues::current(entry).scripts != 0)
          return apply(*at, context.shared_values.get(key));
        context.shared_values.propose(key, {}, checksum());
      });
    }
    for (const Variable variable : differing) {
      const std::string key = variable.spelled();
      if (!globals_.has_stale_row(variable)) {
        touched_.insert(key);
        continue;
      }
      try_or_report("Ignored the shared variable " + key, [&] { apply(key, context.shared_values.get(key)); });
    }
    for (const auto& [key, value] : fresh) share_reloaded(key, value);
    offers_.restart();
    is_watching_ = true;
  }

  bool is_exported(const std::string& npc) const { return exported_.count('n' + npc) > 0; }

  /// Starts to share the variables of an NPC of this shard, or of the NPC that it duplicates.
  void export_npc(const npc_data& named) {
    const npc_data* npc = named.src_id != 0 ? map_id2nd(named.src_id) : &named;
    if (npc == nullptr || block(*npc).m < 0 || !exported_.insert(std::string("n") + npc->exname).second) return;
    Values values;
    read_npc(*npc, values);
    for (const auto& [key, value] : values) {
      const auto initial = initial_.find(key);
      context.shared_values.write(key, value, initial != initial_.end() && initial->second == value ? checksum() : 0);
    }
    context.shared_values.write(export_prefix + std::string(npc->exname), "1");
  }

  /// Gives a new guest the values that have arrived.
  void fill(const npc_data& guest) {
    for (const std::string& key : context.shared_values.keys(std::string(".n") + guest.exname + '\t')) {
      try_or_report("Ignored the shared variable " + key, [&] { apply(key, context.shared_values.get(key)); });
    }
  }

 private:
  using Values = std::unordered_map<std::string, std::string>;

  static constexpr const char* export_prefix = "export\t";

  struct Location {
    Variable variable;
    /// Null for a global variable.
    reg_db* scope;
    bool is_guest;
  };

  static std::uint64_t checksum() { return context.start_up.version(); }
  static bool is_permanent(const std::string& key) { return key.front() == '$' && !begins_with(key, "$@"); }
  /// This shard's name in `VariableOffers`.
  static std::string shard() { return OtherShards::own_map(); }
  static std::string key_of(const std::string& owner, Variable variable) {
    return '.' + owner + '\t' + variable.spelled();
  }

  /// Nothing if this process lacks the owner. Throws `BadRecord`.
  std::optional<Location> locate(const std::string& key) {
    if (key.front() == '$') {
      const Variable variable = Variable::parse(key, "$");
      require(!globals_.is_local(variable), "the variable is not shared");
      return Location{variable, nullptr, false};
    }
    const std::size_t separator = key.find('\t');
    require(separator != std::string::npos && separator > 2, "the key names no variable");
    const std::string owner = key.substr(2, separator - 2);
    script_code* code = nullptr;
    const npc_data* npc = key[1] == 'n' ? npc_name2id(owner.c_str()) : nullptr;
    if (npc != nullptr && npc->subtype == NPCTYPE_SCRIPT) code = npc->u.scr.script;
    if (key[1] == 'f') code = find_function(owner);
    if (code == nullptr) return std::nullopt;
    const Variable variable = Variable::parse(key.substr(separator + 1), ".");
    require(!begins_with(variable.name(), ".@"), "the variable's name is invalid");
    return Location{variable, &code->local, npc != nullptr && is_guest(*npc)};
  }

  static std::string read(const Location& at) {
    if (at.scope == nullptr) return GlobalVariables::read(at.variable).encode();
    return at.scope->vars != nullptr ? ScriptValue::read(at.scope->vars, at.variable).encode() : std::string();
  }

  /// Throws `BadRecord`.
  static ScriptValue decode(const std::string& value, Variable variable) {
    const Reader fields(value);
    require(!fields.has(variable.is_text() ? 1 : 2), "the value has the wrong type");
    return {fields.integer(1), fields.text(2, Store::longest_value)};
  }

  template <typename Visit>
  static void each_value(const char* prefix, Visit visit) {
    context.shared_values.each(prefix, [&](const std::string& key, const SharedValues::Entry& entry) {
      try {
        visit(key, entry);
      } catch (const BadRecord& error) {
        report("Ignored the shared variable " + key + ": " + error.what());
      }
      return true;
    });
  }

  static void read_code(const std::string& owner, const script_code* code, Values& values) {
    if (code == nullptr || code->local.vars == nullptr) return;
    each_entry(code->local.vars, [&](DBKey key, DBData*) {
      values[key_of(owner, {key.i64})] = ScriptValue::read(code->local.vars, {key.i64}).encode();
    });
  }

  static void read_npc(const npc_data& npc, Values& values) {
    if (npc.subtype != NPCTYPE_SCRIPT || npc.src_id != 0) return;
    read_code(std::string("n") + npc.exname, npc.u.scr.script, values);
  }

  /// Without `has_all_npcs`, only what is shared.
  Values read_scoped(bool has_all_npcs) const {
    Values values;
    each_npc([&](const npc_data& npc) {
      if (has_all_npcs || is_mapless(npc) || (is_exported(npc.exname) && !is_guest(npc))) read_npc(npc, values);
    });
    each_entry(script_get_userfunc_db(), [&](DBKey key, DBData* data) {
      read_code(std::string("f") + key.str, static_cast<script_code*>(db_data2ptr(data)), values);
    });
    return values;
  }

  std::uint64_t world() const { return world_ + context.start_up.game().id; }
  bool offer() {
    return offers_.is_done() || offers_.advance(checksum(), shard(), world(), globals_.is_table_private());
  }

  /// Decides what the table and the start-up events of this process add to the bridge's global variables.
  void compare_globals(Restoration& restoration) {
    if (std::exchange(has_compared_, true)) return;
    globals_.note_deleted_rows();
    const bool has_records = !context.records.keys(RecordType::variable).empty();
    const std::unordered_set<int64> recorded = take_records(restoration);
    // A shard without state may have last run before it got the extension, and then wrote only to the operator's table.
    const bool is_table_newer = !globals_.is_table_private() && !restoration.has_earlier_state();
    const bool knows_table =
        !take_edits() && (has_records || (offers_.has_table(globals_.is_table_private()) && !is_table_newer));
    const bool knows_startup = offers_.has_startup(shard(), world());
    std::vector<Variable> deleted;
    globals_.each([&](Variable variable) {
      const std::string key = variable.spelled();
      const std::string value = GlobalVariables::read(variable).encode();
      const bool is_from_table = !globals_.is_from_startup(variable);
      if (context.shared_values.find(key) != nullptr) return offers_.renew(key, value, checksum(), is_from_table);
      const bool is_known = is_from_table ? knows_table : knows_startup;
      if (is_known && recorded.count(variable.uid) == 0) return deleted.push_back(variable);
      context.shared_values.assume(key, value);
    });
    for (const Variable variable : deleted) globals_.restore(variable, {}, false);
  }

  /// After a start of the game, the operator's table decides the variables that it had received. Returns whether this
  /// process brings its edits in.
  bool take_edits() {
    const GameStart start = context.start_up.game();
    if (!start.table_version || context.relay.trust_class() != 0 || offers_.has_edits(start.id)) return false;
    if (!globals_.has_operators_rows()) {
      report("Edits to mapreg in the stopped game do not count yet: this map-server loaded while home did not answer");
      return false;
    }
    offers_.begin_edits(start.id);
    each_value("$", [&](const std::string& key, const SharedValues::Entry& entry) {
      if (!is_permanent(key) || entry.pending || entry.version == 0 || entry.version > *start.table_version) return;
      const Variable variable = locate(key)->variable;
      if (!globals_.has_read(variable, entry.shared.value)) offers_.edit(key, GlobalVariables::read(variable).encode());
    });
    return true;
  }

  /// Records of early releases have a copy of all global variables. Returns those that the bridge lacks.
  std::unordered_set<int64> take_records(Restoration& restoration) {
    std::unordered_set<int64> taken;
    restoration.each(RecordType::variable, [&](const Key& key, const Reader& record) {
      context.records.erase(key);
      if (context.shared_values.find(key.name) != nullptr || Ledger::origin_of(record) == Origin::startup) return;
      const Variable variable = Variable::parse(key.name, "$");
      require(!globals_.is_local(variable), "the variable is not replicated");
      globals_.restore(variable, ScriptValue::decode(record.message(Ledger::value_field), variable), true);
      taken.insert(variable.uid);
    });
    return taken;
  }

  void restore_globals() {
    each_value("$", [this](const std::string& key, const SharedValues::Entry& entry) {
      const SharedValue& shared = SharedValues::current(entry);
      const Variable variable = locate(key)->variable;
      const bool is_from_play = shared.scripts == 0 && shared.stamp != 0;
      globals_.restore(variable, decode(shared.value, variable), is_from_play);
      if (is_from_play) globals_.note_recent_change(variable, shared.stamp);
    });
    globals_.end_restore();
    is_watching_ = true;
  }

  void restore_scoped(const std::string& key, const SharedValues::Entry& entry) {
    const std::optional<Location> at = locate(key);
    if (!at) return;
    apply(*at, SharedValues::current(entry).value);
    const auto initial = initial_.find(key);
    if (!at->is_guest) offers_.renew(key, initial != initial_.end() ? initial->second : std::string(), checksum());
  }

  void share_reloaded(const std::string& key, const std::string& value) {
    const SharedValues::Entry* entry = context.shared_values.find(key);
    if (entry == nullptr) return context.shared_values.assume(key, value);
    if (SharedValues::current(*entry).value == value && SharedValues::current(*entry).scripts != 0) return;
    if (context.shared_values.is_congested()) {
      touched_.insert(key);
    } else {
      context.shared_values.write(key, value, checksum());
    }
  }

  void note_writer(int64 uid) {
    if (globals_.assigner() == nullptr || context.relay.trust_class() == 0) return;
    writers_[script_getvarid(uid)] = globals_.assigner()->oid;
  }

  std::string last_writer(Variable variable) const {
    const auto writer = writers_.find(script_getvarid(variable.uid));
    const npc_data* npc = writer != writers_.end() ? map_id2nd(writer->second) : nullptr;
    return npc != nullptr && npc != fake_nd ? npc->exname : "";
  }

  void collect_globals() {
    for (const int64 uid : std::exchange(touched_globals_, {})) {
      std::string key = Variable{uid}.spelled();
      if (GlobalVariables::read({uid}).encode() != context.shared_values.get(key)) touched_.insert(std::move(key));
    }
  }

  /// Only the net change of a round of the main loop is sent. Unless other messages or changes depend on it, a variable
  /// that keeps changing is sent once per scan.
  void flush(bool is_urgent) {
    if (context.other_shards.is_starting()) return;
    collect_globals();
    bool has_sent = false;
    for (auto next = touched_.begin(); next != touched_.end() && !context.shared_values.is_congested();) {
      const auto key = next++;
      if (is_unlocked_counter(*key) || (!is_urgent && recently_written_.count(*key) > 0)) continue;
      if (send_change(*key, context.shared_values.get(*key))) {
        recently_written_.insert(*key);
        has_sent = true;
      }
      touched_.erase(key);
    }
    if (has_sent && !is_urgent && !touched_.empty()) flush(true);
  }

  /// Returns whether the variable differs from `known`, and was sent. A value that is too large to share is undone.
  bool send_change(const std::string& key, const std::string& known) {
    bool is_sent = false;
    try_or_report("Did not share the variable " + key, [&] {
      const std::optional<Location> at = locate(key);
      if (!at || read(*at) == known) return;
      if (at->scope == nullptr) globals_.note_change(at->variable);
      const Relay::Sender sender(context.relay, last_writer(at->variable));
      is_sent = context.shared_values.write(key, read(*at));
      if (!is_sent) apply(*at, context.shared_values.get(key));
    });
    return is_sent;
  }

  void receive(const std::string& key, const std::string& previous, const std::string& value) {
    const std::optional<Location> at = locate(key);
    if (!at) return;
    if (is_unlocked_counter(key)) return apply_below_change(key, *at, previous, value);
    const bool is_touched =
        touched_.erase(key) > 0 || (at->scope == nullptr && touched_globals_.count(at->variable.uid) > 0);
    if (!is_touched || !send_change(key, previous)) apply(*at, value);
  }

  /// Keeps what scripts have added since the last shared value.
  void apply_below_change(const std::string& key, const Location& at, const std::string& previous,
                          const std::string& value) {
    const auto number = [](const std::string& encoded) {
      return static_cast<std::uint64_t>(Reader(encoded).integer(1));
    };
    const std::uint64_t change = number(read(at)) - number(previous);
    apply(at, value);
    if (change == 0) return;
    apply(at, ScriptValue{static_cast<int64>(number(value) + change)}.encode());
    touched_.insert(key);
  }

  void apply(const std::string& key, const std::string& value) {
    if (const std::optional<Location> at = locate(key)) apply(*at, value);
  }

  void apply(const Location& at, const std::string& value) {
    const ScriptValue decoded = decode(value, at.variable);
    if (read(at) == decoded.encode()) return;
    if (at.scope == nullptr) return globals_.assign(at.variable, decoded);
    const ScopedValue access(is_own_access_, true);
    if (at.scope->vars == nullptr) at.scope->vars = i64db_alloc(DB_OPT_RELEASE_DATA);
    decoded.write(*at.scope, at.variable);
  }

  GlobalVariables& globals_;
  ScopedVariables& scoped_;
  /// The checksum of the loaded scripts and maps.
  const std::uint64_t& world_;
  VariableOffers offers_{context.shared_values, context.relay};
  /// The `.` variables as the start-up events of this process left them.
  Values initial_;
  std::unordered_set<int64> touched_globals_;
  std::set<std::string> touched_;
  /// On a volunteer, by the name of a variable: the NPC that has assigned it last.
  std::unordered_map<int32, int32> writers_;
  std::unordered_set<std::string> recently_written_;
  std::unordered_set<std::string> exported_;
  bool has_compared_ = false;
  /// From the restore on, except in a reload.
  bool is_watching_ = false;
  /// rAthena's tables report the module's own writes too.
  bool is_own_access_ = false;
};

}  // namespace mesh
