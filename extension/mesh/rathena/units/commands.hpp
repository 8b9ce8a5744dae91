// The modules that run `@` commands across shards.
#pragma once

#include "../commands/command_answers.hpp"
#include "../commands/forwarded_commands.hpp"
#include "../commands/named_players.hpp"
#include "../commands/weddings.hpp"
#include "../modules.hpp"
#include "../optional.hpp"
#include "../travel/followers.hpp"
#include "../travel/travel_commands.hpp"

namespace mesh {

void Modules::add_commands() {
  add_optional<class PlayerLists>("PLAYER_LISTS", In::players);
  add<TravelCommands>(In::players);
  add<Followers>(In::players);
  add_optional<class Duels>("DUELS", In::players);
  add_optional<class Spies>("SPIES", In::players);
  add_optional<class NpcDisguises>("NPC_DISGUISES", In::players);
  auto& command_answers = add<CommandAnswers>(In::players);
  add_optional<class ChannelCounts>("CHANNEL_COUNTS", In::players, command_answers);
  add<Weddings>(In::players, command_answers);
  add<ForwardedCommands>(In::players, command_answers);
  add<NamedPlayers>(In::players);
}

}  // namespace mesh
