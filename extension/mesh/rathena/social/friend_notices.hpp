// Tells local players that a friend has logged in or out.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

/// rAthena exports this step only as a callback with a `va_list`.
inline void toggle_friend(map_session_data* player, ...) {
  va_list arguments;
  va_start(arguments, player);
  clif_friendslist_toggle_sub(player, arguments);
  va_end(arguments);
}

/// Does nothing unless the player has this friend.
inline void show_friend_state(map_session_data& sd, std::uint32_t account, std::uint32_t character, bool is_online) {
  toggle_friend(&sd, account, character, int32{is_online});
}

inline bool has_friend(const map_session_data& sd, std::uint32_t character) {
  for (const s_friend& entry : sd.status.friends) {
    if (entry.char_id == 0) break;
    if (entry.char_id == character) return true;
  }
  return false;
}

/// Takes back the notices that rAthena has written to local players in this round.
inline void unsend_friend_state(std::uint32_t account, std::uint32_t character, bool is_online) {
  // The packet's number, the two ids and the state.
  constexpr std::size_t identifying_bytes = 11;
  each_local_player([&](map_session_data& sd) {
    if (!has_friend(sd, character)) return;
    for (const std::string& notice :
         capture_packets(sd.fd, [&] { show_friend_state(sd, account, character, is_online); })) {
      unsend_packet(sd.fd, std::string_view(notice).substr(0, identifying_bytes), notice.size());
    }
  });
}

}  // namespace mesh
