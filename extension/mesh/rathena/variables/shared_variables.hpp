// Shares `$` and `$@` variables, and the `.` variables of code that exists on more than one shard.
#pragma once

#include "../scripts/other_shards.hpp"
#include "../scripts/variable_table.hpp"
#include "global_variables.hpp"
#include "scoped_variables.hpp"

namespace mesh {

/// A key is a global variable's name, or `.`, the owner, a tab and the name. The owner is `n` and an NPC, or `f` and a
/// function. The variables of an NPC with a map are shared from the time that it is exported.
class SharedVariables : public Module {
 public:
  SharedVariables(GlobalVariables& globals, ScopedVariables& scoped) : globals_(globals), scoped_(scoped) {}

  /// Whether scripts have added to the variable without its lock. The change then waits here, on top of those that arrive.
  std::function<bool(const std::string& key)> is_unlocked_counter = [](const std::string&) { return false; };

  void install() override {
    table_.read_configuration();
    globals_.on_access = [this](int64 uid) {
      if (!is_own_access_ && playing()) touched_globals_.insert(uid);
    };
    scoped_.on_assignment = [this](const std::string& place, const std::string& owner, int64 uid) {
      if (is_own_access_ || !playing() || owner.front() == 'i') return;
      const npc_data* npc = owner.front() == 'n' && place.empty() ? npc_name2id(owner.c_str() + 1) : nullptr;
      if (npc != nullptr && is_nodes_own(*npc)) return;
      if (place.empty() || exported_.count(owner) > 0) touched_.insert(key_of(owner, {uid}));
    };
    context.shared_values.spell = [](const std::string& key) {
      return is_permanent(key) ? get_str(add_str(key.substr(0, key.find('[')).c_str())) : "";
    };
    context.relay.before_sending([this](bool is_urgent) { flush(is_urgent); });
    for (const char* prefix : {"$", "."}) {
      context.shared_values.on(prefix,
                               [this](const std::string& key, const std::string& value) { receive(key, value); });
    }
    context.shared_values.on(export_prefix, [this](const std::string& key, const std::string&) {
      exported_.insert('n' + key.substr(strlen(export_prefix)));
    });
    context.relay.on(Topic::ready, [this](const RelayMessage&) { plan_seeds(); });
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::variables) {
      initial_ = read_all(true);
    } else if (phase == Phase::done) {
      known_ = read_all(false);
      for (const Key& key : context.records.keys(RecordType::world)) {
        if (!SharedValues::owns(key)) continue;
        restoration.one(key,
                        [](const Key& found, const Reader& value) { context.shared_values.inherit(found, value); });
      }
    }
  }

  void scan(const Budget&) override {
    const t_tick now = gettick();
    recently_written_.clear();
    context.shared_values.maintain(now);
    for (int count = 0; count < seeds_per_scan && !seeds_.empty() && context.relay.is_ready(); ++count) {
      const auto seed = seeds_.extract(seeds_.begin());
      if (context.shared_values.find(seed.key()) == nullptr) {
        context.shared_values.propose(seed.key(), seed.mapped(), checksum());
      }
    }
    if (now < next_table_write_) return;
    const ScopedValue access(is_own_access_, true);
    if (!table_.write_some()) next_table_write_ = now + table_interval;
  }

  void checkpoint() override { flush(true); }

  void seal() override {
    const ScopedValue access(is_own_access_, true);
    while (table_.write_some()) {
    }
  }

  void before_reload() override {
    flush(true);
    seal();
  }

