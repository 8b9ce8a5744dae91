// Works out from compiled code which `$`, `$@` and `.` variables a script reads and writes.
#pragma once

#include "../scripts/script_outlook.hpp"
#include "variable_set.hpp"

namespace mesh {

/// Collects the steps that a run may take. An owner is `n` and an NPC, `f` and a function, or empty if it is not known.
struct VariableUse {
  /// Returns the owner of a named NPC's variables.
  using NpcOwners = std::function<std::string(const std::string& npc)>;

  VariableSet names;
  /// It assigns to a variable whose name is known only when the command runs.
  bool writes_computed = false;
  /// It calls a function whose name is known only then.
  bool calls_computed = false;
  bool writes_sql = false;
  /// It runs an event whose code this shard cannot see.
  bool calls_far = false;
  /// Each is `NPC::Label`, or `::Label` where the NPC's name is computed.
  std::set<std::string> events;

  /// The name in a `VariableSet`. Empty for a variable that needs no lock.
  static std::string name_of(const std::string& variable, const std::string& owner) {
    const std::string name = lower_case(variable.substr(0, variable.find('[')));
    if (!is_shared_variable(name) || name.front() == '\'' || holds_result(name)) return {};
    return name.front() == '$' ? name : owner.empty() ? std::string() : '.' + owner + '\t' + name;
  }

  void note(const Steps& code, const Step& step, const std::string& owner, const NpcOwners& npcs) {
    const Context context{code, owner, npcs};
    const bool is_counting = counts(step);
    // The first name of these belongs to another step or NPC.
    const bool skips_first = step.command == "getelementofarray" || step.command == "getvariableofnpc";
    for (std::size_t index = skips_first; index < step.names.size(); ++index) {
      const std::string name = name_of(step.names[index], owner);
      add(name, false);
      if (!is_counting || step.is_nested || step.names[index] != step.operands.front().variable) examined_.insert(name);
    }
    if (step.command == "getd" || step.command == "getvariableofnpc") {
      const std::string name = name_in(step, context);
      add(name, false);
      examined_.insert(name);
    }
    if (step.command == "setd") assign(name_in(step, context), !is_named(step));
    const auto [first, last] = outputs_of(step.command);
    for (std::size_t index = first; index <= last && index < step.operands.size(); ++index) {
      assign(step.operands[index], is_counting, context);
    }
    if (step.command == "callfunc" || step.command == "callsub") note_call(step, context);
    if (step.command == "query_sql" || step.command == "query_logsql") {
      writes_sql |= !is_harmless_sql(step.text.value_or(""));
    }
    if (step.command == "donpcevent" && step.last_text.find("::") != std::string::npos) events.insert(step.last_text);
  }

  /// A reference that a function has been given.
  void pass(const std::string& name) {
    if (name.empty()) return;
    writes_arguments_ ? assign(name, false) : add(name, false);
    passed_.insert(name);
    examined_.insert(name);
  }

  /// A variable whose name a command has computed.
  void note_computed(const std::string& name, bool is_written) {
    is_written ? assign(name, false) : add(name, false);
    examined_.insert(name);
  }

  void add(const VariableUse& other) {
    names.add(other.names);
    writes_computed |= other.writes_computed;
    calls_computed |= other.calls_computed;
    writes_sql |= other.writes_sql;
    calls_far |= other.calls_far;
    overwritten_.add(other.overwritten_);
    examined_.insert(other.examined_.begin(), other.examined_.end());
    passed_.insert(other.passed_.begin(), other.passed_.end());
    if (writes_arguments_ || other.writes_arguments_) write_arguments();
  }

  /// Whether the variable is written only by adding to it, so that the changes of two shards can be summed.
  bool is_counter(const std::string& name) const {
    return names.covers(name, true) && !overwritten_.conflicts(name, true);
  }
  /// Whether anything else depends on the variable's value.
  bool examines(const std::string& name) const { return examined_.count(name) > 0; }

