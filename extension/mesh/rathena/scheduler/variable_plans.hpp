// Applies `VariableUse` to rAthena's scripts, and remembers the results.
#pragma once

#include "../../pure/variables/variable_use.hpp"
#include "../runs/script_run.hpp"

namespace mesh {

/// Not for use while scripts are being loaded.
class VariablePlans {
 public:
  /// Whether the code itself names a `$`, `$@` or `.` variable. This does not analyse it.
  bool names_variables(const script_code& code) { return entry_of(code).names_variables; }

  /// Whether the script may use such a variable before its next jump.
  bool is_use_near(const script_state& st, const script_code& code, int32 position) {
    Entry& entry = entry_of(code);
    if (!entry.names_variables) return false;
    const auto [known, is_new] = entry.near_uses.try_emplace(position);
    if (!is_new) return known->second;
    const Steps& steps = context.outlooks.steps(code);
    const std::string owner = owner_of(code, ScriptRun::npc_of(st));
    VariableUse use;
    for (auto step = Outlook::step_after(steps, position); step != steps.end(); ++step) {
      use.note(steps, *step, owner, &owner_of_npc);
      if (step->command == "jump_zero" || step->command == "goto" || step->command == "return") break;
      if (Outlook::ends_run(*step)) break;
    }
    return known->second = !use.names.empty();
  }

  /// What the rest of the script's run may use, with the events that it runs.
  VariableUse of_run(const script_state& st) {
    VariableUse use;
    const npc_data* npc = ScriptRun::npc_of(st);
    const std::vector<ScriptFrame> frames = frames_of(st);
    for (const ScriptFrame& frame : frames) {
      const Plan& plan = at(*frame.code, frame.position, npc);
      use.add(plan.use);
      if (!plan.returns) break;
    }
    // A reference without a scope belongs to the running code.
    for (int32 index = 0; frames.size() > 1 && index < st.stack->defsp; ++index) {
      const script_data& entry = st.stack->stack_data[index];
      if (entry.type != C_NAME) continue;
      for (const ScriptFrame& frame : frames) {
        if (entry.ref != nullptr && entry.ref->vars != frame.code->local.vars) continue;
        use.pass(VariableUse::name_of(Variable{entry.u.num}.name(), owner_in(entry_of(*frame.code), *frame.code, npc)));
        break;
      }
    }
    return use;
  }

  /// It has no names unless the event runs on this shard.
  VariableUse of_event(const std::string& event) {
    const auto target = find_event(event, nullptr);
    if (target) return at(*target->first->u.scr.script, target->second, target->first).use;
    VariableUse unseen;
    unseen.calls_far = true;
    return unseen;
  }

  /// What any part of the NPC's own code uses.
  static VariableUse of_npc(const npc_data& npc) {
    const Steps steps = Outlooks::decode(*npc.u.scr.script);
    const std::string owner = owner_of(*npc.u.scr.script, &npc);
    VariableUse use;
    for (const Step& step : steps) use.note(steps, step, owner, &owner_of_npc);
    return use;
  }

  std::string owner_of_running_code(const script_state& st) {
    return owner_in(entry_of(*st.script), *st.script, ScriptRun::npc_of(st));
  }

  /// Duplicates share the variables of their source.
  static std::string owner_of_npc(const std::string& name) {
    if (const npc_data* npc = npc_name2id(name.c_str())) return owner_name(*npc);
    const NpcDefinition* definition = context.other_shards.npcs().find(name);
    return definition != nullptr ? 'n' + context.other_shards.npcs().original_of(*definition).name : std::string();
  }

  void clear() { entries_.clear(); }

 private:
  using EventStart = std::pair<const npc_data*, int32>;

  static constexpr std::size_t most_events = 64;

  struct Plan {
    VariableUse use;
    bool returns = false;
  };

  struct Entry {
    /// rAthena may have freed the script and used its address again.
    const unsigned char* bytes = nullptr;
    int32 size = 0;
    bool names_variables = false;
    std::optional<std::string> owner = {};
    std::unordered_map<int32, bool> near_uses = {};
    std::unordered_map<int32, Plan> plans = {};
  };

  static std::string owner_name(const npc_data& npc) {
    const npc_data* source = npc.src_id != 0 ? map_id2nd(npc.src_id) : nullptr;
    return source != nullptr ? owner_name(*source) : std::string("n") + npc.exname;
  }

