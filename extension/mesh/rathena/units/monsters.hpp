// The modules that record monsters and wars.
#pragma once

#include "../fights/ties.hpp"
#include "../maps/castle_owners.hpp"
#include "../maps/wars.hpp"
#include "../modules.hpp"
#include "../monsters/monsters.hpp"
#include "../players/session_fights_code.hpp"

namespace mesh {

void Modules::add_monsters() {
  ties_ = &add<Ties>(In::state);
  auto& monsters = add<Monsters>(In::state, *ties_);
  monsters_ = &monsters;
  renumbered_monsters_ = &monsters.tracker().renumbered();
  add<Wars>(In::state);
  add<CastleOwners>(In::state);
}

}  // namespace mesh
