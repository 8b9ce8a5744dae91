// The stack of a script that waits, as a list of frames from the NPC's own code to the innermost call.
//
// A frame's fields: 1 the function's name, absent for the NPC's code; 2 the code's checksum; 3 the position after the
// call; 4 the computed values that enclosing calls have on the stack; 5 `.@` variables; 6 the next frame's arguments;
// 7 the arguments of the command at which the innermost frame stands; 8 whether an operator such as `+=` is pending.
#pragma once

#include "compiled_script.hpp"

namespace mesh {

inline constexpr std::size_t most_script_frames = 32;

/// A value on the stack. Fields: 1 the kind; 2 an integer; 3 a text or a variable; 4 whose variable it is.
struct StackValue {
  enum Kind : std::uint8_t { nothing, integer, text, variable, label };

  Kind kind = nothing;
  int64 number = 0;
  std::string content = {};
  /// 0 for the running frame; otherwise 1 + twice the number of a calling frame, plus 1 for its `.` variables.
  std::size_t owner = 0;
};

class StackWriter {
 public:
  StackWriter(const script_state& st, const script_code& root, CompiledScripts& scripts)
      : st_(st), root_(root), scripts_(scripts) {}

  /// Throws `BadRecord` for a stack that a record cannot describe.
  Writer encode(bool with_arguments = false) {
    Writer frames = encode_callers();
    Writer innermost = encode_innermost(st_.pos, scripts_.of(*st_.script).require_call(st_.pos), st_.start);
    for (int32 argument = st_.start + 2; with_arguments && argument < st_.end; ++argument) {
      innermost.message(7, encode_value(st_.stack->stack_data[argument]));
    }
    return frames.message(1, innermost);
  }

  /// The script as it stood just before its command. An inserted command is not part of the code.
  Writer encode_before_command(bool is_inserted) {
    Writer frames = encode_callers();
    CompiledScript& compiled = scripts_.of(*st_.script);
    const int32 position = is_inserted ? st_.pos : st_.pos - 1;
    const std::size_t own = is_inserted ? 0 : 2 + compiled.require_call(st_.pos).arguments.size();
    const int32 end = st_.start + static_cast<int32>(own);
    return frames.message(1, encode_innermost(position, compiled.require_pause(position), end));
  }

 private:
  Writer encode_callers() {
    Writer frames;
    const script_stack& stack = *st_.stack;
    for (int32 index = 0; index < stack.sp; ++index) {
      const script_data& entry = stack.stack_data[index];
      if (entry.type != C_RETINFO) continue;
      const script_retinfo& caller = *entry.u.ri;
      const CallSite& site = scripts_.of(*caller.script).require_call(caller.pos);
      Writer frame = encode_frame(*caller.script, caller.pos, site, caller.scope, caller.defsp, index - caller.nargs);
      callers_.push_back(entry.ref);
      require(callers_.size() < most_script_frames, "its calls are nested too deeply");
      for (int32 argument = index - caller.nargs; argument < index; ++argument) {
        frame.message(6, encode_value(stack.stack_data[argument]));
      }
      frames.message(1, frame);
    }
    return frames;
  }

  Writer encode_innermost(int32 position, const CallSite& site, int32 end) {
    return encode_frame(*st_.script, position, site, st_.stack->scope, st_.stack->defsp, end).flag(8, st_.op2ref);
  }

  /// The frame's entries lie between `base` and `end`. Results of finished calls may precede the pending ones.
  Writer encode_frame(const script_code& code, int32 position, const CallSite& site, const reg_db& scope, int32 base,
                      int32 end) {
    require(!callers_.empty() || &code == &root_, "it does not belong to the NPC");
    Writer frame;
    if (&code != &root_) frame.text(1, scripts_.function_name(code));
    frame.number(2, scripts_.of(code).checksum()).number(3, position);
    const std::vector<Instruction>& pending = site.pending;
    int32 index = end - static_cast<int32>(pending.size());
    require(index >= base, "its stack does not match its code");
    for (const Instruction& expected : pending) {
      const script_data& entry = st_.stack->stack_data[index++];
      require((expected.kind == Instruction::Kind::arguments) == (entry.type == C_ARG),
              "its stack does not match its code");
      if (expected.kind == Instruction::Kind::computed) frame.message(4, encode_value(entry));
    }
    std::map<std::string, std::string> variables;
    each_entry(scope.vars, [&](DBKey key, DBData*) {
      variables[Variable{key.i64}.spelled()] = ScriptValue::read(scope.vars, {key.i64}).encode();
    });
    for (const auto& [name, value] : variables) frame.message(5, Writer().text(1, name).text(2, value));
    return frame;
  }

