// Works out from compiled code what a script may still do in its run: until it ends, sleeps or waits for input.
#pragma once

#include <algorithm>
#include <functional>
#include <set>

#include "../base/text.hpp"
#include "../sql/sql_statement.hpp"
#include "call_site.hpp"

namespace mesh {

/// An argument of a call, as far as it can be a reference to a variable that other scripts see.
struct StepOperand {
  /// The variable or array that it is, or to which it adds something.
  std::string variable = {};
  /// The number of the step whose result it is.
  std::optional<std::size_t> call = {};
  /// It is the variable plus or minus something.
  bool is_sum = false;
};

/// A call of a command. Conditions, loops and assignments compile to calls too.
struct Step {
  std::string command;
  /// The position after the call.
  std::int32_t next = 0;
  /// The names among its arguments, except those inside other calls.
  std::vector<std::string> names = {};
  std::vector<std::int32_t> labels = {};
  bool has_arguments = false;
  /// The literal with which the first argument begins, and whether that is the whole argument.
  std::optional<std::string> text = {};
  std::optional<std::int64_t> number = {};
  bool is_literal = false;
  /// The last literal text among its arguments.
  std::string last_text = {};
  /// Empty if none of them can be such a reference.
  std::vector<StepOperand> operands = {};
  /// Its result is used.
  bool is_nested = false;
};

using Steps = std::vector<Step>;

/// Whether other players' scripts can see the variable. `switch` keeps its value in a global one.
inline bool is_shared_variable(std::string_view name) {
  return name.find_first_of(".$'") == 0 && !begins_with(name, ".@") && !begins_with(name, "$@__sw");
}

/// Whether rAthena returns a command's result in this global variable.
inline bool holds_result(const std::string& name) {
  for (const char* start : {"$@partymember", "$@guildmember", "$@arenamembers", "$@warpwaitingpc", "$@mobid",
                            "$@mobdrop_", "$@party_create_id"}) {
    if (begins_with(name, start)) return true;
  }
  // The parts of a chat line that has matched an NPC's pattern.
  return begins_with(name, "$@p") && name.find_first_of("0123456789") == 3;
}

/// In the order of execution. `spell` returns the characters of a name or a text, and "+" for an addition or subtraction.
inline Steps steps_of(const std::vector<Instruction>& code,
                      const std::function<std::string(const Instruction&)>& spell) {
  using Kind = Instruction::Kind;
  Steps steps;
  // The operands of each are the values that it has on the stack.
  Steps open;
  for (auto at = code.begin(); at != code.end(); ++at) {
    if (at->kind == Kind::name && at + 1 != code.end() && at[1].kind == Kind::arguments) {
      open.push_back({lower_case(spell(*at++))});
      continue;
    }
    if (open.empty()) continue;
    Step& step = open.back();
    std::vector<StepOperand>& values = step.operands;
    if (at->kind == Kind::call) {
      step.next = at->next;
      step.has_arguments = !values.empty();
      step.is_nested = open.size() > 1;
      const bool is_element = step.command == "getelementofarray";
      StepOperand result = is_element && !values.empty() ? values.front() : StepOperand{};
      if (step.command == "getd" || step.command == "getvariableofnpc" || step.command == "getarg") {
        result.call = steps.size();
      }
      if (std::all_of(values.begin(), values.end(),
                      [](auto& value) { return value.variable.empty() && !value.call; })) {
        values = std::vector<StepOperand>();
      }
      const Step& done = steps.emplace_back(std::move(step));
      open.pop_back();
      if (open.empty()) continue;
      open.back().operands.push_back(std::move(result));
      if (is_element && !done.names.empty()) open.back().names.push_back(done.names.front());
    } else if (at->kind == Kind::unary || at->kind == Kind::binary || at->kind == Kind::ternary) {
      const std::size_t consumed = at->kind == Kind::ternary ? 2 : at->kind == Kind::binary;
      values.resize(std::max(values.size(), consumed + 1) - consumed);
      const bool adds = at->kind == Kind::binary && spell(*at) == "+";
      values.back() = {adds ? values.back().variable : std::string(), {}, adds};
      step.is_literal &= values.size() > 1;
    } else {
      values.emplace_back();
      if (at->kind == Kind::name) step.names.push_back(lower_case(spell(*at)));
      if (at->kind == Kind::name && is_shared_variable(step.names.back())) values.back().variable = step.names.back();
      if (at->kind == Kind::label) step.labels.push_back(static_cast<std::int32_t>(at->operand));
      if (at->kind == Kind::text && step.command != "mes") step.last_text = spell(*at);
      if (values.size() > 1) continue;
      if (at->kind == Kind::text) step.text = spell(*at);
      if (at->kind == Kind::integer) step.number = at->operand;
      step.is_literal = step.text || step.number;
    }
  }
  return steps;
}

/// Each trait holds if it does on any path.
class Outlook {
 public:
  enum Trait : unsigned {
    queries = 1,
    writes = 2,
    /// Runs code that the scan does not follow.
    runs_scripts = 4,
    /// Uses what the NPC's other runs could change or rely on.
    shares_state = 8,
    /// Uses a global variable in which rAthena returns a command's result.
    reads_results = 16,
    reads_unit = 32,
    computes_names = 64,
    returns = 128,
    /// The run ends elsewhere than at a goal.
    stops = 256,
    reaches_goal = 512,
    draws = 1024,
    /// May give its player items, zeny, points or experience.
    pays = 2048,
    talks = 4096,
  };

  static constexpr const char* drawing_commands[] = {"rand", "groupranditem", "getrandmobid"};

