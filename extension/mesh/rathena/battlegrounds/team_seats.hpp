// Keeps each member's seat in a battleground team through a move, a crash and a change of doors.
#pragma once

#include "../players/chat_seat.hpp"
#include "../players/players.hpp"
#include "absent_quits.hpp"
#include "team_exits.hpp"

namespace mesh {

/// A team points to its members, so it has only those who are on this map-server. The others join again as they return.
class TeamSeats {
 public:
  explicit TeamSeats(TeamExits& exits) : exits_(exits) {}

  void install() { quits_.install(); }

  /// Call once the teams exist.
  void restore(Restoration& restoration, const ScriptParts& scripts) {
    records_.restore(restoration, scripts, [this](const std::string& name, const Reader& value) {
      const std::uint32_t character = decode_member(value.message(field::member)).character;
      require(name == std::to_string(character), "the key names another character");
      require(seats_.size() < most_restored, "teams have 5,000 members");
      Seat seat;
      seat.member = value.bytes(field::member);
      seat.login = value.number<uint8>(field::login);
      const auto team = bg_team_db.find(value.number<int32>(field::team));
      if (team != bg_team_db.end()) seat.team = team->second;
      seat.rank = value.number<uint32>(field::rank);
      seat.entry = BattlePlace::decode(value.message(field::entry));
      if (const map_data* found = find_place(value.text(field::place, Key::longest_name))) seat.map = found->m;
      seats_[character] = std::move(seat);
      away_[character] = gettick();
    });
  }

  void record() {
    std::set<std::uint32_t> present;
    for (const auto& [id, team] : bg_team_db) survey(team, present);
    for (auto next = seats_.begin(); next != seats_.end();) {
      auto& [character, seat] = *next++;
      if (present.count(character) > 0 || away_.count(character) > 0) {
        record(character, seat);
      } else {
        erase(character);
      }
    }
  }

  /// rAthena is about to free the player, who still has a team only during a change of doors.
  void leave(map_session_data& sd) {
    if (bg_team_db.count(sd.bg_id) > 0) {
      record();
      away_[sd.status.char_id] = gettick();
      bg_send_dot_remove(&sd);
      sd.bg_id = 0;
    } else if (const auto seat = seats_.find(sd.status.char_id); seat != seats_.end() && seat->second.is_taken) {
      erase(seat->first);
    }
    if (away_.count(sd.status.char_id) > 0) seats_.at(sd.status.char_id).is_taken = false;
    // Without `feature.bgqueue`, rAthena never removes a member from its list.
    for (const auto& [id, team] : bg_team_db) {
      auto& all = team->members;
      all.erase(std::remove_if(all.begin(), all.end(), [&](const auto& one) { return one.sd == &sd; }), all.end());
    }
  }

  /// The character's earlier login is over.
  void end_login(std::uint32_t character) {
    if (away_.count(character) == 0) return;
    quit(seats_.at(character));
    erase(character);
  }

  /// Call as soon as the player is active, so that the map loads with the team's emblems.
  void enter(map_session_data& sd) {
    const std::uint32_t character = sd.status.char_id;
    if (away_.count(character) == 0 || seats_.at(character).is_taken) return;
    Seat& seat = seats_.at(character);
    if (seat.login != login_digest(character, sd.login_id1)) return end_login(character);
    const auto team = seat.team.lock();
    if (team == nullptr || !bg_team_join(team->id, &sd, false)) return quit(seat);
    seat.is_taken = true;
    auto& members = team->members;
    members.back().entry_point = seat.entry.local();
    if (!seat.entry.map.empty() && members.back().entry_point.map == 0) exits_.note_origin(character, seat.entry);
    const auto follower = std::find_if(members.begin(), members.end() - 1, [&](const auto& other) {
      const auto known = seats_.find(other.sd->status.char_id);
      return known == seats_.end() || known->second.rank > seat.rank;
    });
    std::rotate(follower, members.end() - 1, members.end());
  }

  /// Ends the absences of those whose map has loaded, and of those who are too late.
  void advance(t_tick now) {
    // A quit event may make other players leave.
    for (auto next = away_.begin(); next != away_.end();) {
      const auto [character, since] = *next;
      Seat& seat = seats_.at(character);
      if (!is_off_map(character)) {
        away_.erase(character);
        place(*map_charid2sd(character), seat);
      } else if (now - since >= longest_absence) {
        away_.erase(character);
      } else if (now - since >= longest_battle_pause && !seat.is_taken) {
        quit(seat);
      }
      next = away_.upper_bound(character);
    }
  }

