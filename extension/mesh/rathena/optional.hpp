// The features that an operator can leave out in src/custom/mesh_adapter.inc, each with what changes then. mesh-ctl
// reads this table. A feature belongs here only if its absence loses no items, zeny or progress, and crashes nothing.
#pragma once

#include "access/adapter.hpp"

// Announcements are blue on other shards.
#ifndef MESH_WITHOUT_ANNOUNCEMENTS
#include "social/announcements.hpp"
#endif

// `@channel list` counts only the members on the player's shard.
#ifndef MESH_WITHOUT_CHANNEL_COUNTS
#include "commands/channel_counts.hpp"
#endif

// Only the player's own shard is told who joins or leaves a channel.
#ifndef MESH_WITHOUT_CHANNEL_NOTICES
#include "social/channel_notices.hpp"
#endif

// Each shard has its own chat channels.
#ifndef MESH_WITHOUT_CHANNELS
#include "social/channels.hpp"
#endif

// A partner on another shard gets no notice of a divorce.
#ifndef MESH_WITHOUT_DIVORCES
#include "social/divorces.hpp"
#endif

// A duel has only players of one shard.
#ifndef MESH_WITHOUT_DUELS
#include "social/duels.hpp"
#endif

// Friend requests work only within a shard, and a removal does not change a friend's list on another.
#ifndef MESH_WITHOUT_FRIENDS
#include "social/friends.hpp"
#endif

// A guild may get no notice of a member's login on another shard.
#ifndef MESH_WITHOUT_GUILD_LOGINS
#include "social/guild_logins.hpp"
#endif

// Party and guild invitations work only within a shard.
#ifndef MESH_WITHOUT_INVITATIONS
#include "social/invitations.hpp"
#endif

// Other shards are not told of refined or graded items, and may name the wrong box for a prize.
#ifndef MESH_WITHOUT_ITEM_ANNOUNCEMENTS
#include "social/item_announcements.hpp"
#endif

// A signed item may not show the name of a character who is on another shard.
#ifndef MESH_WITHOUT_NAME_REQUESTS
#include "social/name_requests.hpp"
#endif

// `@disguise` knows only the NPCs of the player's shard.
#ifndef MESH_WITHOUT_NPC_DISGUISES
#include "commands/npc_disguises.hpp"
#endif

// `@who` and `@users` show only the player's shard.
#ifndef MESH_WITHOUT_PLAYER_LISTS
#include "social/player_lists.hpp"
#endif

// The private airship flies only within a shard.
#ifndef MESH_WITHOUT_PRIVATE_AIRSHIP
#include "travel/private_airship.hpp"
#endif

// Emergency Call and the family skills reach only players on the same shard.
#ifndef MESH_WITHOUT_RECALL_SKILLS
#include "travel/recall_skills.hpp"
#endif

// A shop search finds only the shops of the player's shard.
#ifndef MESH_WITHOUT_SHOP_SEARCH
#include "shops/shop_search.hpp"
#endif

// `@partyspy`, `@guildspy` and `@clanspy` work only on a shard that has a member of the group.
#ifndef MESH_WITHOUT_SPIES
#include "social/spies.hpp"
#endif

// Between shards, players can ignore whispers of GMs, and autotraders seem to receive whispers.
#ifndef MESH_WITHOUT_WHISPERS
#include "social/whispers.hpp"
#endif