  Writer encode_value(const script_data& entry) const {
    Writer value;
    if (entry.type == C_NOP) return value;
    if (entry.type == C_INT) return value.number(1, StackValue::integer).integer(2, entry.u.num);
    if (data_isstring(&entry)) return value.number(1, StackValue::text).text(3, entry.u.str);
    // The reader takes a label from the code.
    if (entry.type == C_POS) return value.number(1, StackValue::label);
    require(entry.type == C_NAME, "it passes a function as a value");
    const Variable variable{entry.u.num};
    return value.number(1, StackValue::variable).text(3, variable.spelled()).number(4, owner_of(entry.ref));
  }

  std::size_t owner_of(const reg_db* scope) const {
    if (scope == nullptr) return 0;
    // An exact match comes first, because `callsub` allocates only one scope.
    for (const std::size_t offset : {0, 1}) {
      for (std::size_t frame = 0; frame < callers_.size(); ++frame) {
        if (scope == callers_[frame] + offset) return 1 + 2 * frame + offset;
      }
    }
    throw BadRecord("it holds a reference to a variable of another NPC or instance");
  }

  const script_state& st_;
  const script_code& root_;
  CompiledScripts& scripts_;
  std::vector<const reg_db*> callers_;
};

/// Checks a recorded stack against the compiled code, and then builds it.
class StackPlan {
 public:
  /// The script must stand at one of `commands`. Without any, it stands between two instructions, so the record must be
  /// trusted. The record may refer to a variable of the player where the code names it, and with `trusts_references`
  /// also where the code computes a reference.
  StackPlan(const Reader& value, script_code& root, CompiledScripts& scripts, std::vector<const char*> commands,
            bool trusts_references = false)
      : commands_(std::move(commands)), trusts_references_(trusts_references) {
    const std::vector<Reader> frames = value.messages(1, most_script_frames);
    require(!frames.empty(), "the stack is empty");
    for (const Reader& frame : frames) {
      const std::string function = frame.text(1, Key::longest_name);
      auto* code = function.empty() ? &root : find_function(function);
      require(code != nullptr, "the function no longer exists");
      CompiledScript& compiled = scripts.of(*code);
      require(compiled.checksum() == frame.number(2), "the script has been edited");
      const bool fits = frames_.empty() ? code == &root : calls(frames_.back(), *code, function);
      require(fits, "the frames do not fit together");
      const auto position = frame.number<int32>(3);
      const bool is_innermost = frames_.size() + 1 == frames.size();
      const bool is_pause = is_innermost && commands_.empty();
      const CallSite& site = is_pause ? compiled.require_pause(position) : compiled.require_call(position);
      add_frame(frame, {code, position, &site}, is_innermost);
    }
    keeps_left_ = frames.back().flag(8);
  }

  /// Returns a script that stands at the first of the commands, with the argument 1, and has no timer yet.
  script_state* build(int32 npc_id) const {
    script_state* st = build(npc_id, add_str(commands_.front()), {});
    // The command reads its argument only when it begins.
    push_argument(*st, {StackValue::integer, 1});
    return st;
  }

  /// Returns a script that stands at its own command, with the recorded arguments.
  script_state* build_at_command(int32 npc_id) const {
    return build(npc_id, frames_.back().call->command.operand, frames_.back().arguments);
  }

  /// For a plan without commands.
  script_state* build_paused(int32 npc_id) const {
    std::vector<reg_db*> callers;
    return build_frames(npc_id, callers);
  }

  /// Gives the command of a built script one more number or text.
  static void push_argument(script_state& st, const StackValue& value) {
    push(*st.stack, value, {});
    st.end = st.stack->sp;
  }

  bool stands_at(const char* command) const { return is_command(*frames_.back().call, command); }

  /// Whether the record has all arguments of the innermost command.
  bool has_arguments() const { return frames_.back().arguments.size() == frames_.back().call->arguments.size(); }

  /// Whether the record refers to a `$` variable that the code does not name at that place.
  bool has_chosen_global() const { return has_chosen_global_; }

  /// Calls `visit(code, position)` for each frame, the outermost first.
  template <typename Visit>
  void each_place(Visit visit) const {
    for (const Frame& frame : frames_) visit(frame.code, frame.position);
  }

