// The settings that `@` commands and scripts make for the length of a login.
#pragma once

#include "../access/context.hpp"
#include "../runs/suspended_runs.hpp"
#include "../travel/followers.hpp"
#include "session_captcha.hpp"

namespace mesh {

class SessionSwitches {
 public:
  static bool is_in_script(const map_session_data& sd) {
    return sd.npc_id != 0 || context.suspended_runs.holds(block(sd).id);
  }

  static Writer encode(const map_session_data& sd, bool has_script) {
    const auto& state = sd.state;
    Writer value;
    value.number(1, state.autoloot).number(2, state.autoloottype);
    for (const t_itemid item : state.autolootid) {
      if (item != 0) value.message(3, Writer().number(1, item));
    }
    value.flag(4, state.showdelay).flag(5, state.showexp).flag(6, state.showzeny).flag(7, state.noask);
    value.number(8, state.noks).flag(9, state.ignoreAll).flag(10, state.lesseffect).number(11, sd.fontcolor);
    for (const auto& entry : sd.ignore) {
      if (entry.name[0] != '\0') value.element(12, entry.name);
    }
    value.flag(13, state.killer).flag(14, state.killable).text(16, sd.fakename);
    // A captcha brings its own blocks.
    value.number(15, SessionCaptcha::is_open(sd) ? 0 : state.block_action);
    value.number(17, state.permanent_speed ? sd.base_status.speed : 0).number(18, state.size);
    value.number(19, static_cast<uint16>(sd.disguise)).number(20, sd.guildspy).number(21, sd.partyspy);
    value.number(22, sd.clanspy).flag(23, !has_script).flag(24, sd.ud.state.blockedmove);
    value.number(29, Followers::leader_of(sd));
#ifdef VIP_ENABLE
    value.number(27, sd.vip.disableshowrate ? 1 : 2);
#endif
    return value.flag(25, sd.ud.state.blockedskill).number(26, sd.instance_mode).flag(28, state.ignoretimeout);
  }

  /// Throws `BadRecord`.
  explicit SessionSwitches(const Reader& value)
      : loot_rate_(value.number<uint16>(1, 0, 10000)),
        loot_types_(value.number<uint16>(2)),
        shows_delay_(value.flag(4)),
        shows_experience_(value.flag(5)),
        shows_zeny_(value.flag(6)),
        refuses_requests_(value.flag(7)),
        kill_protection_(value.number<uint8>(8, 0, 3)),
        ignores_all_(value.flag(9)),
        has_fewer_effects_(value.flag(10)),
        font_colour_(value.number<uint8>(11)),
        is_killer_(value.flag(13)),
        is_killable_(value.flag(14)),
        blocked_actions_(value.number<uint16>(15)),
        fake_name_(value.text(16, NAME_LENGTH - 1)),
        speed_(value.number<uint16>(17, 0, MAX_WALK_SPEED)),
        size_(value.number<uint8>(18, 0, SZ_BIG)),
        disguise_(value.number<uint16>(19)),
        spied_{value.number<int32>(20), value.number<int32>(21), value.number<int32>(22)},
        is_outside_dialogue_(value.flag(23)),
        cannot_move_(value.flag(24)),
        cannot_cast_(value.flag(25)),
        instance_mode_(value.number<uint8>(26, 0, IM_MAX - 1)),
        rate_display_(value.number<uint8>(27, 0, 2)),
        ignores_timeout_(value.flag(28)),
        leader_(value.number<int32>(29, 0, END_ACCOUNT_NUM)) {
    for (const Reader& item : value.messages(3, AUTOLOOTITEM_SIZE)) loot_items_.push_back(item.number<t_itemid>(1));
    for (const std::string_view name : value.elements(12, MAX_IGNORE_LIST)) {
      require(!name.empty() && name.size() < NAME_LENGTH, "an ignored name is invalid");
      ignored_.emplace_back(name);
    }
  }

