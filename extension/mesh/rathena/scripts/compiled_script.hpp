// Reads rAthena's compiled form of a script.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/scripts/call_site.hpp"
#include "script_values.hpp"

namespace mesh {

class CompiledScript {
 public:
  explicit CompiledScript(const script_code& code) {
    Fingerprint checksum;
    for (int32 position = 0; position < code.script_size;) {
      const c_op operation = get_com(code.script_buf, &position);
      Instruction instruction{kind_of(operation)};
      checksum.add(operation);
      if (operation == C_INT) {
        instruction.operand = get_num(code.script_buf, &position);
        checksum.add(instruction.operand);
      } else if (operation == C_STR) {
        const std::string_view text = reinterpret_cast<const char*>(code.script_buf + position);
        instruction.operand = position;
        position += static_cast<int32>(text.size()) + 1;
        checksum.add_text(text);
      } else if (operation == C_NAME || operation == C_POS) {
        const unsigned char* bytes = code.script_buf + position;
        instruction.operand = bytes[0] | bytes[1] << 8 | bytes[2] << 16;
        position += 3;
        // The ids of names depend on all the other scripts.
        checksum.add(operation == C_NAME ? checksum_of_name(instruction.operand) : instruction.operand);
      }
      instruction.next = position;
      instructions_.push_back(instruction);
    }
    checksum_ = checksum.value();
  }

  std::uint64_t checksum() const { return checksum_; }
  const std::vector<Instruction>& instructions() const { return instructions_; }

  const CallSite& require_call(int32 position) {
    auto known = calls_.find(position);
    if (known == calls_.end()) {
      std::optional<CallSite> call = call_ending_at(instructions_, position);
      require(call.has_value(), "the script cannot resume at that position");
      known = calls_.emplace(position, std::move(*call)).first;
    }
    return known->second;
  }

  /// For a script that stands between two instructions. The site has no command.
  const CallSite& require_pause(int32 position) {
    auto known = pauses_.find(position);
    if (known == pauses_.end()) {
      std::optional<StackShape> shape = shape_at(instructions_, position);
      require(shape.has_value(), "the script cannot resume at that position");
      known = pauses_.emplace(position, CallSite{std::move(shape->entries), {}, {}}).first;
    }
    return known->second;
  }

 private:
  static Instruction::Kind kind_of(c_op operation) {
    using Kind = Instruction::Kind;
    switch (operation) {
      case C_NAME: return Kind::name;
      case C_ARG: return Kind::arguments;
      case C_INT: return Kind::integer;
      case C_STR: return Kind::text;
      case C_POS: return Kind::label;
      case C_FUNC: return Kind::call;
      case C_NEG:
      case C_NOT:
      case C_LNOT: return Kind::unary;
      case C_OP3: return Kind::ternary;
      case C_REF: return Kind::keep_left;
      case C_EOL:
      case C_NOP: return Kind::end_of_statement;
      default: return Kind::binary;
    }
  }

  static std::uint64_t checksum_of_name(std::int64_t id) {
    // rAthena never frees a name.
    static std::unordered_map<std::int64_t, std::uint64_t> known;
    const auto [entry, is_new] = known.try_emplace(id);
    if (is_new) entry->second = Fingerprint().add_text(lower_case(get_str(static_cast<int32>(id)))).value();
    return entry->second;
  }

  std::vector<Instruction> instructions_;
  std::map<int32, CallSite> calls_;
  std::map<int32, CallSite> pauses_;
  std::uint64_t checksum_;
};

/// Must be cleared whenever rAthena may have freed a script.
class CompiledScripts {
 public:
  CompiledScript& of(const script_code& code) { return scripts_.try_emplace(&code, code).first->second; }

  /// The name of the function with this code.
  const std::string& function_name(const script_code& code) {
    std::string& name = names_[&code];
    if (name.empty()) {
      each_entry(script_get_userfunc_db(), [&](DBKey key, DBData* data) {
        if (db_data2ptr(data) == &code) name = key.str;
      });
    }
    require(!name.empty(), "it runs a function that has been unloaded");
    return name;
  }

  void clear() {
    scripts_.clear();
    names_.clear();
  }

 private:
  std::unordered_map<const script_code*, CompiledScript> scripts_;
  std::unordered_map<const script_code*, std::string> names_;
};

}  // namespace mesh
