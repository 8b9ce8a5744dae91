// What a player has in the map-server beyond the character's save: the value of a player record.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "companion_state.hpp"
#include "player_traces.hpp"

namespace mesh {

class PlayerState {
 public:
  static Writer encode(map_session_data& sd) {
    Writer value = UnitCondition::encode(block(sd));
    const bool is_dead = pc_isdead(&sd) || sd.battle_status.hp == 0;
    // A record must have at least 1 HP.
    value.number(hp, is_dead ? std::max<uint32>(sd.base_status.hp, 1) : sd.battle_status.hp);
    value.number(sp, sd.battle_status.sp).number(ap, sd.battle_status.ap);
    value.flag(dead, is_dead).number(respawn, is_dead ? timer_deadline(sd.respawn_tid) : 0);
    value.message(traces, PlayerTraces::encode(sd));
    Cooldowns::encode(sd, cooldown, value);
    CompanionState::encode_all(sd, companion, value);
    const t_tick now = gettick();
    for (const auto& delay : sd.item_delay) {
      if (delay.nameid != 0 && delay.tick > now) add_timed(value, item_delay, delay.nameid, to_unix(delay.tick));
    }
    for (int index = 0; index < sd.spiritball; ++index) {
      add_timed(value, sphere, 0, timer_deadline(sd.spirit_timer[index]));
    }
    for (int index = 0; index < sd.spiritcharm; ++index) {
      add_timed(value, charm, sd.spiritcharm_type, timer_deadline(sd.spiritcharm_timer[index]));
    }
    value.number(souls, sd.soulball).number(servants, sd.servantball).number(abyss_balls, sd.abyssball);
    const int32 id = map_getmapdata(block(sd).m)->instance_id;
    if (const auto found = instances.find(id); found != instances.end()) {
      value.number(instance, id).number(instance_kind, found->second->id);
      value.integer(instance_owner, found->second->owner_id);
    }
    return value;
  }

  /// A cheap sign that a status change, a cooldown or death has begun or ended. Casting a skill moves `canact_tick`.
  static std::uint64_t counts(const map_session_data& sd) {
    Fingerprint print;
    const auto add = [&](const auto*... units) {
      ((units != nullptr ? print.add(status_count(units->sc), units->ud.canact_tick) : print), ...);
    };
    add(&sd, sd.hd, sd.md, sd.ed);
    return print.add(sd.spiritball, sd.state.dead_sit).value();
  }

  /// Throws `BadRecord`.
  explicit PlayerState(const Reader& value)
      : hp_(value.number<int32>(hp, 1)),
        sp_(value.number<int32>(sp)),
        ap_(value.number<int32>(ap)),
        condition_(value, BL_PC),
        cooldowns_(value, cooldown),
        item_delays_(read_timed(value, item_delay, MAX_ITEMDELAYS)),
        spheres_(read_timed(value, sphere, MAX_SPIRITBALL)),
        charms_(read_timed(value, charm, MAX_SPIRITCHARM)),
        souls_(value.number<int8>(souls, 0, MAX_SOUL_BALL)),
        servants_(value.number<int8>(servants, 0, MAX_SERVANTBALL)),
        abyss_balls_(value.number<int8>(abyss_balls, 0, MAX_ABYSSBALL)),
        instance_(value.number<int32>(instance)),
        instance_kind_(value.number<int32>(instance_kind)),
        instance_owner_(value.integer<int32>(instance_owner)),
        is_dead_(value.flag(dead)),
        respawn_(value.time(respawn)),
        traces_(value.message(traces)) {
    for (const Reader& entry : value.messages(companion, CompanionState::most)) companions_.emplace_back(entry);
    for (const Timed& entry : item_delays_) require(item_db.exists(entry.id), "an item is not in the item database");
    for (const Timed& entry : charms_) {
      require(entry.id >= CHARM_TYPE_WATER && entry.id <= CHARM_TYPE_WIND, "a charm has no valid element");
    }
  }

  /// Moves a player who has just been accepted on an instance's template into the instance, if it still exists.
  void return_to_instance(map_session_data& sd) const {
    const auto found = instances.find(instance_);
    if (found == instances.end()) return;
    const s_instance_data& restored = *found->second;
    if (restored.id != instance_kind_ || restored.owner_id != instance_owner_) return;
    for (const s_instance_map& copy : restored.map) {
      if (copy.src_m != block(sd).m) continue;
      pc_setpos(&sd, map_getmapdata(copy.m)->index, block(sd).x, block(sd).y, CLR_OUTSIGHT);
      return;
    }
  }

