// The `.` variables of NPCs and functions, and the `'` variables of instances.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../access/wrap.hpp"
#include "../scripts/npc_directory.hpp"
#include "../scripts/npc_goods.hpp"

namespace mesh {

/// rAthena creates a script's table of variables when a script first needs it, and frees it again while it is empty.
/// Each table is observed from its creation, so every assignment is noticed, whichever command makes it.
class ScopedVariables {
 public:
  explicit ScopedVariables(NpcDirectory& directory) : directory_(directory) {}

  void install() {
    wrap_script_command("callfunc", [this](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      if (result == SCRIPT_CMD_SUCCESS && !is_watched(st->script->local.vars)) {
        watch_function(script_getstr(st, 2), *st->script);
      }
      return result;
    });
    wrap_script_command("getvariableofnpc", [this](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      if (result == SCRIPT_CMD_SUCCESS) watch_npc(npc_name2id(script_getstr(st, 3)));
      return result;
    });
  }

  void baseline() {
    each_npc([this](npc_data& npc) { watch_npc(&npc); });
  }

  /// Duplicates, including an instance's NPCs, share the variables of their source.
  void watch_npc(const npc_data* npc) {
    if (npc == nullptr || !has_code(*npc)) return;
    DBMap* table = npc->u.scr.script->local.vars;
    if (table == nullptr || is_watched(table)) return;
    if (const npc_data* source = npc->src_id != 0 ? map_id2nd(npc->src_id) : npc) {
      const NpcName& name = directory_.name_of(*source);
      watch(table, name.place, npc_owner + name.name);
    }
  }

  void watch_function(const std::string& name, const script_code& code) {
    watch(code.local.vars, {}, function_owner + name);
  }

  void watch_instance(int32 id, const s_instance_data& instance) {
    watch(instance.regs.vars, {}, instance_owner + std::to_string(id));
  }

  void collect(Origin origin) {
    for (const auto& [place, name] : std::exchange(freed_, {})) ledger_.set(place, name, {}, origin);
    for (DBMap* table : std::exchange(changed_tables_, {})) {
      const auto scope = scopes_.find(table);
      if (scope == scopes_.end()) continue;
      for (const int64 uid : std::exchange(scope->second.changed, {})) {
        const std::string value = ScriptValue::read(table, {uid}).encode();
        ledger_.set(scope->second.place, scope->second.name_of({uid}), value, origin);
      }
    }
  }

  void restore(Restoration& restoration, World world) {
    ledger_.restore(restoration, world, [&](const std::string& place, const std::string& name, const Reader& value) {
      const std::size_t separator = name.find('\t');
      require(separator != std::string::npos && separator > 0, "the key names no variable");
      const char kind = name.front();
      const std::string owner = name.substr(1, separator - 1);
      if (kind == npc_owner && directory_.find({place, owner}) == nullptr && !value.has(1) && !value.has(2)) return;
      const Variable variable = Variable::parse(name.substr(separator + 1), kind == instance_owner ? "'" : ".");
      require(!begins_with(variable.name(), ".@"), "the variable's name is invalid");
      const ScriptValue decoded = ScriptValue::decode(value, variable);
      reg_db& scope = require_scope(kind, place, owner);
      if (scope.vars == nullptr) scope.vars = i64db_alloc(DB_OPT_RELEASE_DATA);
      watch(scope.vars, place, kind + owner);
      decoded.write(scope, variable);
    });
  }

  /// Told of each variable that is about to change.
  std::function<void(const std::string& place, const std::string& owner, int64 uid)> on_assignment;

 private:
  static constexpr char npc_owner = 'n';
  static constexpr char function_owner = 'f';
  static constexpr char instance_owner = 'i';

  struct Scope {
    std::string place;
    std::string owner;
    std::unordered_set<int64> changed = {};

    std::string name_of(Variable variable) const { return owner + '\t' + variable.spelled(); }
  };

  static bool is_watched(const DBMap* table) { return TableObserver<ScopedVariables, &DBMap::put>::is_attached(table); }

  void watch(DBMap* table, const std::string& place, const std::string& owner) {
    if (table == nullptr || is_watched(table)) return;
    scopes_[table] = {place, owner};
    const auto assigned = [this](DBMap* changed, DBKey key, auto...) { note(changed, key.i64); };
    TableObserver<ScopedVariables, &DBMap::put>::attach(table, assigned);
    // An assignment of zero or the empty text.
    TableObserver<ScopedVariables, &DBMap::remove>::attach(table, assigned);
    TableObserver<ScopedVariables, &DBMap::vdestroy>::attach(table, [this](DBMap* freed, auto...) { release(freed); });
    note_all(table);
  }

  void note(DBMap* table, int64 uid) {
    Scope& scope = scopes_.at(table);
    if (on_assignment) on_assignment(scope.place, scope.owner, uid);
    auto& changed = scope.changed;
    if (changed.empty()) changed_tables_.push_back(table);
    changed.insert(uid);
  }

  void note_all(DBMap* table) {
    if (db_size(table) > 0) each_entry(table, [&](DBKey key, DBData*) { note(table, key.i64); });
  }

  void release(DBMap* table) {
    // At exit, rAthena may free the variables' names before their tables.
    if (context.stage == Stage::stopping) return;
    note_all(table);
    const Scope& scope = scopes_.at(table);
    for (const int64 uid : scope.changed) freed_.emplace(scope.place, scope.name_of({uid}));
    scopes_.erase(table);
  }

  reg_db& require_scope(char kind, const std::string& place, const std::string& owner) const {
    if (kind == npc_owner) {
      npc_data& npc = directory_.require_npc({place, owner});
      require(npc.subtype == NPCTYPE_SCRIPT && npc.src_id == 0 && npc.u.scr.script != nullptr,
              "the NPC has no script of its own");
      return npc.u.scr.script->local;
    }
    require(place.empty(), "the variable's owner has no map");
    if (kind == function_owner) {
      auto* code = find_function(owner);
      require(code != nullptr, "the function does not exist");
      return code->local;
    }
    s_instance_data* instance = kind == instance_owner ? find_instance(require_number<int32>(owner)) : nullptr;
    require(instance != nullptr, "the instance does not exist");
    return instance->regs;
  }

  NpcDirectory& directory_;
  Ledger ledger_{context.records, RecordType::npc, "var\t"};
  std::unordered_map<DBMap*, Scope> scopes_;
  std::vector<DBMap*> changed_tables_;
  /// The places and names of variables whose table has been freed.
  std::set<std::pair<std::string, std::string>> freed_;
};

}  // namespace mesh
