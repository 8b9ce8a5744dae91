// The modules that keep dialogues, and restrain the scripts of volunteers.
#pragma once

#include "../commands/volunteer_commands.hpp"
#include "../dialogues/dialogues.hpp"
#include "../modules.hpp"

namespace mesh {

void Modules::add_dialogues() { progress_ = dialogues_ = &add<Dialogues>(In::players, *scripts_, *doors_); }

void Modules::add_restraints() { add<VolunteerCommands>(In::forwarding); }

}  // namespace mesh
