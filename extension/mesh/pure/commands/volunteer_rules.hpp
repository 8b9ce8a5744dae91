// The commands whose effect class 0 can neither count against a volunteer nor hold to its rights.
// `PermitCommands.endsOnClassZero` is the same set for the script analysis, which keeps their scripts on class 0.
#pragma once

#include <algorithm>

#include "../scripts/script_outlook.hpp"
#include "command_table.hpp"

namespace mesh {

// clang-format off
inline constexpr const char* unchargeable_commands[] = {
    "query_sql_async", "query_logsql_async", "atcommand", "charcommand", "useatcmd", "attachrid", "addrid", "mail",
    "makepet", "marriage", "party_addmember", "bg_join", "autobonus", "autobonus2", "autobonus3", "petautobonus",
    "petautobonus2", "petautobonus3"};
// clang-format on

inline bool is_unchargeable(std::string_view command) {
  return std::count(std::begin(unchargeable_commands), std::end(unchargeable_commands), command) > 0;
}

/// Whether the row's command acts on another player, a map, an NPC or the whole game in a way that only class 0 may.
inline bool needs_class_zero(const CommandRow& row, std::size_t argument_count) {
  const std::string_view name = row.name;
  if (row.method != CommandRow::Method::trusted || row.kind != CommandRow::Class::forwarded) return false;
  // Scripts give the commands for units the ids of their own monsters. Items on the ground are counted.
  if (row.operand == CommandRow::Operand::unit || begins_with(name, "makeitem")) return false;
  if (name == "classchange" || name == "removespecialeffect") return false;
  // These name a player only in their last argument, of which there are two forms.
  if (name == "save" || name == "savepoint") return row.argument + 1 == argument_count;
  return row.operand == CommandRow::Operand::world || row.argument < argument_count;
}

/// Whether `setd` or `getd` may use the variable. Forged values must not choose among all shared ones.
inline bool may_name_variable(const Step& call, std::string_view variable) {
  if (call.is_literal || !is_shared_variable(variable)) return true;
  const std::string start = call.text.value_or("");
  return begins_with(variable, start) && start.find_first_not_of("$@") != std::string::npos;
}

}  // namespace mesh