  /// Before the player appears on the map. A script may grant what the player's group lacks, but only a class 0 host
  /// is believed about that.
  void apply(map_session_data& sd, SessionSource source) const {
    const auto may = [&](const char* command) {
      return is_believed(source) || pc_can_use_command(&sd, command, COMMAND_ATCOMMAND);
    };
    const auto may_loot = [&](const char* command) { return is_record(source) || may(command); };
    auto& state = sd.state;
    if (may_loot("autoloot")) state.autoloot = loot_rate_;
    if (may_loot("autoloottype")) state.autoloottype = loot_types_;
    if (may_loot("autolootitem") || may_loot("alootid")) {
      std::copy(loot_items_.begin(), loot_items_.end(), state.autolootid);
      state.autolooting = !loot_items_.empty();
    }
    if (may_loot("noks")) state.noks = kill_protection_;
    state.showdelay = shows_delay_;
    state.showexp = shows_experience_;
    state.showzeny = shows_zeny_;
    state.noask = refuses_requests_;
    state.ignoreAll = ignores_all_;
    state.lesseffect = has_fewer_effects_;
    state.size = size_;
    sd.fontcolor = font_colour_;
    for (std::size_t index = 0; index < ignored_.size(); ++index) {
      safestrncpy(sd.ignore[index].name, ignored_[index].c_str(), NAME_LENGTH);
    }
    state.killer = is_killer_ && may("killer");
    state.killable = is_killable_ && may("killable");
    if (may("fakename")) safestrncpy(sd.fakename, fake_name_.c_str(), NAME_LENGTH);
    if (may("guildspy")) sd.guildspy = spied_[0];
    if (may("partyspy")) sd.partyspy = spied_[1];
    if (may("clanspy")) sd.clanspy = spied_[2];
    sd.instance_mode = static_cast<e_instance_mode>(instance_mode_);
#ifdef VIP_ENABLE
    if (rate_display_ != 0) sd.vip.disableshowrate = rate_display_ == 1;
#endif
    // After a failover, the dialogue that would have lifted a block may be gone.
    if (is_record(source) && !is_outside_dialogue_) return;
    state.block_action = blocked_actions_ & ~PCBLOCK_IMMUNE;
    sd.ud.state.blockedmove = cannot_move_;
    sd.ud.state.blockedskill = cannot_cast_;
    state.ignoretimeout = ignores_timeout_;
    if (may("monsterignore")) state.block_action |= blocked_actions_ & PCBLOCK_IMMUNE;
  }

  /// Once the player is on the map.
  void apply_on_map(map_session_data& sd, SessionSource source) const {
    if (speed_ >= MIN_WALK_SPEED && (is_believed(source) || pc_can_use_command(&sd, "speed", COMMAND_ATCOMMAND))) {
      sd.base_status.speed = speed_;
      sd.state.permanent_speed = 1;
      status_calc_bl(&block(sd), {SCB_SPEED});
    }
    if (leader_ >= START_ACCOUNT_NUM && (is_believed(source) || pc_can_use_command(&sd, "follow", COMMAND_ATCOMMAND))) {
      Followers::resume(sd, leader_);
    }
    if (disguise_ != 0 && (mobdb_checkid(disguise_) || npcdb_checkid(disguise_))) pc_disguise(&sd, disguise_);
  }

 private:
  uint16 loot_rate_;
  uint16 loot_types_;
  std::vector<t_itemid> loot_items_;
  bool shows_delay_;
  bool shows_experience_;
  bool shows_zeny_;
  bool refuses_requests_;
  uint8 kill_protection_;
  bool ignores_all_;
  bool has_fewer_effects_;
  uint8 font_colour_;
  std::vector<std::string> ignored_;
  bool is_killer_;
  bool is_killable_;
  uint16 blocked_actions_;
  std::string fake_name_;
  uint16 speed_;
  uint8 size_;
  uint16 disguise_;
  std::array<int32, 3> spied_;
  bool is_outside_dialogue_;
  bool cannot_move_;
  bool cannot_cast_;
  uint8 instance_mode_;
  /// `@showrate`: 1 for off, 2 for on.
  [[maybe_unused]] uint8 rate_display_;
  bool ignores_timeout_;
  int32 leader_;
};

}  // namespace mesh
