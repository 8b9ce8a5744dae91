// Keeps battleground teams, their members and the scores.
#pragma once

#include "../players/session_listeners.hpp"
#include "team_seats.hpp"

namespace mesh {

class BattlegroundTeams : public Module {
 public:
  explicit BattlegroundTeams(const ScriptParts& scripts) : scripts_(scripts) {}

  const TeamSeats& seats() const { return seats_; }
  TeamExits& exits() { return exits_; }

  void install() override {
    seats_.install();
    wrap_script_command("bg_updatescore", [this](ScriptCommand original, script_state* st) {
      if (const map_data* arena = map_named(script_getstr(st, 2))) scored_.insert(place_of(*arena));
      return original(st);
    });
    // A player may have joined a team in this round.
    Departures::before_crossing.emplace_back([this] { exits_.divert_all(); });
    SessionListeners::on_departure.push_back([this](map_session_data& sd) {
      seats_.leave(sd);
      TeamExits::hide_exit(sd);
    });
    SessionListeners::on_logout.push_back([this](map_session_data& sd) {
      seats_.leave(sd);
      exits_.log_out(sd);
    });
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::maps) return;
    teams_.restore(restoration, scripts_, &restore_team);
    seats_.restore(restoration, scripts_);
    scores_.restore(restoration, scripts_, [this](const std::string& place, const Reader& value) {
      map_data& arena = require_place(place);
      std::tie(arena.bgscore_lion, arena.bgscore_eagle) = std::pair(value.integer<int16>(1), value.integer<int16>(2));
      scored_.insert(place);
    });
  }

  void after_frame(const Frame& frame) override {
    if (const map_session_data* sd = new_login_in(frame)) seats_.end_login(sd->status.char_id);
    // The last frame with variables makes a player active.
    if (map_session_data* sd = frame.command() == command::variables ? map_id2sd(frame.u32(4)) : nullptr) {
      seats_.enter(*sd);
    }
  }

  void sent_frame(Frame& frame) override {
    if (map_session_data* sd = crossing_player(frame)) seats_.leave(*sd);
  }

  void before_timers(std::int64_t now) override { seats_.advance(now); }
  void after_timers() override { exits_.end_round(); }

  void checkpoint() override {
    std::map<std::string, Writer> teams;
    for (const auto& [id, team] : bg_team_db) teams[std::to_string(id)] = encode(*team);
    teams_.replace_all(teams);
    seats_.record();
    for (auto place = scored_.begin(); place != scored_.end();) {
      if (const map_data* arena = find_place(*place)) {
        scores_.put(*place++, Writer().integer(1, arena->bgscore_lion).integer(2, arena->bgscore_eagle));
      } else {
        scores_.erase(*place);
        place = scored_.erase(place);
      }
    }
  }

 private:
  enum Field : std::uint32_t { cemetery = 1, logout_event, die_event, active_event, has_database_events };

  static constexpr std::size_t most_restored = 5000;

  /// Whether `battleground_db.yml` gives a team these events. Its texts are padded with NULs.
  static bool is_in_database(const s_battleground_data& team) {
    const auto matches = [&](const s_battleground_team& side) {
      return strcmp(team.logout_event.c_str(), side.quit_event.c_str()) == 0 &&
             strcmp(team.die_event.c_str(), side.death_event.c_str()) == 0 &&
             strcmp(team.active_event.c_str(), side.active_event.c_str()) == 0;
    };
    for (const auto& [id, type] : battleground_db) {
      for (const s_battleground_map& location : type->maps) {
        if (location.mapindex == team.cemetery.map && (matches(location.team1) || matches(location.team2))) return true;
      }
    }
    return false;
  }

  static Writer encode(const s_battleground_data& team) {
    Writer value;
    value.message(cemetery, BattlePlace::of(team.cemetery).encode()).flag(has_database_events, is_in_database(team));
    return value.text(logout_event, team.logout_event)
        .text(die_event, team.die_event)
        .text(active_event, team.active_event);
  }

  /// The node compares a volunteer's events with the scripts, unless the record says that they are the database's.
  static void restore_team(const std::string& name, const Reader& value) {
    const auto event = [&](Field field) { return context.renames.apply(value.text(field, Key::longest_name)); };
    const auto team = std::make_shared<s_battleground_data>();
    team->id = require_number<int32>(name);
    require(team->id > 0 && bg_team_db.size() < most_restored, "its id is invalid, or there are 5,000 teams");
    team->cemetery = BattlePlace::decode(value.message(cemetery)).local();
    team->logout_event = event(logout_event);
    team->die_event = event(die_event);
    team->active_event = event(active_event);
    require(!value.flag(has_database_events) || is_in_database(*team), "the database no longer has its events");
    bg_team_db[team->id] = team;
  }

  const ScriptParts& scripts_;
  const BattleRecords teams_{"@team"};
  const BattleRecords scores_{"@score"};
  TeamExits exits_;
  TeamSeats seats_{exits_};
  /// The places whose score a script has set.
  std::set<std::string> scored_;
};

}  // namespace mesh
