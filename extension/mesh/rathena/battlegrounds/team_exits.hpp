// Returns a player who leaves a battleground team to a place on another shard.
#pragma once

#include "../access/client_packets.hpp"
#include "../travel/departures.hpp"
#include "battle_records.hpp"

namespace mesh {

/// rAthena warps such a player at once, and then goes on using the player, which a crossing does not allow. So it is
/// given a local substitute, from which the player crosses before the client has heard of it.
class TeamExits {
 public:
  /// To where the player has come from, or else to the save point.
  static void send_back(map_session_data& sd, const BattlePlace& origin) {
    const BattlePlace place = destination(sd, origin);
    move_player(sd, place.map, place.x, place.y);
  }

  /// The player has been called here for a battle.
  void note_origin(std::uint32_t character, const BattlePlace& place) { exits_[character] = {place, 0}; }

  /// Nothing if rAthena's own entry point counts.
  std::optional<BattlePlace> origin_of(std::uint32_t character) const {
    const auto exit = exits_.find(character);
    return exit != exits_.end() ? std::optional(exit->second.origin) : std::nullopt;
  }

  /// A crossing takes a member out of the team first. The client is not to load the map of that exit.
  static void hide_exit(const map_session_data& sd) {
    if (sd.state.pmap != block(sd).m) unsend_packet(sd.fd, map_change + mapindex_id2name(sd.mapindex), map_change_size);
  }

  void divert_all() {
    for (const auto& [id, team] : bg_team_db) {
      for (s_battleground_member_data& member : team->members) {
        if (member.sd->bg_id == id) divert(member);
      }
    }
  }

  void end_round() {
    divert_all();
    for (auto entry = exits_.begin(); entry != exits_.end();) {
      map_session_data* sd = map_charid2sd(entry->first);
      const Exit& exit = entry->second;
      if (sd != nullptr && (sd->bg_id != 0 || (exit.substitute == 0 && sd->bg_queue_id != 0))) {
        ++entry;
        continue;
      }
      // A script may have chosen another place.
      if (sd != nullptr && !Departures::is_pending(*sd) && (exit.substitute == 0 || is_at_substitute(*sd, exit))) {
        if (exit.substitute != 0) {
          unsend_packet(sd->fd, map_change + std::string(mapindex_id2name(exit.substitute)), map_change_size);
        }
        send_back(*sd, exit.origin);
      }
      entry = exits_.erase(entry);
    }
  }

  /// rAthena has removed the player from the team, and is about to save the place.
  void log_out(map_session_data& sd) {
    const auto exit = exits_.find(sd.status.char_id);
    if (exit == exits_.end() || !is_at_substitute(sd, exit->second)) return;
    const BattlePlace place = destination(sd, exit->second.origin);
    sd.mapindex = mapindex_name2id(place.map.c_str());
    block(sd).x = place.x;
    block(sd).y = place.y;
  }

 private:
  static inline const std::string map_change{"\x91\0", 2};
  static constexpr std::size_t map_change_size = 22;

  struct Exit {
    BattlePlace origin;
    /// A map's index, once the player has a team.
    uint16 substitute = 0;
  };

  static bool is_at_substitute(const map_session_data& sd, const Exit& exit) {
    return sd.state.warping && sd.mapindex == exit.substitute;
  }

  static BattlePlace destination(const map_session_data& sd, const BattlePlace& origin) {
    const auto& saved = sd.status.save_point;
    if (const uint16 index = origin.local().map; index != 0 && allows_return(index)) {
      return {mapindex_id2name(index), origin.x, origin.y};
    }
    const bool is_usable = remote_map_index(origin.map) != 0 && !RemoteMaps::rules_of(origin.map).forbids_saving;
    return is_usable ? origin : BattlePlace{saved.map, static_cast<int16>(saved.x), static_cast<int16>(saved.y)};
  }

  static bool allows_return(uint16 index) {
    const int16 id = map_mapindex2mapid(index);
    return id >= 0 && !map_getmapflag(id, MF_NOSAVE);
  }

  void divert(s_battleground_member_data& member) {
    const std::uint32_t character = member.sd->status.char_id;
    const auto known = exits_.find(character);
    if (known != exits_.end() ? known->second.substitute != 0 && known->second.substitute == member.entry_point.map
                              : allows_return(member.entry_point.map) || find_map(member.sd->status.save_point.map)) {
      return;
    }
    for (const int16 id : context.own_maps) {
      if (!battle_config.feature_bgqueue || !allows_return(::map[id].index)) continue;
      member.entry_point = {};
      member.entry_point.map = exits_[character].substitute = ::map[id].index;
      return;
    }
  }

  /// By character.
  std::map<std::uint32_t, Exit> exits_;
};

}  // namespace mesh