 private:
  struct Context {
    const Steps& code;
    const std::string& owner;
    const NpcOwners& npcs;
  };

  /// The first and the last argument to which a command assigns.
  static std::pair<std::size_t, std::size_t> outputs_of(const std::string& command) {
    constexpr std::size_t rest = SIZE_MAX;
    static const std::map<std::string, std::pair<std::size_t, std::size_t>> outputs = {
        {"set", {0, 0}},          {"setr", {0, 0}},           {"setarray", {0, 0}},
        {"cleararray", {0, 0}},   {"copyarray", {0, 0}},      {"deletearray", {0, 0}},
        {"input", {0, 0}},        {"explode", {0, 0}},        {"searchitem", {0, 0}},
        {"swap", {0, 1}},         {"getmapxy", {0, 2}},       {"getfreecell", {1, 2}},
        {"getunits", {1, 1}},     {"getunitdata", {1, 1}},    {"getmapunits", {2, 2}},
        {"getareaunits", {6, 6}}, {"getpartymember", {2, 2}}, {"getguildmember", {2, 2}},
        {"sscanf", {2, rest}},    {"query_sql", {1, rest}},   {"query_logsql", {1, rest}}};
    const auto found = outputs.find(command);
    return found != outputs.end() ? found->second : std::pair<std::size_t, std::size_t>{1, 0};
  }

  /// `$a++`, `$a -= x` or `set $a, $a + x`.
  static bool counts(const Step& step) {
    if ((step.command != "set" && step.command != "setr") || step.operands.size() < 2) return false;
    const std::string& target = step.operands[0].variable;
    return !target.empty() && target.back() != '$' && step.operands[1].is_sum && step.operands[1].variable == target;
  }

  /// Whether the start of the name in `getd` or `setd` tells which variables it can be.
  static bool is_named(const Step& step) {
    return step.text && !step.text->empty() && *step.text != "$" && *step.text != "$@";
  }

  static std::string name_in(const Step& step, const Context& context) {
    if (step.command == "getvariableofnpc") {
      return step.names.empty() ? std::string() : name_of(step.names.front(), context.npcs(step.last_text));
    }
    const std::string name = is_named(step) ? name_of(*step.text, context.owner) : std::string();
    return name.empty() || step.is_literal || step.text->find('[') != std::string::npos ? name : name + '*';
  }

  void add(const std::string& name, bool is_written) {
    if (!name.empty()) names.add(name, is_written);
  }

  void assign(const std::string& name, bool is_computed) {
    writes_computed |= is_computed;
    add(name, true);
    if (!name.empty()) overwritten_.add(name, true);
  }

  void assign(const StepOperand& target, bool is_counting, const Context& context) {
    if (!target.call) {
      const std::string name = target.is_sum ? std::string() : name_of(target.variable, context.owner);
      return is_counting ? add(name, true) : assign(name, false);
    }
    const Step& call = context.code[*target.call];
    if (call.command == "getarg") return write_arguments();
    assign(name_in(call, context), call.command == "getvariableofnpc" || !is_named(call));
  }

  void note_call(const Step& step, const Context& context) {
    calls_computed |= step.command == "callfunc" ? !step.is_literal : step.labels.empty();
    for (const StepOperand& operand : step.operands) {
      if (operand.is_sum) continue;
      const Step* call = operand.call ? &context.code[*operand.call] : nullptr;
      if (call == nullptr) pass(name_of(operand.variable, context.owner));
      if (call != nullptr && call->command != "getarg") pass(name_in(*call, context));
    }
  }

  void write_arguments() {
    writes_arguments_ = true;
    for (const std::string& name : passed_) assign(name, false);
  }

  VariableSet overwritten_;
  std::set<std::string> examined_;
  std::set<std::string> passed_;
  bool writes_arguments_ = false;
};

}  // namespace mesh
