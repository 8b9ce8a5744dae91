// Keeps an entering player's list of friends right about those on other shards.
#pragma once

#include "friend_notices.hpp"

namespace mesh {

inline bool is_online(const s_friend& entry) {
  return entry.char_id != 0 && (map_charid2sd(entry.char_id) || context.directory.find_character(entry.char_id));
}

/// A digit for each place in the list.
inline std::string online_friends_of(const map_session_data& sd) {
  std::string online;
  for (const s_friend& entry : sd.status.friends) online += is_online(entry) ? '1' : '0';
  return online;
}

/// At a login, rAthena shows only the friends on this shard.
inline void show_remote_friends(map_session_data& sd) {
  for (const s_friend& other : sd.status.friends) {
    if (context.directory.find_character(other.char_id)) show_friend_state(sd, other.account_id, other.char_id, true);
  }
}

/// Friends may have come or gone while the player was on no shard.
inline void show_changed_friends(map_session_data& sd, std::string_view earlier) {
  for (std::size_t index = 0; index < earlier.size() && index < MAX_FRIENDS; ++index) {
    const s_friend& other = sd.status.friends[index];
    if (is_online(other) == (earlier[index] == '1')) continue;
    show_friend_state(sd, other.account_id, other.char_id, is_online(other));
  }
}

}  // namespace mesh
