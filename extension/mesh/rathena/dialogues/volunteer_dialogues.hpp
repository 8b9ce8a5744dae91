// Decides whether a class 0 host continues a dialogue that a volunteer may have forged (docs/reference/permits.md).
#pragma once

#include "../../pure/commands/command_table.hpp"
#include "../../pure/scripts/command_uses.hpp"
#include "dialogue_record.hpp"

namespace mesh {

/// The volunteer chooses the place in the script and all `.@` variables. The script must therefore be unable to do
/// anything but what the volunteer could have done to its visitor itself. Each check throws `BadRecord`.
class VolunteerDialogues {
 public:
  /// The NPC's dialogue must be one that this shard's players can start.
  static void check_npc(const npc_data& npc) {
    require(!is_guest(npc), "it was left by a volunteer, and its NPC belongs to another shard");
    if (block(npc).m >= 0 || npc.subtype != NPCTYPE_SCRIPT) return;
    const NpcIndex& index = context.other_shards.npcs();
    for (std::size_t number = 0; number < index.size(); ++number) {
      const NpcDefinition& other = *index.at(number);
      require(other.source != npc.exname || !OtherShards::foreign_map(other.map),
              "it was left by a volunteer, and other shards have duplicates of its NPC");
    }
  }

  /// Covers the whole script, and all functions that it calls.
  static void check_code(const script_code& root, CompiledScripts& scripts) {
    std::set<const script_code*> seen{&root};
    for (std::vector<const script_code*> pending{&root}; !pending.empty();) {
      const script_code& code = *pending.back();
      pending.pop_back();
      for (const CommandUse& use : command_uses(scripts.of(code).instructions())) {
        const std::string name = lower_case(get_str(static_cast<int32>(use.command)));
        if (is_privileged(name) || is_forwarded_from_class_zero(name, use.arguments.size()) ||
            has_open_operand(name, use, code)) {
          throw BadRecord("it was left by a volunteer, and its script needs class 0 rights for " + name);
        }
        if (name != "callfunc") continue;
        const std::string function(start_of(use, 0, code));
        const auto* callee = find_function(function);
        if (callee != nullptr && seen.insert(callee).second) pending.push_back(callee);
      }
    }
  }

 private:
  static bool is_privileged(const std::string& name) {
    // clang-format off
    static const std::set<std::string> names{
        "query_sql", "query_logsql", "query_sql_async", "query_logsql_async", "atcommand", "charcommand", "useatcmd",
        "attachrid", "addrid", "mail", "makepet", "setitemscript", "guildgetexp", "marriage", "party_addmember",
        "bg_join", "instance_destroy", "instance_enter", "instance_warpall", "setinstancevar", "getinstancevar",
        "getvariableofinstance"};
    // clang-format on
    return names.count(name) > 0;
  }

  /// The text with which an argument begins, if the code has it.
  static std::string_view start_of(const CommandUse& use, std::size_t index, const script_code& code) {
    if (index >= use.arguments.size() || use.arguments[index].start.kind != Instruction::Kind::text) return {};
    return reinterpret_cast<const char*>(code.script_buf + use.arguments[index].start.operand);
  }

  /// Whether forged variables could choose code to run, or a shared variable.
  static bool has_open_operand(const std::string& name, const CommandUse& use, const script_code& code) {
    const auto is_open = [&](std::size_t index) {
      if (index >= use.arguments.size()) return false;
      return !use.arguments[index].is_plain || use.arguments[index].start.kind == Instruction::Kind::name;
    };
    if (name == "callfunc" || name == "bonus_script" || name == "consumeitem") return is_open(0);
    if (name == "getvariableofnpc") return is_open(1);
    // Each has a second script as its last argument.
    if (name.find("autobonus") != std::string::npos) return is_open(0) || is_open(4);
    if ((name != "setd" && name != "getd") || !is_open(0)) return false;
    const std::string_view start = start_of(use, 0, code);
    return start.empty() || (start.find_first_of(".$'") == 0 && !begins_with(start, ".@"));
  }

  static bool is_forwarded_from_class_zero(const std::string& name, std::size_t argument_count) {
    using Operand = CommandRow::Operand;
    if (name == "classchange" || name == "removespecialeffect") return false;
    return std::any_of(std::begin(script_command_rows), std::end(script_command_rows), [&](const CommandRow& row) {
      if (row.method != CommandRow::Method::trusted || row.kind != CommandRow::Class::forwarded) return false;
      if (row.operand == Operand::unit || name != row.name) return false;
      if (row.operand == Operand::world) return true;
      // These name a player only in their last argument, of which there are two forms.
      return name == "save" || name == "savepoint" ? row.argument + 1 == argument_count : row.argument < argument_count;
    });
  }
};

}  // namespace mesh