  static std::string owner_of(const script_code& code, const npc_data* npc) {
    if (npc != nullptr && npc->u.scr.script == &code) return owner_name(*npc);
    std::string owner;
    each_entry(script_get_userfunc_db(), [&](DBKey key, DBData* data) {
      if (db_data2ptr(data) == &code) owner = std::string("f") + key.str;
    });
    return owner;
  }

  static const std::string& owner_in(Entry& entry, const script_code& code, const npc_data* npc) {
    return entry.owner ? *entry.owner : entry.owner.emplace(owner_of(code, npc));
  }

  static bool has_variable_names(const script_code& code) {
    for (int32 position = 0; position < code.script_size;) {
      const c_op operation = get_com(code.script_buf, &position);
      const unsigned char* operand = code.script_buf + position;
      if (operation == C_INT) get_num(code.script_buf, &position);
      if (operation == C_NAME || operation == C_POS) position += 3;
      if (operation != C_NAME && operation != C_STR) continue;
      const char* word = reinterpret_cast<const char*>(operand);
      if (operation == C_STR) position += static_cast<int32>(strlen(word)) + 1;
      if (operation == C_NAME) word = get_str(operand[0] | operand[1] << 8 | operand[2] << 16);
      // A text may be the start of a name for `getd`.
      const bool may_be_shared =
          word[0] == '$' || (word[0] == '.' && word[1] != '@' && word[1] != '.' && word[1] != ' ');
      if (may_be_shared && (operation == C_NAME || word[1] != '\0') && !VariableUse::name_of(word, "n").empty()) {
        return true;
      }
    }
    return false;
  }

  /// `own` stands in for a computed name.
  static std::optional<EventStart> find_event(const std::string& event, const npc_data* own) {
    const std::size_t separator = event.find("::");
    if (separator == std::string::npos) return std::nullopt;
    const npc_data* npc = separator == 0 ? own : npc_name2id(event.substr(0, separator).c_str());
    if (npc == nullptr || !has_code(*npc) || is_guest(*npc)) return {};
    const npc_label_list* label = label_named(*npc, event.c_str() + separator + 2);
    return label != nullptr ? std::optional(EventStart{npc, label->pos}) : std::nullopt;
  }

  Entry& entry_of(const script_code& code) {
    const std::uint64_t scripts = context.other_shards.scripts_checksum();
    if (std::exchange(scripts_, scripts) != scripts) clear();
    Entry& entry = entries_[&code];
    if (entry.bytes == code.script_buf && entry.size == code.script_size) return entry;
    return entry = {code.script_buf, code.script_size, has_variable_names(code)};
  }

  static Plan scan(const script_code& code, int32 position, const npc_data* npc) {
    const Steps& start = context.outlooks.steps(code);
    std::map<const Steps*, std::string> owners{{&start, owner_of(code, npc)}};
    const Outlook::Functions functions = [&](const std::string& name) -> const Steps* {
      const auto* function = find_function(name);
      return function != nullptr ? owners.emplace(&context.outlooks.steps(*function), 'f' + name).first->first
                                 : nullptr;
    };
    Plan plan;
    plan.returns = Outlook().scan(start, position, functions, [&](const Steps& steps, const Step& step) {
      plan.use.note(steps, step, owners.at(&steps), &owner_of_npc);
      return false;
    });
    return plan;
  }

  const Plan& at(const script_code& code, int32 position, const npc_data* npc) {
    const auto [known, is_new] = entry_of(code).plans.try_emplace(position);
    Plan& plan = known->second;
    if (!is_new) return plan;
    plan = scan(code, position, npc);
    std::vector<EventStart> starts;
    const auto follow = [&](const VariableUse& use, const npc_data* own) {
      for (const std::string& event : use.events) {
        const std::optional<EventStart> start = find_event(event, own);
        plan.use.calls_far |= !start;
        if (start && std::count(starts.begin(), starts.end(), *start) == 0) starts.push_back(*start);
      }
    };
    follow(plan.use, npc);
    // The others get their locks when `donpcevent` runs.
    for (std::size_t index = 0; index < std::min(starts.size(), most_events); ++index) {
      const auto [owner, label] = starts[index];
      const VariableUse use = scan(*owner->u.scr.script, label, owner).use;
      plan.use.add(use);
      follow(use, owner);
    }
    return plan;
  }

  std::unordered_map<const script_code*, Entry> entries_;
  std::uint64_t scripts_ = 0;
};

}  // namespace mesh
