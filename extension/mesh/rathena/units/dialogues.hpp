// The module that keeps dialogues.
#pragma once

#include "../dialogues/dialogues.hpp"
#include "../modules.hpp"

namespace mesh {

void Modules::add_dialogues() { progress_ = dialogues_ = &add<Dialogues>(In::players, *scripts_, *doors_); }

}  // namespace mesh
