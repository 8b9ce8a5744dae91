// The modules that keep battlegrounds.
#pragma once

#include "../battlegrounds/battle_pauses.hpp"
#include "../battlegrounds/battleground_queues.hpp"
#include "../battlegrounds/battleground_teams.hpp"
#include "../modules.hpp"

namespace mesh {

void Modules::add_battlegrounds() {
  auto& teams = add<BattlegroundTeams>(In::players, *scripts_);
  add<BattlegroundQueues>(In::players, *scripts_, teams.exits());
  add<BattlePauses>(In::players, teams.seats());
}

}  // namespace mesh