  /// Returns the function with this name, or null.
  using Functions = std::function<const Steps*(const std::string&)>;
  /// A path ends after a step for which this is true.
  using Goal = std::function<bool(const Steps&, const Step&)>;

  /// Set to follow the script beyond the end of its run.
  bool passes_waits = false;
  unsigned traits = 0;
  std::set<std::string> used;
  std::set<std::string> assigned;

  static Steps::const_iterator step_after(const Steps& code, std::int32_t position) {
    return std::partition_point(code.begin(), code.end(), [&](const Step& step) { return step.next <= position; });
  }

  /// Adds the paths from a position. Returns whether one of them may return to a caller.
  bool scan(const Steps& start, std::int32_t position, const Functions& functions, const Goal& goal = nullptr) {
    traits &= ~returns;
    std::set<const Step*> seen;
    std::vector<std::pair<const Steps*, std::int32_t>> paths{{&start, position}};
    while (!paths.empty()) {
      const auto [code, from] = paths.back();
      paths.pop_back();
      const auto step = step_after(*code, from);
      if (step == code->end()) traits |= stops;
      if (step == code->end() || !seen.insert(&*step).second) continue;
      note(*step);
      if (step->command == "callfunc") {
        const Steps* function = step->is_literal && step->text ? functions(*step->text) : nullptr;
        function != nullptr ? void(paths.emplace_back(function, 0)) : void(traits |= unknown);
      } else if (jumps(*step)) {
        for (const std::int32_t label : step->labels) paths.emplace_back(code, label);
        if (step->labels.empty()) traits |= unknown;
      }
      if (goal && goal(*code, *step)) {
        traits |= reaches_goal;
      } else if (passes_waits ? is(*step, {"end", "close", "close3"}) : ends_run(*step)) {
        traits |= stops;
      } else if (!is(*step, {"goto", "return"})) {
        paths.emplace_back(code, step->next);
      }
    }
    return has(returns);
  }

  static bool ends_run(const Step& step) {
    return is(step, {"end", "close", "close2", "close3", "next", "menu", "select", "prompt", "input", "sleep", "sleep2",
                     "sleep3", "progressbar", "progressbar_npc"});
  }

  bool has(unsigned any) const { return (traits & any) != 0; }

  /// Whether a loop's next round, which does `round` up to the same place, is the same if this part is skipped.
  bool may_be_skipped_before(const Outlook& round) const {
    if (has(writes | runs_scripts | computes_names) || (round.has(computes_names) && !assigned.empty())) return false;
    return std::none_of(assigned.begin(), assigned.end(), [&](auto& name) { return round.used.count(name) > 0; });
  }

 private:
  static constexpr unsigned unknown = runs_scripts | shares_state | computes_names | returns | stops;

  static bool is(const Step& step, std::initializer_list<std::string_view> commands) {
    return std::find(commands.begin(), commands.end(), step.command) != commands.end();
  }

  bool jumps(const Step& step) const {
    const bool is_always_true = step.is_literal && step.number.value_or(0) != 0;
    if (passes_waits && step.command == "menu") return true;
    return is(step, {"goto", "callsub"}) || (step.command == "jump_zero" && !is_always_true);
  }

  static bool is_payment(const Step& step) {
    if (is(step, {"set", "setr"}) && !step.names.empty()) {
      const std::string& target = step.names.front();
      return target == "zeny" || target == "#cashpoints" || target == "#kafrapoints";
    }
    return is(step, {"getitem", "getitem2", "getitem3", "getitem4", "getnameditem", "getgroupitem", "getrandgroupitem",
                     "getexp", "getexp2", "mail", "makepet"}) ||
           begins_with(step.command, "getitembound") || begins_with(step.command, "rentitem");
  }

  void note(const Step& step) {
    if (is_payment(step)) traits |= pays;
    if (is(step, {"mes", "menu", "select", "prompt", "input"})) traits |= talks;
    for (const std::string& name : step.names) {
      used.insert(name);
      if (is_shared_variable(name)) traits |= shares_state;
      if (holds_result(name)) traits |= reads_results;
    }
    const bool is_query = is(step, {"query_sql", "query_logsql"});
    if (is_query) traits |= is_harmless_sql(step.text.value_or("")) ? queries : queries | writes;
    if (is(step, {"set", "setr", "setarray", "cleararray", "copyarray", "deletearray"}) && !step.names.empty()) {
      assigned.insert(step.names.front());
    } else if (is_query || is(step, {"swap", "explode", "sscanf", "getmapxy", "getfreecell", "callsub", "callfunc"})) {
      assigned.insert(step.names.begin(), step.names.end());
    }
    if (std::count(std::begin(drawing_commands), std::end(drawing_commands), step.command) > 0) traits |= draws;
    if (step.command == "return") traits |= returns;
    if (is(step, {"setd", "getd"})) traits |= computes_names | shares_state;
    if (is(step, {"getunitdata", "getunitname", "getunittype", "unitexists", "rid2name"})) traits |= reads_unit;
    if (is(step, {"disablenpc", "hideonnpc", "cloakonnpc", "unloadnpc", "movenpc", "monster", "areamonster"})) {
      traits |= shares_state;
    }
    if (is(step, {"donpcevent",  "cmdothernpc", "awake",           "addrid",           "atcommand",
                  "charcommand", "useatcmd",    "consumeitem",     "killmonster",      "killmonsterall",
                  "unitkill",    "duplicate",   "instance_create", "instance_destroy", "agitstart",
                  "agitstart2",  "agitstart3",  "agitend",         "agitend2",         "agitend3"})) {
      traits |= runs_scripts | shares_state;
    }
  }
};

}  // namespace mesh
