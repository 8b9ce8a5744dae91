// A player's `@` variables.
#pragma once

#include "../scripts/script_values.hpp"

namespace mesh {

class SessionVariables {
 public:
  /// Leaves out the variables of the node's entry script, and the largest arrays for as long as there is too little room.
  static Writer encode(map_session_data& sd, std::size_t room) {
    std::set<int32> left_out;
    for (;;) {
      Writer list;
      each_variable(sd, left_out, [&](Variable variable) { add(list, sd, variable); });
      const auto subject = [&] {
        return std::string("the @ variables of ") + sd.status.name + ", of which the largest is " +
               get_str(largest(sd, left_out));
      };
      if (list.size() <= room) {
        if (!list.empty()) context.reports.measure(list.size(), room, "bytes", subject);
        return list;
      }
      report_limit("48,000 bytes are too few for " + subject() + ". It is not kept");
      left_out.insert(largest(sd, left_out));
    }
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

  template <typename Visit>
  static void each_variable(map_session_data& sd, const std::set<int32>& left_out, Visit visit) {
    each_entry(sd.regs.vars, [&](DBKey key, DBData*) {
      const Variable variable{key.i64};
      if (variable.name()[0] == '@' && !is_reserved(variable) && left_out.count(script_getvarid(key.i64)) == 0)
        visit(variable);
    });
  }

  static void add(Writer& list, map_session_data& sd, Variable variable) {
    const char* text = variable.is_text() ? pc_readregstr(&sd, variable.uid) : nullptr;
    const int64 number = variable.is_text() ? 0 : pc_readreg(&sd, variable.uid);
    list.message(1, Writer().integer(1, number).text(2, text != nullptr ? text : "").text(3, variable.spelled()));
  }

  /// The id of the name with the most bytes.
  static int32 largest(map_session_data& sd, const std::set<int32>& left_out) {
    std::map<int32, std::size_t> sizes;
    each_variable(sd, left_out, [&](Variable variable) {
      Writer one;
      add(one, sd, variable);
      sizes[script_getvarid(variable.uid)] += one.size();
    });
    return largest_of(sizes);
  }

  std::vector<std::pair<Variable, ScriptValue>> values_;
};

}  // namespace mesh
