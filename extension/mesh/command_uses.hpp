// Lists the commands that compiled code calls.
#pragma once

#include "call_site.hpp"

namespace mesh {

struct CommandUse {
  /// The id of the command's name.
  std::int64_t command = 0;
  std::size_t argument_count = 0;
  /// The first argument, unless it is computed.
  std::optional<Instruction> literal = std::nullopt;
};

/// Inner calls come before the call whose argument they compute.
inline std::vector<CommandUse> command_uses(const std::vector<Instruction>& code) {
  using Kind = Instruction::Kind;
  std::vector<CommandUse> uses;
  std::vector<CommandUse> open;
  const auto push = [&](const Instruction& value) {
    if (open.empty() || open.back().argument_count++ > 0) return;
    if (value.kind != Kind::computed) open.back().literal = value;
  };
  const auto combine = [&](std::size_t operands) {
    if (open.empty() || open.back().argument_count < operands) return;
    open.back().argument_count -= operands - 1;
    if (open.back().argument_count == 1) open.back().literal.reset();
  };
  for (std::size_t index = 0; index < code.size(); ++index) {
    const Instruction& instruction = code[index];
    if (instruction.kind == Kind::name && index + 1 < code.size() && code[index + 1].kind == Kind::arguments) {
      open.push_back({instruction.operand});
      ++index;
      continue;
    }
    switch (instruction.kind) {
      case Kind::call:
        if (open.empty()) break;
        uses.push_back(open.back());
        open.pop_back();
        push({Kind::computed});
        break;
      case Kind::unary: combine(1); break;
      case Kind::binary: combine(2); break;
      case Kind::ternary: combine(3); break;
      case Kind::end_of_statement: open.clear(); break;
      case Kind::keep_left: break;
      default: push(instruction);
    }
  }
  return uses;
}

}  // namespace mesh
