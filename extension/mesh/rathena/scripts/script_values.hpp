// Names and values of script variables in records.
#pragma once

#include "../../pure/base/text.hpp"
#include "places.hpp"

namespace mesh {

/// rAthena compares names without regard to case, and remembers whichever spelling it saw first.
/// One variable or array element.
struct Variable {
  /// rAthena's id: the name's id and the index.
  int64 uid;

  const char* name() const { return get_str(script_getvarid(uid)); }
  bool is_text() const { return is_string_variable(name()); }

  /// For example `$winners$[3]`.
  std::string spelled() const {
    const uint32 index = script_getvaridx(uid);
    return lower_case(name()) + (index != 0 ? "[" + std::to_string(index) + "]" : "");
  }

  /// The inverse of `spelled`, for a name that must begin with `prefix`.
  static Variable parse(const std::string& text, std::string_view prefix) {
    constexpr std::size_t longest_name = 32;
    const std::size_t bracket = text.find('[');
    const std::string name = text.substr(0, bracket);
    require(!name.empty() && name.size() <= longest_name && begins_with(name, prefix) && name == lower_case(name),
            "the variable's name is invalid");
    uint32 index = 0;
    if (bracket != std::string::npos) {
      require(text.back() == ']', "the variable's index is invalid");
      index = require_number<uint32>(std::string_view(text).substr(bracket + 1, text.size() - bracket - 2));
      require(index != 0 && index < SCRIPT_MAX_ARRAYSIZE, "the variable's index is invalid");
    }
    return {static_cast<int64>(reference_uid(add_str(name.c_str()), index))};
  }
};

/// Zero and the empty text encode as nothing, just as rAthena stores nothing for them.
struct ScriptValue {
  int64 number = 0;
  std::string text = {};

  std::string encode() const { return Writer().integer(1, number).text(2, text).bytes(); }

  static ScriptValue decode(const Reader& value, Variable variable) {
    require(!value.has(variable.is_text() ? 1 : 2), "the value has the wrong type");
    return {value.integer(1), context.renames.apply(value.text(2, Store::longest_value))};
  }

  /// From the table of an NPC, a function, an instance or a running script.
  static ScriptValue read(DBMap* table, Variable variable) {
    if (!variable.is_text()) return {i64db_i64get(table, variable.uid)};
    const auto* text = static_cast<const char*>(i64db_get(table, variable.uid));
    return {0, text != nullptr ? text : ""};
  }

  void write(reg_db& scope, Variable variable) const {
    if (variable.is_text()) {
      set_reg_str(nullptr, nullptr, variable.uid, variable.name(), text.c_str(), &scope);
    } else {
      set_reg_num(nullptr, nullptr, variable.uid, variable.name(), number, &scope);
    }
  }
};

/// Calls `visit(key, data)` for each entry of one of rAthena's tables.
template <typename Visit>
void each_entry(DBMap* table, Visit visit) {
  DBIterator* iterator = db_iterator(table);
  DBKey key;
  for (DBData* data = iterator->first(iterator, &key); data != nullptr; data = iterator->next(iterator, &key)) {
    visit(key, data);
  }
  dbi_destroy(iterator);
}

/// Each of rAthena's tables has its own pointers to its methods, so a single table can be observed. `observe`
/// receives the table and the arguments of each call, before the call. All tables of one `Owner` share it.
template <typename Owner, auto method>
class TableObserver;

template <typename Owner, typename Result, typename... Arguments, Result (*DBMap::*method)(DBMap*, Arguments...)>
class TableObserver<Owner, method> {
 public:
  using Observe = void(DBMap*, Arguments...);

  static bool is_attached(const DBMap* table) { return table->*method == &call; }

  static void attach(DBMap* table, std::function<Observe> observe = static_cast<Observe*>(&Owner::observe)) {
    if (is_attached(table)) return;
    observe_ = std::move(observe);
    original_ = std::exchange(table->*method, &call);
  }

  static Result unobserved(DBMap* table, Arguments... arguments) { return original_(table, arguments...); }

 private:
  static Result call(DBMap* table, Arguments... arguments) {
    observe_(table, arguments...);
    return original_(table, arguments...);
  }

  static inline Result (*original_)(DBMap*, Arguments...) = nullptr;
  static inline std::function<Observe> observe_;
};

inline script_code* find_function(const std::string& name) {
  return static_cast<script_code*>(strdb_get(script_get_userfunc_db(), name.c_str()));
}

inline bool has_code(const npc_data& npc) { return npc.subtype == NPCTYPE_SCRIPT && npc.u.scr.script != nullptr; }

/// The first label of a script NPC that passes `test`, or null.
template <typename Test>
const npc_label_list* find_label(const npc_data& npc, Test test) {
  npc_label_list* const end = npc.u.scr.label_list + npc.u.scr.label_list_num;
  const npc_label_list* found = std::find_if(npc.u.scr.label_list, end, test);
  return found != end ? found : nullptr;
}

inline const npc_label_list* label_named(const npc_data& npc, const char* name) {
  return find_label(npc, [name](auto& label) { return strcmpi(label.name, name) == 0; });
}

inline script_state& script_in(DBData* data) { return *static_cast<script_state*>(db_data2ptr(data)); }

/// Calls `visit(st)` for each script that runs or waits.
template <typename Visit>
void each_script(Visit visit) {
  each_entry(st_db, [&](DBKey, DBData* data) { visit(script_in(data)); });
}

/// Calls `visit(st)` when a script is about to start. It ends at once if its state is then `END`.
template <typename Visit>
void on_script_start(Visit visit) {
  TableObserver<Visit, &DBMap::put>::attach(st_db,
                                            [=](DBMap*, DBKey, DBData data, DBData*) { visit(script_in(&data)); });
}

/// Calls `visit(id)` when a script ends.
template <typename Visit>
void on_script_end(Visit visit) {
  TableObserver<Visit, &DBMap::remove>::attach(st_db, [=](DBMap*, DBKey key, DBData*) { visit(key.ui); });
}

}  // namespace mesh
