// Rights and prizes that a player has been given for the length of a login. A volunteer can only take rights away.
#pragma once

#include "../access/context.hpp"
#include "session_source.hpp"

namespace mesh {

class SessionGrants {
 public:
  /// `stated_group` is the group with which the player has entered this map-server.
  static Writer encode(const map_session_data& sd, int32 stated_group) {
    Writer value;
    if (sd.group_id != stated_group) value.message(group, Writer().number(1, stated_group).number(2, sd.group_id));
    for (std::size_t index = 0; sd.group != nullptr && index < sd.permissions.size(); ++index) {
      if (sd.permissions[index] == sd.group->permissions[index]) continue;
      value.message(permission, Writer().number(1, index).flag(2, sd.permissions[index]));
    }
    const auto& wheel = sd.roulette;
    if (wheel.stage == 0 && !wheel.claimPrize) return value;
    Writer game;
    game.number(1, wheel.stage).number(2, wheel.prizeStage).integer(3, wheel.prizeIdx).flag(4, wheel.claimPrize);
    return value.message(roulette, game.number(5, wheel.bonusItemID));
  }

  /// Throws `BadRecord`.
  explicit SessionGrants(const Reader& value) {
    const Reader groups = value.message(group);
    if (value.has(group)) groups_.emplace(groups.number<int32>(1), groups.number<int32>(2));
    for (const Reader& entry : value.messages(permission, PC_PERM_MAX)) {
      permissions_.emplace_back(entry.number<std::size_t>(1, 0, PC_PERM_MAX - 1), entry.flag(2));
    }
    if (!value.has(roulette)) return;
    const Reader game = value.message(roulette);
    wheel_ = {game.number<int16>(1, 0, MAX_ROULETTE_LEVEL), game.number<int16>(2, 0, MAX_ROULETTE_LEVEL - 1),
              game.integer<int8>(3, -1, MAX_ROULETTE_COLUMNS - 1), game.flag(4), game.number<t_itemid>(5)};
  }

  /// Before the player appears on the map. The bridge states another group where it withholds a GM's powers.
  void apply(map_session_data& sd, SessionSource source) const {
    if (groups_ && is_believed(source) && sd.group_id == groups_->first && player_group_db.exists(groups_->second)) {
      sd.group_id = groups_->second;
      pc_group_pc_load(&sd);
    }
    for (const auto& [index, is_granted] : permissions_) {
      if (!is_granted || is_believed(source)) sd.permissions[index] = is_granted;
    }
  }

  /// rAthena resets the roulette when the variables arrive.
  void apply_roulette(map_session_data& sd, SessionSource source) const {
    if (!wheel_ || !battle_config.feature_roulette || wheel_->prize >= rd.items[wheel_->prize_stage]) return;
    if (!is_believed(source)) {
      return report("Ended the roulette game of " + std::string(sd.status.name) + ": it began on a volunteer's host");
    }
    sd.roulette.stage = wheel_->stage;
    sd.roulette.prizeStage = wheel_->prize_stage;
    sd.roulette.prizeIdx = wheel_->prize;
    sd.roulette.claimPrize = wheel_->has_prize;
    sd.roulette.bonusItemID = wheel_->bonus_item;
  }

 private:
  enum Field : std::uint32_t { group = 1, permission, roulette };

  struct Wheel {
    int16 stage;
    int16 prize_stage;
    int8 prize;
    bool has_prize;
    t_itemid bonus_item;
  };

  /// Before and after `@adjgroup`.
  std::optional<std::pair<int32, int32>> groups_;
  std::vector<std::pair<std::size_t, bool>> permissions_;
  std::optional<Wheel> wheel_;
};

}  // namespace mesh
