// The `@` commands of commands.inc.
#pragma once

#include <cstdint>

#include "command_line.hpp"

namespace mesh {

struct AtCommandRow {
  enum class Operand : std::uint8_t { map, npc, name, player, prefix, prefix_or_id, party, guild, world, none };
  enum class Method : std::uint8_t { call, proxy, copy, refuse, custom, none };

  /// Ends with a NUL. With method `none`, it may be several names.
  std::string_view name;
  Operand operand;
  int argument;
  Method method;

  bool takes_prefix() const { return operand == Operand::prefix || operand == Operand::prefix_or_id; }
  bool takes_id() const { return operand == Operand::player || operand == Operand::prefix_or_id; }
  bool names_player() const { return operand == Operand::name || takes_prefix() || takes_id(); }
  bool is_for_all() const {
    return operand == Operand::world || operand == Operand::guild || operand == Operand::party;
  }
  bool recalls() const { return name.find("recall") != name.npos; }

  /// `alias` is the command's name as it was typed, without its symbol.
  std::string operand_in(std::string_view alias, std::string_view arguments) const {
    const bool has_colour = name == "npctalk" && alias.size() > name.size() && (alias[name.size()] | 0x20) == 'c';
    const std::string rest = CommandLine::after_words(arguments, has_colour ? 1 : argument);
    if (operand == Operand::map) return CommandLine::first_word(rest);
    const std::size_t comma = rest.find(',');
    if (name == "disguiseguild" && comma != rest.npos) {
      return rest.substr(std::min(rest.find_first_not_of(' ', comma + 1), rest.size()));
    }
    return name == "npctalk" ? rest.substr(0, comma) : rest;
  }
};

inline constexpr AtCommandRow at_command_rows[] = {
#define MESH_SCRIPT(...)
#define MESH_AT(name, kind, operand, argument, method, note) \
  {#name, AtCommandRow::Operand::operand, argument, AtCommandRow::Method::method},
#include "../../commands.inc"
#undef MESH_AT
#undef MESH_SCRIPT
};

}  // namespace mesh
