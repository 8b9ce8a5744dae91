// The script commands of commands.inc.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mesh {

struct CommandRow {
  enum class Class : std::uint8_t { local, forwarded, answered, one_shard };
  enum class Operand : std::uint8_t {
    map,
    npc,
    event,
    name,
    character,
    account,
    player,
    unit,
    party,
    guild,
    castle,
    world,
    none
  };
  enum class Method : std::uint8_t { call, trusted, guarded, guest, custom, none };

  const char* name;
  Class kind;
  Operand operand;
  std::size_t argument;
  Method method;

  bool is_call() const { return method == Method::call || method == Method::trusted || method == Method::guarded; }
};

inline constexpr CommandRow script_command_rows[] = {
#define MESH_SCRIPT(name, kind, operand, argument, method, note) \
  {#name, CommandRow::Class::kind, CommandRow::Operand::operand, argument, CommandRow::Method::method},
#define MESH_AT(...)
#include "../../commands.inc"
#undef MESH_AT
#undef MESH_SCRIPT
};

}  // namespace mesh
