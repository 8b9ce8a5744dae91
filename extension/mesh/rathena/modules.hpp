// The list of modules. Within a phase or a checkpoint they run in this order.
#pragma once

#include "crashes/containment.hpp"
#include "script_state/clock_events.hpp"
#include "sql/standby_sql.hpp"
#include "scheduler/lock_gate.hpp"
#include "sql/script_sql.hpp"

// Scripts and the world
#include "script_state/promotion_events.hpp"
#include "script_state/scripts.hpp"

// Monsters and ground items
#include "maps/castle_owners.hpp"
#include "monsters/monsters.hpp"
#include "maps/wars.hpp"

// Players and shops
#include "players/character_saves.hpp"
#include "players/early_clients.hpp"
#include "players/mail_receipts.hpp"
#include "players/players.hpp"
#include "shops/shops.hpp"

// Guild storage
#include "guild_storage/bound_items.hpp"
#include "guild_storage/guild_storage_commands.hpp"
#include "guild_storage/guild_storage_log.hpp"
#include "social/stray_members.hpp"

// One world on all shards
#include "world_modules.hpp"

// Players on different shards
#include "shard_modules.hpp"

// Scripts across shards
#include "reloads/deployed_scripts.hpp"
#include "reloads/reload_commands.hpp"
#include "commands/script_calls.hpp"
#include "shops/shared_sales.hpp"

namespace mesh {

inline std::vector<std::unique_ptr<Module>> make_modules() {
  std::vector<std::unique_ptr<Module>> modules;
  modules.push_back(std::make_unique<Suspects>());
  modules.push_back(std::make_unique<Containment>());
  modules.push_back(std::make_unique<StandbySql>());
  modules.push_back(std::make_unique<ClockEvents>());

  // Scripts and the world
  modules.push_back(std::make_unique<PromotionEvents>());
  auto& scripts = static_cast<Scripts&>(*modules.emplace_back(std::make_unique<Scripts>()));
  auto& broken_runs = static_cast<BrokenRuns&>(*modules.emplace_back(std::make_unique<BrokenRuns>(scripts)));
  // Their wrappers take the place of rAthena's functions, so they must be the innermost.
  auto& scheduler = static_cast<RunScheduler&>(**modules.insert(modules.begin(), std::make_unique<RunScheduler>(broken_runs)));
  if (SqlLink::is_offered()) modules.insert(modules.begin(), std::make_unique<ScriptSql>(scheduler, scripts));

  // Monsters and ground items
  auto& monsters = static_cast<Monsters&>(*modules.emplace_back(std::make_unique<Monsters>()));
  modules.push_back(std::make_unique<Wars>());
  modules.push_back(std::make_unique<CastleOwners>());

  // Players and shops
  modules.push_back(std::make_unique<CharacterSaves>());
  auto& players = static_cast<Players&>(*modules.emplace_back(std::make_unique<Players>()));
  modules.push_back(std::make_unique<Shops>());
  modules.push_back(std::make_unique<EarlyClients>());
  modules.push_back(std::make_unique<MailReceipts>());

  // Guild storage. Its checkpoint must follow that of the characters.
  auto& storages = static_cast<GuildStorages&>(*modules.emplace_back(std::make_unique<GuildStorages>()));
  modules.push_back(std::make_unique<GuildStorageCommands>(storages));
  modules.push_back(std::make_unique<BoundItems>(storages));
  modules.push_back(std::make_unique<GuildStorageLog>());
  modules.push_back(std::make_unique<StrayMembers>());

  // One world on all shards
  add_world_modules(modules, scripts);

  // Players on different shards
  add_shard_modules(modules, players, scripts);
  auto& dialogues = static_cast<Dialogues&>(*modules.emplace_back(std::make_unique<Dialogues>(scripts)));

  // Scripts across shards. These come last, so that the other modules' wrappers see the calls of other shards.
  modules.push_back(std::make_unique<SharedSales>());
  auto& calls = static_cast<ScriptCalls&>(*modules.emplace_back(std::make_unique<ScriptCalls>()));
  modules.push_back(std::make_unique<SharedVariables>());
  modules.push_back(std::make_unique<DeployedScripts>(scripts, calls, monsters, dialogues));
  modules.push_back(std::make_unique<ReloadCommands>());

  // Its wrappers must be the outermost.
  modules.push_back(std::make_unique<LockGate>(scheduler));

  return modules;
}

}  // namespace mesh
