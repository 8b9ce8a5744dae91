// Moves the arguments and results of a call between a script's stack and their form on the relay.
#pragma once

#include "../../pure/commands/call.hpp"
#include "../../pure/commands/planned_monsters.hpp"
#include "other_shards.hpp"

namespace mesh {

inline std::size_t argument_count(const script_state* st) { return st->end - st->start - 2; }
inline script_data& argument_data(script_state* st, std::size_t index) { return *script_getdata(st, index + 2); }

inline Argument value_of(script_state* st, script_data& data) {
  get_val(st, &data);
  return data_isstring(&data) ? Argument::of(data.u.str) : Argument::of(data_isint(&data) ? data.u.num : 0);
}

/// Replaces a variable on the stack by its value, as the command itself would.
inline std::optional<Argument> argument_at(script_state* st, std::size_t index) {
  if (index >= argument_count(st)) return std::nullopt;
  return value_of(st, argument_data(st, index));
}

inline int32 number_at(script_state* st, std::size_t index, int32 otherwise = 0) {
  return index < argument_count(st) ? script_getnum(st, index + 2) : otherwise;
}

inline int32 push_value(script_state* st, const Argument& value) {
  if (!value.is_text()) return push_result(st, value.number);
  push_str(st->stack, C_STR, aStrdup(value.text.c_str()));
  return SCRIPT_CMD_SUCCESS;
}

inline void replace_argument(script_state* st, std::size_t index, const Argument& value) {
  push_value(st, value);
  std::swap(argument_data(st, index), *script_getdatatop(st, -1));
  script_removetop(st, -1, 0);
}

/// Whether the running command is part of an expression rather than a statement of its own.
inline bool is_result_used(const script_state* st) {
  const script_data* stack = st->stack->stack_data;
  return std::any_of(stack + st->stack->defsp, stack + st->start, [](const auto& data) { return data.type == C_ARG; });
}

/// An array of a running script, from the element that the script named.
class ScriptArray {
 public:
  ScriptArray(script_state* st, const script_data& reference) : st_(st), first_(reference) {}

  ScriptArray(script_state* st, const char* name) : st_(st), first_{} {
    first_.type = C_NAME;
    first_.u.num = add_str(name);
  }

  Argument read(std::uint32_t count) const {
    Argument array{is_text() ? Argument::Kind::text_array : Argument::Kind::integer_array};
    for (std::uint32_t offset = 0; offset < count; ++offset) {
      script_data data = first_;
      data.u.num = uid_at(offset);
      Argument element = value_of(st_, data);
      if (data.type == C_STR) aFree(data.u.str);
      element.offset = offset;
      array.elements.push_back(std::move(element));
    }
    return array;
  }

  void write(const Argument& array) const {
    const std::string name = Variable{first_.u.num}.name();
    map_session_data* sd = map_id2sd(st_->rid);
    if (sd == nullptr && strchr(".$'", name.front()) == nullptr) return;
    for (const Argument& element : array.elements) {
      if (element.is_text() != is_text()) continue;
      if (is_text()) {
        set_reg_str(st_, sd, uid_at(element.offset), name.c_str(), element.text.c_str(), first_.ref);
      } else {
        set_reg_num(st_, sd, uid_at(element.offset), name.c_str(), element.number, first_.ref);
      }
    }
  }

  std::uint32_t size() const {
    const std::string name = Variable{first_.u.num}.name();
    return script_array_highest_key(st_, nullptr, name.c_str(), first_.ref);
  }

 private:
  bool is_text() const { return Variable{first_.u.num}.is_text(); }

  int64 uid_at(std::uint32_t offset) const {
    return reference_uid(reference_getid(&first_), reference_getindex(&first_) + offset);
  }

  script_state* st_;
  script_data first_;
};

/// A command of rAthena, without the wrapper that forwards it.
struct LocalCommand {
  std::string name;
  std::string signature;
  ScriptCommand function = nullptr;

  /// Whether the command assigns to this argument, or reads it as an array.
  bool takes_array(std::size_t index) const {
    static const std::map<std::string, std::size_t> optional_arrays = {
        {"getpartymember", 2}, {"getguildmember", 2}, {"getmapunits", 2}, {"getareaunits", 6}, {"getunitdata", 1}};
    const auto optional = optional_arrays.find(name);
    return (index < signature.size() && signature[index] == 'r') ||
           (optional != optional_arrays.end() && optional->second == index);
  }

  /// The variables that the command assigns without being given them. In an `Outcome`, their positions count down from
  /// `Call::most_arguments`.
  std::vector<const char*> result_variables() const {
    if (summons()) return {"$@mobid"};
    if (name == "getwaitingroomusers") return {".@waitingroom_users", ".@waitingroom_usercount"};
    return {};
  }

  bool summons() const { return name == "monster" || name == "areamonster"; }

  /// For a command that `summons`.
  std::uint32_t monsters_in(const Call& call) const {
    return std::clamp<std::int64_t>(requested_monsters(call), 0, Argument::most_elements);
  }

