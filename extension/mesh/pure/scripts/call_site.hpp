// Works out from compiled code what a script's stack must hold at a call. A waiting script is rebuilt from this shape,
// so a record can supply computed values but never a command, a label or a position of its own choice.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace mesh {

struct Instruction {
  enum class Kind : std::uint8_t {
    name,
    arguments,
    integer,
    text,
    label,
    call,
    unary,
    binary,
    ternary,
    /// The next binary operator keeps its left operand, as in `+=`.
    keep_left,
    end_of_statement,
    /// Only in a shape: the result of an operator or a call.
    computed,
  };

  Kind kind;
  /// The name's id, the integer, the text's offset or the label's position. The result of a call has the id of the
  /// name that is its first argument, such as the array of an element.
  std::int64_t operand = 0;
  /// The position of the following instruction.
  std::int32_t next = 0;
};

struct CallSite {
  /// What enclosing calls have on the stack, from the bottom.
  std::vector<Instruction> pending;
  Instruction command;
  std::vector<Instruction> arguments;
};

/// What the open calls have on the stack at a position between two instructions.
struct StackShape {
  /// From the bottom.
  std::vector<Instruction> entries;
  /// Where each call starts in `entries`.
  std::vector<std::size_t> open_calls;
};

/// Nothing if no instruction starts at `position`.
inline std::optional<StackShape> shape_at(const std::vector<Instruction>& code, std::int32_t position) {
  using Kind = Instruction::Kind;
  std::vector<Instruction> stack;
  std::vector<std::size_t> open_calls;
  std::int32_t reached = 0;
  bool keeps_left = false;
  const auto compute = [&](std::size_t operands) {
    if (open_calls.empty() || stack.size() < open_calls.back() + 2 + operands) return false;
    stack.resize(stack.size() - operands);
    stack.push_back({Kind::computed});
    return true;
  };
  for (const Instruction& instruction : code) {
    if (instruction.next > position) break;
    reached = instruction.next;
    switch (instruction.kind) {
      case Kind::arguments:
        if (stack.empty() || stack.back().kind != Kind::name) return std::nullopt;
        open_calls.push_back(stack.size() - 1);
        stack.push_back(instruction);
        break;
      case Kind::call: {
        if (open_calls.empty()) return std::nullopt;
        const std::size_t first = open_calls.back() + 2;
        const std::int64_t name = first < stack.size() && stack[first].kind == Kind::name ? stack[first].operand : 0;
        stack.resize(open_calls.back());
        open_calls.pop_back();
        if (!open_calls.empty()) stack.push_back({Kind::computed, name});
        break;
      }
      case Kind::unary:
        if (!compute(1)) return std::nullopt;
        break;
      case Kind::binary:
        if (!compute(keeps_left ? 1 : 2)) return std::nullopt;
        keeps_left = false;
        break;
      case Kind::ternary:
        if (!compute(3)) return std::nullopt;
        break;
      case Kind::keep_left: keeps_left = true; break;
      case Kind::end_of_statement:
        stack.clear();
        open_calls.clear();
        keeps_left = false;
        break;
      default: stack.push_back(instruction);
    }
  }
  if (reached != position) return std::nullopt;
  const std::size_t outermost = open_calls.empty() ? stack.size() : open_calls.front();
  for (std::size_t& start : open_calls) start -= outermost;
  return StackShape{{stack.begin() + static_cast<std::ptrdiff_t>(outermost), stack.end()}, std::move(open_calls)};
}

/// The call that ends at `position`, or nothing if a script cannot resume there. A call is one byte long.
inline std::optional<CallSite> call_ending_at(const std::vector<Instruction>& code, std::int32_t position) {
  const auto is_before = [position](const Instruction& instruction) { return instruction.next < position; };
  const auto last = std::partition_point(code.begin(), code.end(), is_before);
  if (last == code.end() || last->next != position || last->kind != Instruction::Kind::call) return std::nullopt;
  const std::optional<StackShape> shape = shape_at(code, position - 1);
  if (!shape || shape->open_calls.empty()) return std::nullopt;
  const auto start = shape->entries.begin() + static_cast<std::ptrdiff_t>(shape->open_calls.back());
  return CallSite{{shape->entries.begin(), start}, *start, {start + 2, shape->entries.end()}};
}

}  // namespace mesh
