// What the body of a relay message means. The range of a topic decides who may send it; see docs/internals/relay.md.
#pragma once

#include <cstdint>

namespace mesh {

enum class Topic : std::uint8_t {
  // 0 to 15: the bridge
  receipt = 0,
  hello = 1,
  ready = 2,
  leader = 3,
  door_change = 5,
  carried_again = 6,
  guild_storage = 7,

  // 16 to 63: actions and state of a player
  presence = 16,
  session = 17,
  party_invitation = 20,
  guild_invitation = 21,
  invitation_answer = 22,
  friend_request = 23,
  friend_answer = 24,
  friend_removal = 25,
  channel_message = 26,
  channel_command = 27,
  emergency_call = 28,
  family_call = 29,
  shop_search = 30,
  queue_request = 31,
  guild_storage_log = 32,

  // 64 to 127: effects of scripts, and questions
  variable = 64,
  /// A variable that the bridge takes only if its version is still the one that the sender saw.
  initial_variable = 65,
  call = 66,
  start_up_calls = 67,
  export_npc = 68,
  castle = 69,
  sale_stock = 70,

  // 120 to 127: what players' features need from a shard as a whole
  map_rules = 120,
  channel_list = 121,
  party_leader = 122,
  queue_news = 123,
  queue_members = 124,
  battlegrounds = 125,

  // 128 to 191: a GM's commands
  gm_command = 128,

  // 192 to 223: scripts that change another player's possessions or account
  trusted_call = 192,
  trusted_start_up_calls = 193,
  script_move = 194,

  // 224 to 255: scripts that run commands
  script_command = 224,
};

}  // namespace mesh