  /// The call that the running script makes.
  Call read_call(script_state* st) const {
    // The longest array that a forwarded command reads is an item's random options.
    constexpr std::uint32_t input_elements = 8;
    Call call{name, {}, {}};
    for (std::size_t index = 0; index < argument_count(st); ++index) {
      script_data& data = argument_data(st, index);
      const Variable variable{data.u.num};
      int64 parameter = 0;
      if (!data_isreference(&data)) {
        call.arguments.push_back(value_of(st, data));
      } else if (index == 0 && (name == "set" || name == "getvar")) {
        call.arguments.push_back({Argument::Kind::player_variable, script_getvaridx(variable.uid), variable.name()});
      } else if (index == 0 && name == "readparam" && script_get_parameter(variable.name(), &parameter)) {
        call.arguments.push_back(Argument::of(parameter));
      } else {
        call.arguments.push_back(takes_array(index) ? ScriptArray(st, data).read(input_elements) : value_of(st, data));
      }
    }
    return call;
  }

  /// Runs the command without a player, on behalf of the NPC `npc_id`. Throws `BadRecord` before it has any effect,
  /// or if it has only listed more than an answer can hold.
  Outcome run(const Call& call, int32 npc_id) const {
    require(call.fits(signature), "the arguments do not fit the command");
    script_code no_code{};
    const std::unique_ptr<script_state, void (*)(script_state*)> owner(script_alloc_state(&no_code, 0, 0, 0),
                                                                       script_free_state);
    script_state* st = owner.get();
    st->oid = npc_id;
    push_val2(st->stack, C_NAME, add_str(name.c_str()), nullptr);
    push_val2(st->stack, C_ARG, 0, nullptr);
    std::map<std::size_t, ScriptArray> arrays;
    for (std::size_t index = 0; index < call.arguments.size(); ++index) {
      const Argument& argument = call.arguments[index];
      require(!argument.is_array() || takes_array(index), "the command takes no array there");
      push(st, argument, index);
      if (argument.is_array()) arrays.try_emplace(index, st, *script_getdatatop(st, -1)).first->second.write(argument);
    }
    st->start = 0;
    st->end = st->stack->sp;
    st->funcname = const_cast<char*>(name.c_str());
    function(st);
    Outcome outcome{true, st->state == END, st->stack->sp > st->end};
    if (outcome.has_result) outcome.result = value_of(st, *script_getdatatop(st, -1));
    for (const auto& [index, array] : arrays) {
      require(fits_answer(array.size(), call), "its answer is too long");
      outcome.arrays[index] = changes(call.arguments[index], array);
    }
    if (summons()) fits_answer(std::max<std::int64_t>(requested_monsters(call), 0), call);
    std::size_t position = Call::most_arguments;
    for (const char* variable : result_variables()) {
      const ScriptArray array(st, variable);
      outcome.arrays[position--] = array.read(summons() ? monsters_in(call) : std::max(array.size(), 1u));
    }
    return outcome;
  }

 private:
  std::int64_t requested_monsters(const Call& call) const {
    return call.arguments[PlannedMonsters::amount_position(name)].number;
  }

  static bool fits_answer(std::size_t elements, const Call& call) {
    const auto subject = [&call] {
      return "the answer to `" + call.command + "`" + (call.npc.empty() ? "" : " of '" + call.npc + "'");
    };
    context.reports.measure(elements, Argument::most_elements, "elements", subject);
    if (elements > Argument::most_elements) report_limit(subject() + " from another shard lists more than 2,000 units");
    return elements <= Argument::most_elements;
  }

  static void push(script_state* st, const Argument& argument, std::size_t index) {
    if (argument.is_array()) {
      const std::string name =
          ".@mesh" + std::to_string(index) + (argument.kind == Argument::Kind::text_array ? "$" : "");
      push_val2(st->stack, C_NAME, add_str(name.c_str()), nullptr);
    } else if (argument.kind == Argument::Kind::player_variable) {
      require(argument.text.find_first_of(".$'") != 0 && argument.number >= 0 && argument.number < SCRIPT_MAX_ARRAYSIZE,
              "the variable is not a player's");
      const Variable variable = Variable::parse(lower_case(argument.text), {});
      push_val2(st->stack, C_NAME, reference_uid(script_getvarid(variable.uid), argument.number), nullptr);
    } else if (argument.kind == Argument::Kind::npc) {
      const npc_data* npc = npc_name2id(argument.text.c_str());
      require(npc != nullptr, "the NPC does not exist");
      push_result(st, block(*npc).id);
    } else {
      push_value(st, argument);
    }
  }

  static Argument changes(const Argument& before, const ScriptArray& array) {
    Argument after = array.read(std::max<std::uint32_t>(array.size(), before.elements.size()));
    const auto is_unchanged = [&](const Argument& element) {
      if (element.offset >= before.elements.size()) return false;
      const Argument& earlier = before.elements[element.offset];
      return earlier.number == element.number && earlier.text == element.text;
    };
    after.elements.erase(std::remove_if(after.elements.begin(), after.elements.end(), is_unchanged),
                         after.elements.end());
    return after;
  }
};

/// Those of the commands that this rAthena has, as they are wrapped now.
inline std::map<std::string, LocalCommand> local_commands(std::initializer_list<const char*> names) {
  std::map<std::string, LocalCommand> found;
  for (const char* name : names) {
    if (const auto* slot = script_command_slot(name)) found[name] = {name, script_command_signature(slot), *slot};
  }
  return found;
}

}  // namespace mesh