  /// Calls `visit(team, map)` with the ids for each member who may still be back in time.
  template <typename Visit>
  void each_awaited(Visit visit) const {
    for (const auto& [character, since] : away_) {
      const Seat& seat = seats_.at(character);
      if (seat.team_id() != 0 && gettick() - since < longest_battle_pause) visit(seat.team_id(), seat.map);
    }
  }

  /// The members whom rAthena's team lacks.
  int64 missing_from(int32 team) const {
    return std::count_if(away_.begin(), away_.end(), [&](const auto& absence) {
      const Seat& seat = seats_.at(absence.first);
      return !seat.is_taken && team != 0 && seat.team_id() == team;
    });
  }

 private:
  struct field {
    enum : std::uint32_t { member = 1, login, team, rank, entry, place };
  };

  static constexpr std::size_t most_restored = 5000;

  struct Seat {
    /// From `encode_member`.
    std::string member;
    uint8 login = 0;
    /// Empty once the member has quit or the team is destroyed. rAthena gives its id to the next team.
    std::weak_ptr<s_battleground_data> team;
    /// Rises along the team's list.
    uint64 rank = 0;
    BattlePlace entry;
    /// Where the member is.
    int16 map = -1;
    bool is_taken = false;
    /// The team, rank and map in the record.
    std::optional<std::tuple<int32, uint64, int16>> recorded;

    int32 team_id() const { return team.expired() ? 0 : team.lock()->id; }
  };

  void survey(const std::shared_ptr<s_battleground_data>& team, std::set<std::uint32_t>& present) {
    uint64 previous = 0;
    for (const s_battleground_member_data& member : team->members) {
      const map_session_data& sd = *member.sd;
      const std::uint32_t character = sd.status.char_id;
      if (sd.bg_id != team->id || !present.insert(character).second) continue;
      Seat& seat = seats_[character];
      if (seat.team.lock() != team || seat.rank < previous) {
        const BattlePlace entry = exits_.origin_of(character).value_or(BattlePlace::of(member.entry_point));
        const uint8 login = login_digest(character, sd.login_id1);
        seat = {encode_member(sd).bytes(), login, team, last_rank(team->id) + 1, entry, block(sd).m, true, {}};
      }
      if (away_.count(character) == 0) seat.map = block(sd).m;
      previous = seat.rank;
    }
  }

  uint64 last_rank(int32 team) const {
    uint64 last = 0;
    for (const auto& [character, seat] : seats_) last = std::max(last, seat.team_id() == team ? seat.rank : 0);
    return last;
  }

  void record(std::uint32_t character, Seat& seat) const {
    const auto state = std::make_tuple(seat.team_id(), seat.rank, seat.map);
    if (std::exchange(seat.recorded, state) == state) return;
    Writer value;
    value.element(field::member, seat.member).number(field::login, seat.login).number(field::team, seat.team_id());
    value.number(field::rank, seat.rank).message(field::entry, seat.entry.encode());
    records_.put(std::to_string(character), value.text(field::place, place_of(seat.map)));
  }

  void erase(std::uint32_t character) {
    records_.erase(std::to_string(character));
    seats_.erase(character);
    away_.erase(character);
  }

  void quit(Seat& seat) {
    if (seat.team.expired()) return;
    const std::string event = std::exchange(seat.team, {}).lock()->logout_event;
    quits_.run(event, decode_member(Reader(seat.member)));
  }

  static void place(map_session_data& sd, const Seat& seat) {
    if (sd.bg_id == 0) {
      // Nothing else would take the player out of the arena.
      if (is_battle_map(block(sd).m)) TeamExits::send_back(sd, seat.entry);
    } else if (const auto team = seat.team.lock(); team && is_battle_map(seat.map) && !is_battle_map(block(sd).m)) {
      // A door knows only what the client was told. A crash has undone the exit and its reward, or hidden the warp in.
      const point cell = map_getmapdata(seat.map)->index == team->cemetery.map ? team->cemetery : point{};
      pc_setpos(&sd, map_getmapdata(seat.map)->index, cell.x, cell.y, CLR_TELEPORT);
    }
  }

  const BattleRecords records_{"@seat"};
  TeamExits& exits_;
  AbsentQuits quits_;
  /// By character.
  std::map<std::uint32_t, Seat> seats_;
  /// Since when some of those characters are away, until their map has loaded.
  std::map<std::uint32_t, t_tick> away_;
};

}  // namespace mesh