  /// Calls `visit(name, code)` for each function on the stack.
  template <typename Visit>
  void each_function(CompiledScripts& scripts, Visit visit) const {
    for (const Frame& frame : frames_) {
      if (frame.code != frames_.front().code) visit(scripts.function_name(*frame.code), *frame.code);
    }
  }

 private:
  struct Frame {
    script_code* code;
    int32 position;
    const CallSite* call;
    std::vector<StackValue> computed = {};
    std::vector<StackValue> arguments = {};
    std::vector<std::pair<Variable, ScriptValue>> variables = {};
  };

  script_state* build(int32 npc_id, std::int64_t command, const std::vector<StackValue>& arguments) const {
    std::vector<reg_db*> callers;
    script_state* st = build_frames(npc_id, callers);
    script_stack& stack = *st->stack;
    st->start = stack.sp;
    push(stack, C_NAME).u.num = command;
    push(stack, C_ARG);
    for (const StackValue& argument : arguments) push(stack, argument, callers);
    st->end = stack.sp;
    return st;
  }

  script_state* build_frames(int32 npc_id, std::vector<reg_db*>& callers) const {
    script_state* st = script_alloc_state(frames_.front().code, 0, 0, npc_id);
    script_stack& stack = *st->stack;
    st->op2ref = keeps_left_;
    for (const Frame& frame : frames_) {
      st->script = frame.code;
      st->pos = frame.position;
      reg_db& own = frame.code->local;
      if (own.vars == nullptr) own.vars = i64db_alloc(DB_OPT_RELEASE_DATA);
      if (own.arrays == nullptr) own.arrays = idb_alloc(DB_OPT_BASE);
      stack.scope.arrays = idb_alloc(DB_OPT_BASE);
      for (const auto& [variable, value] : frame.variables) value.write(stack.scope, variable);
      auto computed = frame.computed.begin();
      for (const Instruction& entry : frame.call->pending) {
        if (entry.kind == Instruction::Kind::computed) {
          push(stack, *computed++, callers);
        } else {
          push(stack, entry, *frame.code);
        }
      }
      if (&frame != &frames_.back()) enter_callee(stack, frame, callers);
    }
    return st;
  }

  static bool is_command(const CallSite& call, const char* name) {
    return strcmpi(get_str(static_cast<int32>(call.command.operand)), name) == 0;
  }

  static bool calls(const Frame& caller, const script_code& callee, const std::string& function) {
    if (is_command(*caller.call, "callsub")) return caller.code == &callee;
    if (!is_command(*caller.call, "callfunc") || function.empty()) return false;
    const Instruction& name = caller.call->arguments.front();
    return name.kind != Instruction::Kind::text ||
           function == reinterpret_cast<const char*>(caller.code->script_buf + name.operand);
  }

  void add_frame(const Reader& value, Frame frame, bool is_innermost) {
    const CallSite& call = *frame.call;
    const bool waits =
        std::any_of(commands_.begin(), commands_.end(), [&](const char* command) { return is_command(call, command); });
    require(is_innermost ? waits || commands_.empty() : !call.arguments.empty(), "the script cannot wait there");
    std::vector<Instruction> sources;
    std::copy_if(call.pending.begin(), call.pending.end(), std::back_inserter(sources),
                 [](const Instruction& entry) { return entry.kind == Instruction::Kind::computed; });
    const std::size_t computed = sources.size();
    const std::size_t arguments = is_innermost ? 0 : call.arguments.size() - 1;
    for (const Reader& entry : value.messages(4, computed)) {
      frame.computed.push_back(decode(entry, frames_.size(), sources[frame.computed.size()], *frame.code));
    }
    for (const Reader& entry : value.messages(6, arguments)) {
      const Instruction& source = call.arguments[frame.arguments.size() + 1];
      frame.arguments.push_back(decode(entry, frames_.size() + 1, source, *frame.code));
    }
    require(frame.computed.size() == computed && frame.arguments.size() == arguments,
            "the stack does not match the code");
    for (const Reader& entry : value.messages(7, is_innermost ? call.arguments.size() : 0)) {
      frame.arguments.push_back(decode(entry, frames_.size(), call.arguments[frame.arguments.size()], *frame.code));
    }
    for (const Reader& entry : value.messages(5, Store::longest_value)) {
      const Variable variable = Variable::parse(entry.text(1, Key::longest_name), ".@");
      frame.variables.emplace_back(variable, ScriptValue::decode(entry.message(2), variable));
    }
    frames_.push_back(std::move(frame));
  }

