// Applies `Outlook` to rAthena's scripts, and remembers the results.
#pragma once

#include "../../pure/scripts/script_outlook.hpp"
#include "compiled_script.hpp"
#include "other_shards.hpp"

namespace mesh {

struct ScriptFrame {
  const script_code* code;
  int32 position;
  reg_db scope;
};

/// From the innermost call to the NPC's own code.
inline std::vector<ScriptFrame> frames_of(const script_state& st) {
  std::vector<ScriptFrame> frames{{st.script, st.pos, st.stack->scope}};
  for (int32 index = st.stack->sp - 1; index >= 0; --index) {
    const script_data& entry = st.stack->stack_data[index];
    if (entry.type == C_RETINFO) frames.push_back({entry.u.ri->script, entry.u.ri->pos, entry.u.ri->scope});
  }
  return frames;
}

/// Not for use while scripts are being loaded.
class Outlooks {
 public:
  /// The traits of the rest of a script's run.
  unsigned traits_of(const script_state& st) {
    unsigned traits = 0;
    for (const ScriptFrame& frame : frames_of(st)) {
      const Outlook& outlook = at(*frame.code, frame.position);
      traits |= outlook.traits;
      if (!outlook.has(Outlook::returns)) break;
    }
    // The targets of the query, and references that a function was given.
    for (int32 index = 0; index < st.stack->sp; ++index) {
      const script_data& entry = st.stack->stack_data[index];
      if (entry.type == C_NAME && is_shared_variable(Variable{entry.u.num}.spelled())) traits |= Outlook::shares_state;
    }
    return traits;
  }

  Outlook scan(const std::vector<ScriptFrame>& frames, const Outlook::Goal& goal = nullptr, bool passes_waits = false) {
    const Outlook::Functions functions = [this](const std::string& name) {
      const auto* code = find_function(name);
      return code != nullptr ? &steps(*code) : nullptr;
    };
    Outlook outlook;
    outlook.passes_waits = passes_waits;
    for (const ScriptFrame& frame : frames) {
      if (!outlook.scan(steps(*frame.code), frame.position, functions, goal)) break;
    }
    return outlook;
  }

  const Steps& steps(const script_code& code) { return entry_of(code).steps; }

  static Steps decode(const script_code& code) {
    return steps_of(CompiledScript(code).instructions(), [&](const Instruction& word) -> std::string {
      const auto operand = static_cast<int32>(word.operand);
      if (word.kind == Instruction::Kind::name) return get_str(operand);
      if (word.kind == Instruction::Kind::text) return reinterpret_cast<const char*>(code.script_buf) + operand;
      return code.script_buf[word.next - 1] == C_ADD || code.script_buf[word.next - 1] == C_SUB ? "+" : "";
    });
  }

  /// The variables with results of commands that the script may read before its next wait, or at any time.
  std::set<std::string> results_read(const script_state& st, bool passes_waits) {
    std::set<std::string> names;
    for (const ScriptFrame& frame : frames_of(st)) {
      const Outlook& outlook = at(*frame.code, frame.position, passes_waits);
      if (outlook.has(Outlook::reads_results)) {
        std::copy_if(outlook.used.begin(), outlook.used.end(), std::inserter(names, names.end()), &holds_result);
      }
      if (!outlook.has(Outlook::returns)) break;
    }
    // A function may have been given one.
    for (int32 index = 0; index < st.stack->sp; ++index) {
      const script_data& entry = st.stack->stack_data[index];
      const std::string name = entry.type == C_NAME ? lower_case(Variable{entry.u.num}.name()) : std::string();
      if (holds_result(name)) names.insert(name);
    }
    return names;
  }

  /// The command that the script is executing, as its code has it.
  Step running_call(const script_state& st) {
    const Steps& code = steps(*st.script);
    const auto step = Outlook::step_after(code, st.pos - 1);
    return step != code.end() && step->next == st.pos ? *step : Step{};
  }

  bool ends_after_command(const script_state& st) {
    if (st.script->script_size == 0) return false;
    const Steps& code = steps(*st.script);
    const auto next = Outlook::step_after(code, st.pos);
    return next == code.end() || next->command == "end";
  }

  /// None for an event that this shard does not have.
  unsigned traits_of_event(const std::string& event) {
    const Outlook* outlook = of_event(event);
    return outlook != nullptr ? outlook->traits : 0;
  }

 private:
  struct Entry {
    /// rAthena may have freed the script and used its address again.
    std::string bytes;
    Steps steps;
    /// By position, and whether the scan has passed waits.
    std::map<std::pair<int32, bool>, Outlook> outlooks;
  };

  Entry& entry_of(const script_code& code) {
    const std::uint64_t scripts = context.other_shards.scripts_checksum();
    if (std::exchange(scripts_, scripts) != scripts) entries_.clear();
    const std::string_view bytes(reinterpret_cast<const char*>(code.script_buf), code.script_size);
    Entry& entry = entries_[&code];
    if (entry.bytes == bytes) return entry;
    return entry = {std::string(bytes), decode(code), {}};
  }

  const Outlook& at(const script_code& code, int32 position, bool passes_waits = false) {
    const auto [known, is_new] = entry_of(code).outlooks.try_emplace({position, passes_waits});
    if (is_new) known->second = scan({{&code, position, {}}}, nullptr, passes_waits);
    return known->second;
  }

  const Outlook* of_event(const std::string& event) {
    const std::size_t separator = event.find("::");
    const npc_data* npc = separator != std::string::npos ? npc_name2id(event.substr(0, separator).c_str()) : nullptr;
    if (npc == nullptr || !has_code(*npc)) return nullptr;
    const npc_label_list* label = label_named(*npc, event.c_str() + separator + 2);
    return label != nullptr ? &at(*npc->u.scr.script, label->pos) : nullptr;
  }

  std::unordered_map<const script_code*, Entry> entries_;
  std::uint64_t scripts_ = 0;
};

}  // namespace mesh
