// Keeps a player's place in a battleground team during a change of doors.
#pragma once

#include "../travel/departures.hpp"

namespace mesh {

/// A team points to its members, and a crossing frees the player. So the player leaves unannounced, and joins again.
class TeamPlaces {
 public:
  void hold(map_session_data& sd) {
    const auto team = bg_team_db.find(sd.bg_id);
    if (team == bg_team_db.end()) return;
    auto& members = team->second->members;
    const auto member = std::find_if(members.begin(), members.end(), [&](const auto& one) { return one.sd == &sd; });
    if (member == members.end()) return;
    held_[sd.status.char_id] = {team->second, *member, sd.login_id1, gettick() + longest_hold};
    members.erase(member);
    bg_send_dot_remove(&sd);
    sd.bg_id = 0;
  }

  bool is_held(std::uint32_t character) const { return held_.count(character) > 0; }

  void end_round() {
    for (auto entry = held_.begin(); entry != held_.end();) {
      map_session_data* sd = map_charid2sd(entry->first);
      const bool is_over = sd != nullptr ? give_back(*sd, entry->second) : gettick() >= entry->second.deadline;
      entry = is_over ? held_.erase(entry) : std::next(entry);
    }
  }

 private:
  /// The bridge waits 30 s for a client between two doors.
  static constexpr t_tick longest_hold = 60000;

  struct Place {
    std::weak_ptr<s_battleground_data> team;
    s_battleground_member_data member;
    uint32 login;
    t_tick deadline;
  };

  /// Returns false if it is too early.
  static bool give_back(map_session_data& sd, const Place& place) {
    if (sd.login_id1 != place.login) return true;
    if (const auto team = place.team.lock(); team != nullptr && bg_team_join(team->id, &sd, false)) {
      team->members.back().entry_point = place.member.entry_point;
      return true;
    }
    // The battle has ended meanwhile, and nothing else would take the player out of the arena.
    if (block(sd).prev == nullptr) return false;
    const auto& saved = sd.status.save_point;
    if (map_getmapflag(block(sd).m, MF_BATTLEGROUND)) move_player(sd, saved.map, saved.x, saved.y);
    return true;
  }

  /// By character.
  std::map<std::uint32_t, Place> held_;
};

}  // namespace mesh
