// The global variables in which rAthena returns a command's result, such as `$@partymemberaid`.
#pragma once

#include "../../pure/scripts/script_outlook.hpp"
#include "variable_table.hpp"

namespace mesh {

/// Any script overwrites them, so one that the mesh interrupts or moves takes its own values along.
class CommandResults {
 public:
  /// The present values of the results among `names`.
  static CommandResults of(const std::set<std::string>& names) {
    CommandResults results;
    for (const std::string& name : names) {
      if (!holds_result(name)) continue;
      std::vector<ScriptValue>& values = results.arrays_[name];
      if (size_of(name) > most_elements) report_limit(name + " has more than 4,000 elements, and the rest is not kept");
      const uint32 count = std::min(size_of(name), most_elements);
      for (uint32 index = 0; index < count; ++index) values.push_back(VariableTable::read(element(name, index)));
    }
    return results;
  }

  void restore() const {
    for (const auto& [name, values] : arrays_) {
      const std::size_t count = std::max<std::size_t>(std::min(size_of(name), most_elements), values.size());
      for (uint32 index = 0; index < count; ++index) {
        VariableTable::write(element(name, index), index < values.size() ? values[index] : ScriptValue{});
      }
    }
  }

  /// Field 1 lists the arrays, each with its name (1) and values (2).
  Writer encode() const {
    Writer list;
    for (const auto& [name, values] : arrays_) {
      Writer array;
      for (const ScriptValue& value : values) array.element(2, value.encode());
      list.message(1, array.text(1, name));
    }
    return list;
  }

  /// Throws `BadRecord`.
  static CommandResults decode(const Reader& list) {
    CommandResults results;
    for (const Reader& array : list.messages(1, most_arrays)) {
      const Variable variable = Variable::parse(array.text(1, Key::longest_name), "$@");
      require(holds_result(variable.spelled()) && script_getvaridx(variable.uid) == 0, "the variable holds no result");
      std::vector<ScriptValue>& values = results.arrays_[variable.spelled()] = {};
      for (const Reader& value : array.messages(2, most_elements)) {
        values.push_back(ScriptValue::decode(value, variable));
      }
    }
    return results;
  }

 private:
  static constexpr std::size_t most_arrays = 64;
  static constexpr uint32 most_elements = 4000;

  static Variable element(const std::string& name, uint32 index) {
    return {static_cast<int64>(reference_uid(add_str(name.c_str()), index))};
  }

  /// At least 1, because rAthena does not list the first element.
  static uint32 size_of(const std::string& name) {
    if (regs.arrays == nullptr) return 1;
    const auto* array = static_cast<script_array*>(idb_get(regs.arrays, add_str(name.c_str())));
    return array != nullptr && array->size > 0 ? *std::max_element(array->members, array->members + array->size) + 1
                                               : 1;
  }

  std::map<std::string, std::vector<ScriptValue>> arrays_;
};

}  // namespace mesh
