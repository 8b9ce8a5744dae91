// The part of a session that lives in other objects: ties, summoned monsters and a pet's loot.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../access/context.hpp"
#include "session_source.hpp"

namespace mesh {

class Ties;
struct MonsterRecord;

class SessionFights {
 public:
  /// `renumbered` is that of `MonsterTracker`.
  SessionFights(Ties& ties, std::vector<int32>& renumbered) : ties_(ties), renumbered_(renumbered) {}

  /// For a record. Summoned monsters have records of their own.
  Writer encode(map_session_data& sd) const;
  static void add_signs(const map_session_data& sd, Fingerprint& signs);
  /// For a change of doors, or for a warp, in which only some summons follow. Removes the summons that go along.
  Writer depart(map_session_data& sd, bool stays);
  /// When the player is on the map.
  void arrive(map_session_data& sd, std::string_view encoded, SessionSource source);

 private:
  /// A unit's ties are in `first_ties` plus its type.
  enum Field : std::uint32_t { place = 1, loot, summon, first_ties = 10 };

  static constexpr std::size_t most_summons = 200;

  static bool follows(mob_ai ai, const status_data& status);
  void bring(map_session_data& sd, std::string encoded, bool has_stayed, bool is_trusted);
  /// It is on the player's side for a limited time, runs no script, and leaves nothing behind.
  static bool is_harmless(const MonsterRecord& record);

  Ties& ties_;
  std::vector<int32>& renumbered_;
};

}  // namespace mesh
