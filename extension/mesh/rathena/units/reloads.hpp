// The modules that reload deployed scripts, and watch a GM's reloads.
#pragma once

#include "../modules.hpp"
#include "../reloads/deployed_scripts.hpp"
#include "../reloads/reload_commands.hpp"

namespace mesh {

void Modules::add_reloads() {
  add<DeployedScripts>(In::reloads, *scripts_, around_file_reload_, *monsters_, *dialogues_);
  add<ReloadCommands>(In::reloads, *changed_data_);
}

}  // namespace mesh
