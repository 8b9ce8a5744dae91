// A player's place in a duel.
#pragma once

#include <map/duel.hpp>

#include "../travel/proxy_player.hpp"
#include "chat_seat.hpp"

namespace mesh {

class DuelSeat {
 public:
  static bool exists_for(const map_session_data& sd) { return sd.duel_group > 0 && duel_exist(sd.duel_group); }

  static Writer encode(const map_session_data& sd) {
    Writer value;
    for (const std::uint32_t character : all_members_of(sd.duel_group)) {
      value.message(member, Writer().number(1, character));
    }
    return value.number(limit, std::max(duel_get_duelid(sd.duel_group).max_players_limit, 0));
  }

  /// For a change of doors. Leaving a duel would start the wait for the next one.
  static void leave_for_now(map_session_data& sd) {
    if (!exists_for(sd)) return;
    seating_.remember(sd.duel_group, all_members_of(sd.duel_group), gettick());
    const auto last_duel = add_str("PC_LAST_DUEL_TIME");
    const auto time = pc_readglobalreg(&sd, last_duel);
    duel_leave(sd.duel_group, &sd);
    pc_setglobalreg(&sd, last_duel, time);
  }

  /// Throws `BadRecord`.
  explicit DuelSeat(const Reader& value) : limit_(value.number<int32>(limit)) {
    for (const Reader& entry : value.messages(member, most_members)) members_.push_back(entry.number<int32>(1));
  }

  /// Once the map has loaded.
  void take(map_session_data& sd) const {
    if (sd.duel_group > 0) return;
    for (const std::uint32_t character : members_) {
      const map_session_data* other = map_charid2sd(character);
      if (other == nullptr || !exists_for(*other)) continue;
      sd.duel_group = other->duel_group;
      ++duel_get_duelid(sd.duel_group).members_count;
      break;
    }
    if (sd.duel_group == 0) capture_packets(sd.fd, [&] { duel_create(&sd, limit_); });
    seating_.remember(sd.duel_group, members_, gettick());
    clif_map_property(&block(sd), MAPPROPERTY_FREEPVPZONE, SELF);
  }

 private:
  enum Field : std::uint32_t { member = 1, limit };

  static constexpr std::size_t most_members = 200;

  static Seating::Members all_members_of(std::size_t group) {
    Seating::Members present;
    each_local_player([&](const map_session_data& other) {
      if (other.duel_group == group && present.size() < most_members) present.push_back(other.status.char_id);
    });
    return seating_.complete(group, present, most_members, gettick(), &is_off_map);
  }

  static inline Seating seating_;

  int32 limit_;
  std::vector<std::uint32_t> members_;
};

}  // namespace mesh