  /// A reload empties `$@` and `.` variables on every shard, but each shard runs only its own NPCs' OnInit.
  void after_reload() override {
    touched_.clear();
    seeds_.clear();
    const Values fresh = read_all(false);
    for (const auto& [key, value] : fresh) {
      const SharedValues::Entry* entry = context.shared_values.find(key);
      if (is_permanent(key)) {
        touched_.insert(key);
        continue;
      }
      known_[key] = value;
      if (entry == nullptr) {
        seeds_[key] = value;
      } else if (context.shared_values.get(key) != value || SharedValues::current(*entry).scripts == 0) {
        context.shared_values.write(key, value, checksum());
      }
    }
    for (const auto& [key, value] : Values(known_)) {
      if (fresh.count(key) > 0) continue;
      if (is_permanent(key)) {
        touched_.insert(key);
        continue;
      }
      known_.erase(key);
      const SharedValues::Entry* entry = context.shared_values.find(key);
      if (entry == nullptr || !locate(key) || locate(key)->is_guest) continue;
      if (key.front() == '$' && SharedValues::current(*entry).scripts != 0) {
        apply(key, context.shared_values.get(key));
      } else {
        context.shared_values.propose(key, {}, checksum());
      }
    }
  }

  bool is_exported(const std::string& npc) const { return exported_.count('n' + npc) > 0; }

