// The modules that keep characters, shops and guild storages.
#pragma once

#include "../guild_storage/bound_items.hpp"
#include "../guild_storage/guild_storage_commands.hpp"
#include "../guild_storage/guild_storage_log.hpp"
#include "../guild_storage/guild_storages.hpp"
#include "../modules.hpp"
#include "../players/character_saves.hpp"
#include "../players/early_clients.hpp"
#include "../players/mail_receipts.hpp"
#include "../players/players.hpp"
#include "../shops/shops.hpp"
#include "../social/stray_members.hpp"

namespace mesh {

void Modules::add_players() {
  add<CharacterSaves>(In::state);
  players_ = &add<Players>(In::state);
  add<Shops>(In::state);
  add<EarlyClients>(In::state);
  add<MailReceipts>(In::state);

  auto& storages = add<GuildStorages>(In::guild_storage);
  add<GuildStorageCommands>(In::guild_storage, storages);
  add<BoundItems>(In::guild_storage, storages);
  add<GuildStorageLog>(In::guild_storage);
  add<StrayMembers>(In::guild_storage);
}

}  // namespace mesh
