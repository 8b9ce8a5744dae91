// The function of special_commands.hpp, which only one unit includes.
#pragma once

#include "directory_answers.hpp"
#include "script_moves.hpp"
#include "special_commands.hpp"
#include "special_routes.hpp"

namespace mesh {

void install_special_commands(Forwarding& forwarding) {
  SpecialRoutes::install(forwarding);
  DirectoryAnswers::install();
  ScriptMoves::install();
}

}  // namespace mesh