  /// `source` is what the code has at the value's place. A record cannot replace a literal.
  StackValue decode(const Reader& entry, std::size_t callers, const Instruction& source, const script_code& code) {
    if (source.kind == Instruction::Kind::integer) return {StackValue::integer, source.operand};
    if (source.kind == Instruction::Kind::label) return {StackValue::label, source.operand};
    if (source.kind == Instruction::Kind::text) {
      return {StackValue::text, 0, reinterpret_cast<const char*>(code.script_buf + source.operand)};
    }
    StackValue value{static_cast<StackValue::Kind>(entry.number(1, 0, StackValue::label)), entry.integer(2),
                     entry.text(3, Store::longest_value), entry.number<std::size_t>(4, 0, 2 * callers)};
    if (value.kind == StackValue::text) value.content = context.renames.apply(value.content);
    require(value.kind != StackValue::label, "it passes on a label");
    if (value.kind != StackValue::variable) return value;
    value.number = Variable::parse(value.content, {}).uid;
    const bool is_named = source.kind == Instruction::Kind::name && source.operand == value.number;
    require(is_named || source.kind == Instruction::Kind::computed, "the stack does not match the code");
    require(is_named || trusts_references_ || value.content.find_first_of(".$'") == 0,
            "it refers to a player's variable");
    has_chosen_global_ |= value.content.front() == '$' && source.operand != (value.number & UINT32_MAX);
    require(value.owner == 0 || value.content.front() == '.', "the variable's name is invalid");
    require(value.owner == 0 || begins_with(value.content, ".@") == (value.owner % 2 == 1),
            "the variable's name is invalid");
    return value;
  }

  static script_data& push(script_stack& stack, c_op type) {
    if (stack.sp == stack.sp_max) {
      stack.sp_max *= 2;
      RECREATE(stack.stack_data, script_data, stack.sp_max);
      std::fill(stack.stack_data + stack.sp, stack.stack_data + stack.sp_max, script_data{});
    }
    return stack.stack_data[stack.sp++] = {type, {}, nullptr};
  }

  static void push(script_stack& stack, const Instruction& literal, const script_code& code) {
    using Kind = Instruction::Kind;
    if (literal.kind == Kind::text) {
      push(stack, C_CONSTSTR).u.str = reinterpret_cast<char*>(code.script_buf + literal.operand);
      return;
    }
    const c_op type = literal.kind == Kind::name      ? C_NAME
                      : literal.kind == Kind::integer ? C_INT
                      : literal.kind == Kind::label   ? C_POS
                                                      : C_ARG;
    push(stack, type).u.num = literal.operand;
  }

  static void push(script_stack& stack, const StackValue& value, const std::vector<reg_db*>& callers) {
    constexpr c_op types[] = {C_NOP, C_INT, C_STR, C_NAME, C_POS};
    script_data& entry = push(stack, types[value.kind]);
    if (value.kind == StackValue::text) {
      entry.u.str = aStrdup(value.content.c_str());
    } else {
      entry.u.num = value.number;
    }
    if (value.kind == StackValue::variable && value.owner != 0) {
      entry.ref = callers[(value.owner - 1) / 2] + (value.owner - 1) % 2;
    }
  }

  static void enter_callee(script_stack& stack, const Frame& caller, std::vector<reg_db*>& callers) {
    reg_db* scopes = nullptr;
    CREATE(scopes, reg_db, 2);
    scopes[0] = stack.scope;
    scopes[1] = caller.code->local;
    callers.push_back(scopes);
    for (const StackValue& argument : caller.arguments) push(stack, argument, callers);
    script_data& entry = push(stack, C_RETINFO);
    entry.ref = scopes;
    CREATE(entry.u.ri, script_retinfo, 1);
    script_retinfo& back = *entry.u.ri;
    back.scope = stack.scope;
    back.script = caller.code;
    back.pos = caller.position;
    back.nargs = static_cast<int32>(caller.arguments.size());
    back.defsp = stack.defsp;
    stack.defsp = stack.sp;
    stack.scope = {i64db_alloc(DB_OPT_RELEASE_DATA), nullptr};
  }

  std::vector<const char*> commands_;
  bool trusts_references_;
  bool keeps_left_ = false;
  bool has_chosen_global_ = false;
  std::vector<Frame> frames_;
};

}  // namespace mesh
