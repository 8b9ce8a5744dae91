// Lists the commands that compiled code calls.
#pragma once

#include "call_site.hpp"

namespace mesh {

struct CommandUse {
  struct Argument {
    /// The instruction with which it begins, as the text in `"name" + number`. `computed` if nothing is known.
    Instruction start;
    /// It consists of that instruction alone.
    bool is_plain;
  };

  /// The id of the command's name.
  std::int64_t command = 0;
  std::vector<Argument> arguments = {};
};

/// Inner calls come before the call whose argument they compute.
inline std::vector<CommandUse> command_uses(const std::vector<Instruction>& code) {
  using Kind = Instruction::Kind;
  std::vector<CommandUse> uses;
  std::vector<CommandUse> open;
  const auto push = [&](const Instruction& value) {
    if (!open.empty()) open.back().arguments.push_back({value, value.kind != Kind::computed});
  };
  const auto combine = [&](std::size_t operands) {
    if (open.empty() || open.back().arguments.size() < operands) return;
    std::vector<CommandUse::Argument>& arguments = open.back().arguments;
    arguments.erase(arguments.end() - static_cast<std::ptrdiff_t>(operands - 1), arguments.end());
    arguments.back() = {operands == 2 ? arguments.back().start : Instruction{Kind::computed}, false};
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