  /// At the moment when rAthena loads saved status changes.
  void apply(map_session_data& sd) const {
    const std::int64_t now = unix_now();
    condition_.apply(block(sd));
    cooldowns_.apply(sd, [](auto... values) { skill_blockpc_start(values...); });
    for (const CompanionState& entry : companions_) entry.apply(sd);
    for (std::size_t index = 0; index < item_delays_.size(); ++index) {
      sd.item_delay[index] = {item_delays_[index].id, to_tick(item_delays_[index].deadline)};
    }
    apply_spheres(sd, now);
    traces_.apply(sd);
    // The status changes may raise the maximums.
    status_calc_pc(&sd, SCO_FORCE);
    if (has_effect_without_interval(sd)) {
      report("Dropped a player's status changes: one of them heals or hurts without an interval");
      condition_.end_statuses(block(sd));
      status_calc_pc(&sd, SCO_FORCE);
    }
    sd.status.hp = sd.battle_status.hp = std::min(hp_, sd.battle_status.max_hp);
    sd.status.sp = sd.battle_status.sp = std::min(sp_, sd.battle_status.max_sp);
    sd.status.ap = sd.battle_status.ap = std::min(ap_, sd.battle_status.max_ap);
    if (is_dead_) lie_down(sd);
  }

 private:
  enum Field : std::uint32_t {
    hp = 1,
    sp,
    ap,
    // 4, and those from 40 on, belong to `UnitCondition`.
    cooldown = 5,
    item_delay,
    sphere,
    charm,
    souls,
    servants,
    abyss_balls,
    instance,
    instance_kind,
    instance_owner,
    dead,
    respawn,
    traces,
    companion,
  };

  static constexpr t_tick respawn_delay = 1000;

  struct Timed {
    std::uint32_t id;
    std::int64_t deadline;
  };

  static void add_timed(Writer& value, Field field, std::uint32_t id, std::int64_t deadline) {
    if (deadline != 0) value.message(field, Writer().number(1, id).number(2, deadline));
  }

  static std::vector<Timed> read_timed(const Reader& value, Field field, std::size_t most) {
    std::vector<Timed> entries;
    for (const Reader& entry : value.messages(field, most)) {
      entries.push_back({entry.number<std::uint32_t>(1), entry.time(2)});
    }
    return entries;
  }

  /// The script of a status change may turn its values into such an effect, which rAthena would repeat forever.
  static bool has_effect_without_interval(const map_session_data& sd) {
    const auto lacks_interval = [](const auto& effect) { return effect.value != 0 && effect.rate <= 0; };
    // Newer versions have a list of each kind of effect.
    const auto in_list = [&](const auto& all) -> std::decay_t<decltype(all.empty())> {
      return std::any_of(all.begin(), all.end(), lacks_interval);
    };
    for (const auto* effects :
         {&sd.hp_loss, &sd.sp_loss, &sd.hp_regen, &sd.sp_regen, &sd.percent_hp_regen, &sd.percent_sp_regen}) {
      if (first_valid(*effects, in_list, lacks_interval)) return true;
    }
    return false;
  }

  /// The death has had its penalties and events. rAthena shows it when the map has loaded.
  void lie_down(map_session_data& sd) const {
    sd.battle_status.hp = 0;
    pc_setdead(&sd);
    if (respawn_ != 0) sd.respawn_tid = add_timer(gettick() + respawn_delay, &on_respawn, block(sd).id, 0);
  }

  /// Wars and PvP maps send the dead away. rAthena's own timer for that is private.
  static int32 on_respawn(int32 timer, t_tick now, int32 account, intptr_t) {
    map_session_data* sd = map_id2sd(account);
    if (sd == nullptr || sd->respawn_tid != timer) return 0;
    const bool is_loading = block(*sd).prev == nullptr;
    sd->respawn_tid = is_loading ? add_timer(now + respawn_delay, &on_respawn, account, 0) : INVALID_TIMER;
    if (is_loading) return 0;
    sd->pvp_point = 0;
    pc_respawn(sd, CLR_OUTSIGHT);
    return 0;
  }

  void apply_spheres(map_session_data& sd, std::int64_t now) const {
    const auto left = [&](const Timed& entry) {
      return static_cast<int32>(std::clamp<std::int64_t>(entry.deadline - now, 0, INT32_MAX));
    };
    for (const Timed& entry : spheres_) {
      if (left(entry) > 0) pc_addspiritball(&sd, left(entry), MAX_SPIRITBALL);
    }
    for (const Timed& entry : charms_) {
      if (left(entry) > 0) pc_addspiritcharm(&sd, left(entry), MAX_SPIRITCHARM, entry.id);
    }
    sd.soulball = souls_;
    sd.servantball = servants_;
    sd.abyssball = abyss_balls_;
  }

  uint32 hp_;
  uint32 sp_;
  uint32 ap_;
  UnitCondition condition_;
  Cooldowns cooldowns_;
  std::vector<CompanionState> companions_;
  std::vector<Timed> item_delays_;
  std::vector<Timed> spheres_;
  std::vector<Timed> charms_;
  int8 souls_;
  int8 servants_;
  int8 abyss_balls_;
  int32 instance_;
  int32 instance_kind_;
  int32 instance_owner_;
  bool is_dead_;
  std::int64_t respawn_;
  PlayerTraces traces_;
};

}  // namespace mesh
