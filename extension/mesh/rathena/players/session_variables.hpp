// A player's `@` variables.
#pragma once

#include "../scripts/script_values.hpp"

namespace mesh {

class SessionVariables {
 public:
  /// Leaves out the variables of the node's entry script.
  static Writer encode(map_session_data& sd) {
    Writer list;
    each_entry(sd.regs.vars, [&](DBKey key, DBData*) {
      const Variable variable{key.i64};
      if (variable.name()[0] != '@' || is_reserved(variable)) return;
      const char* text = variable.is_text() ? pc_readregstr(&sd, variable.uid) : nullptr;
      add(list, variable, {variable.is_text() ? 0 : pc_readreg(&sd, variable.uid), text != nullptr ? text : ""});
    });
    return list;
  }

  SessionVariables() = default;

  /// Throws `BadRecord`.
  explicit SessionVariables(const Reader& list) {
    for (const Reader& entry : list.messages(1, Store::longest_value)) {
      const Variable variable = Variable::parse(entry.text(3, longest_spelling), "@");
      require(!is_reserved(variable), "a variable's name is reserved");
      values_.emplace_back(variable, ScriptValue::decode(entry, variable));
    }
  }

  void give_to(map_session_data& sd) const {
    for (const auto& [variable, value] : values_) {
      if (variable.is_text()) {
        pc_setregstr(&sd, variable.uid, value.text.c_str());
      } else {
        pc_setreg(&sd, variable.uid, value.number);
      }
    }
  }

 private:
  static constexpr std::size_t longest_spelling = 48;

  static bool is_reserved(Variable variable) {
    return strcmpi(variable.name(), "@mesh_entered") == 0 || strcmpi(variable.name(), "@mesh_return") == 0;
  }

  static void add(Writer& list, Variable variable, const ScriptValue& value) {
    list.message(1, Writer().integer(1, value.number).text(2, value.text).text(3, variable.spelled()));
  }

  std::vector<std::pair<Variable, ScriptValue>> values_;
};

}  // namespace mesh