  /// Starts to share the variables of an NPC of this shard, or of the NPC that it duplicates.
  void export_npc(const npc_data& named) {
    const npc_data* npc = named.src_id != 0 ? map_id2nd(named.src_id) : &named;
    if (npc == nullptr || block(*npc).m < 0 || !exported_.insert(std::string("n") + npc->exname).second) return;
    Values values;
    read_npc(*npc, values);
    for (const auto& [key, value] : values) {
      known_[key] = value;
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
  static constexpr int seeds_per_scan = 200;
  static constexpr t_tick table_interval = 1000;

  struct Location {
    Variable variable;
    /// Null for a global variable.
    reg_db* scope;
    bool is_guest;
  };

  static std::uint64_t checksum() { return context.other_shards.scripts_checksum(); }
  static bool is_permanent(const std::string& key) { return key.front() == '$' && !begins_with(key, "$@"); }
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

  std::string read(const Location& at) {
    const ScopedValue access(is_own_access_, true);
    if (at.scope == nullptr) return VariableTable::read(at.variable).encode();
    return at.scope->vars != nullptr ? ScriptValue::read(at.scope->vars, at.variable).encode() : std::string();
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
  Values read_all(bool has_all_npcs) {
    const ScopedValue access(is_own_access_, true);
    Values values;
    each_entry(regs.vars, [&](DBKey key, DBData*) {
      const Variable variable{key.i64};
      if (!globals_.is_local(variable)) values[variable.spelled()] = VariableTable::read(variable).encode();
    });
    each_npc([&](const npc_data& npc) {
      if (has_all_npcs || is_mapless(npc) || (is_exported(npc.exname) && !is_guest(npc))) read_npc(npc, values);
    });
    each_entry(script_get_userfunc_db(), [&](DBKey key, DBData* data) {
      read_code(std::string("f") + key.str, static_cast<script_code*>(db_data2ptr(data)), values);
    });
    return values;
  }

  /// Only the net change of a round of the main loop is sent. Unless other messages or changes depend on it, a variable
  /// that keeps changing is sent once per scan.
  void flush(bool is_urgent) {
    if (context.other_shards.is_starting()) return;
    for (const int64 uid : std::exchange(touched_globals_, {})) touched_.insert(Variable{uid}.spelled());
    bool has_sent = false;
    for (const std::string& key : std::exchange(touched_, {})) {
      if (is_unlocked_counter(key) || (!is_urgent && recently_written_.count(key) > 0)) {
        touched_.insert(key);
      } else if (send_change(key)) {
        recently_written_.insert(key);
        has_sent = true;
      }
    }
    if (has_sent && !is_urgent && !touched_.empty()) flush(true);
  }

  /// Keeps what scripts have added since the last shared value.
  void apply_below_change(const std::string& key, const std::string& value) {
    const std::optional<Location> at = locate(key);
    if (!at) return;
    const auto number = [](const std::string& encoded) {
      return static_cast<std::uint64_t>(Reader(encoded).integer(1));
    };
    const auto known = known_.find(key);
    const std::uint64_t change = number(read(*at)) - (known != known_.end() ? number(known->second) : 0);
    apply(key, value);
    if (change == 0) return;
    assign(*at, {static_cast<int64>(number(value) + change)});
    touched_.insert(key);
  }

  bool send_change(const std::string& key) {
    std::optional<Location> at;
    try_or_report("Did not share the variable " + key, [&] { at = locate(key); });
    if (!at) return false;
    const std::string value = read(*at);
    const auto known = known_.find(key);
    if (known != known_.end() ? known->second == value : value.empty()) return false;
    set_or_erase(known_, key, value);
    context.shared_values.write(key, value);
    return true;
  }

  void receive(const std::string& key, const std::string& value) {
    if (const SharedValues::Entry* entry = is_permanent(key) ? context.shared_values.find(key) : nullptr) {
      // rAthena keeps the first spelling that it sees.
      const std::string& spelling = SharedValues::current(*entry).spelling;
      if (lower_case(spelling) == key.substr(0, key.find('['))) add_str(spelling.c_str());
    }
    if (is_unlocked_counter(key)) return apply_below_change(key, value);
    if (touched_.erase(key) > 0 && send_change(key)) return;
    apply(key, value);
    if (!has_seeded_) renew(key, value);
  }

  void apply(const std::string& key, const std::string& value) {
    const std::optional<Location> at = locate(key);
    if (!at) return;
    const Reader fields(value);
    require(!fields.has(at->variable.is_text() ? 1 : 2), "the value has the wrong type");
    const ScriptValue decoded{fields.integer(1), fields.text(2, Store::longest_value)};
    set_or_erase(known_, key, decoded.encode());
    if (read(*at) != decoded.encode()) assign(*at, decoded);
  }

  void assign(const Location& at, const ScriptValue& value) {
    const ScopedValue access(is_own_access_, true);
    if (at.scope == nullptr) return table_.assign(at.variable, value);
    if (at.scope->vars == nullptr) at.scope->vars = i64db_alloc(DB_OPT_RELEASE_DATA);
    value.write(*at.scope, at.variable);
  }

  /// A value that no script has changed during play yields to an edited OnInit, and to the operator's table.
  void renew(const std::string& key, const std::string& value) {
    const SharedValues::Entry* entry = context.shared_values.find(key);
    if (entry == nullptr || SharedValues::current(*entry).scripts == 0) return;
    const bool prefers_table = is_permanent(key) && context.relay.trust_class() == 0 && entry->writer_class != 0;
    if (SharedValues::current(*entry).scripts == checksum() && !prefers_table) return;
    const auto initial = initial_.find(key);
    const std::optional<Location> at = locate(key);
    // Another shard's NPC may have assigned a global variable.
    if (!at || at->is_guest || (initial == initial_.end() && at->scope == nullptr)) return;
    const std::string own = initial != initial_.end() ? initial->second : std::string();
    if (own != value) context.shared_values.propose(key, own, checksum());
  }

  void plan_seeds() {
    has_seeded_ = true;
    for (const auto& [key, value] : known_) {
      if (context.shared_values.find(key) == nullptr) seeds_[key] = value;
    }
  }

  GlobalVariables& globals_;
  ScopedVariables& scoped_;
  VariableTable table_;
  /// What the table and the start-up events of this process produced.
  Values initial_;
  /// The values that this process has sent or received.
  Values known_;
  /// Values of this process that the bridge lacks.
  std::map<std::string, std::string> seeds_;
  std::unordered_set<int64> touched_globals_;
  std::set<std::string> touched_;
  std::unordered_set<std::string> recently_written_;
  std::unordered_set<std::string> exported_;
  t_tick next_table_write_ = 0;
  bool has_seeded_ = false;
  /// rAthena's tables report the module's own reads and writes too.
  bool is_own_access_ = false;
};

}  // namespace mesh
