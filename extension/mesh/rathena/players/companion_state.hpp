// What a pet, a homunculus, a mercenary or an elemental has beyond its save.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../fights/references.hpp"
#include "../fights/unit_condition.hpp"
#include "../scripts/places.hpp"
#include "cooldowns.hpp"

namespace mesh {

class CompanionState {
 public:
  static constexpr std::size_t most = 4;

  static void encode_all(map_session_data& sd, std::uint32_t field, Writer& record) {
    for (const bl_type kind : {BL_PET, BL_HOM, BL_MER, BL_ELEM}) {
      if (block_list* unit = unit_of(sd, kind)) record.message(field, encode(sd, *unit));
    }
  }

  /// What rAthena does to a homunculus only in a warp that stays on its map-server.
  static void leave_map(map_session_data& sd) {
    if (!hom_is_active(sd.hd)) return;
    if (const auto flag = script_constant("SCF_REMOVEFROMHOMONMAPWARP")) {
      status_db.removeByStatusFlag(&block(*sd.hd), {static_cast<e_status_change_flag>(*flag)});
    }
    if (battle_get_value("hom_delay_reset_warp") != 0) Cooldowns::clear(*sd.hd);
  }

  /// Throws `BadRecord`.
  explicit CompanionState(const Reader& value)
      : type_(static_cast<bl_type>(value.number<int>(type, BL_PET, BL_ELEM))),
        identity_(value.number<int32>(identity)),
        condition_(value.message(condition), type_),
        cooldowns_(value, cooldown),
        hp_(value.number<uint32>(hp)),
        sp_(value.number<uint32>(sp)),
        place_(value.text(place, Key::longest_name)),
        x_(value.number<int16>(x)),
        y_(value.number<int16>(y)),
        direction_(value.number<uint8>(direction, 0, DIR_MAX - 1)),
        due_(value.time(due)),
        spheres_(value.number<int8>(spheres, 0, MAX_SKILL_LEVEL)),
        mode_(value.number<int32>(mode)),
        bonus_change_(value.time(bonus_change)),
        has_bonus_(value.flag(has_bonus)),
        loot_slots_(value.number<uint16>(loot_slots, 0, MAX_PETLOOT_SIZE)) {
    for (const Reader& entry : value.messages(triggered, 3 * MAX_PC_BONUS)) triggered_[entry.number(1)] = entry.time(2);
  }

  /// After the char-server has sent the companions, and before they appear. The caller calculates the master's stats.
  void apply(map_session_data& sd) const {
    block_list* unit = unit_of(sd, type_);
    if (unit == nullptr || unit->prev != nullptr || identity_of(sd, type_) != identity_) return;
    // A homunculus may have died since its save.
    status_data& status = *status_get_status_data(either(*unit));
    condition_.apply(*unit);
    if (status.hp > 0 && hp_ > 0) status.hp = std::min(hp_, status.max_hp);
    status.sp = std::min(sp_, status.max_sp);
    if (place_ == place_of(unit->m) && map_getcell(unit->m, x_, y_, CELL_CHKREACH)) {
      unit_data& data = *unit_bl2ud(unit);
      std::tie(unit->x, unit->y, data.to_x, data.to_y, data.dir) = std::tie(x_, y_, x_, y_, direction_);
    }
    if (type_ == BL_PET) apply_to(*sd.pd);
    if (type_ == BL_HOM) apply_to(*sd.hd);
    if (type_ == BL_MER) apply_to(*sd.md);
    if (type_ == BL_ELEM) apply_to(*sd.ed);
    if (const TimerData* timer = due_ != 0 ? get_timer(timer_of(sd, type_)) : nullptr) {
      settick_timer(timer_of(sd, type_), std::min(timer->tick, std::max(to_tick(due_), gettick())));
    }
  }

 private:
  // clang-format off
  enum Field : std::uint32_t {
    type = 1, identity, condition, cooldown, hp, sp, place, x, y, direction, due, spheres, mode, bonus_change, has_bonus,
    triggered, loot_slots,
  };
  // clang-format on

  static int32 identity_of(const map_session_data& sd, bl_type kind) {
    const mmo_charstatus& ids = sd.status;
    return kind == BL_PET ? ids.pet_id : kind == BL_HOM ? ids.hom_id : kind == BL_MER ? ids.mer_id : ids.ele_id;
  }

  /// For the next hunger, or the end of the contract.
  static int32 timer_of(const map_session_data& sd, bl_type kind) {
    if (kind == BL_PET) return sd.pd->pet_hungry_timer;
    return kind == BL_HOM ? sd.hd->hungry_timer : kind == BL_MER ? sd.md->contract_timer : sd.ed->summon_timer;
  }

  /// Calls `visit(list, entry, name)`. A name stands for the entry's script, so that no script text travels.
  template <typename Visit>
  static void each_triggered_bonus(pet_data& pet, Visit visit) {
    int kind = 0;
    for (auto* list : {&pet.autobonus, &pet.autobonus2, &pet.autobonus3}) {
      ++kind;
      for (const auto& entry : *list)
        visit(*list, *entry, Fingerprint().add(kind).add_text(entry->bonus_script).value());
    }
  }

  static Writer encode(map_session_data& sd, block_list& unit) {
    Writer value;
    value.number(type, unit.type).number(identity, identity_of(sd, unit.type));
    value.message(condition, UnitCondition::encode(unit)).number(due, timer_deadline(timer_of(sd, unit.type)));
    const status_data& status = *status_get_status_data(either(unit));
    value.number(hp, status.hp).number(sp, status.sp);
    if (unit.prev != nullptr) {
      value.text(place, place_of(unit.m)).number(x, unit.x).number(y, unit.y);
      value.number(direction, unit_bl2ud(&unit)->dir % DIR_MAX);
    }
    if (unit.type == BL_HOM) Cooldowns::encode(*sd.hd, cooldown, value.number(spheres, sd.hd->homunculus.spiritball));
    if (unit.type == BL_MER) Cooldowns::encode(*sd.md, cooldown, value);
    if (unit.type == BL_ELEM) value.number(mode, sd.ed->elemental.mode);
    if (unit.type != BL_PET) return value;
    if (sd.pd->bonus != nullptr) value.number(bonus_change, timer_deadline(sd.pd->bonus->timer));
    if (sd.pd->loot != nullptr) value.number(loot_slots, sd.pd->loot->max);
    each_triggered_bonus(*sd.pd, [&](auto&, const s_petautobonus& entry, std::uint64_t name) {
      if (const auto end = timer_deadline(entry.timer))
        value.message(triggered, Writer().number(1, name).number(2, end));
    });
    return value.flag(has_bonus, sd.pd->state.skillbonus);
  }

  void apply_to(pet_data& pet) const {
    // An NPC or an item has run `petloot`.
    if (pet.loot == nullptr && loot_slots_ != 0) {
      CREATE(pet.loot, pet_loot, 1);
      CREATE(pet.loot->item, item, loot_slots_);
      pet.loot->max = loot_slots_;
    }
    if (pet.bonus != nullptr && pet.bonus->timer != INVALID_TIMER && bonus_change_ != 0) {
      pet.state.skillbonus = has_bonus_;
      const t_tick length = 1000 * (has_bonus_ ? pet.bonus->duration : pet.bonus->delay);
      settick_timer(pet.bonus->timer, gettick() + std::clamp<t_tick>(bonus_change_ - unix_now(), 0, length));
    }
    each_triggered_bonus(pet, [&](auto& list, s_petautobonus& entry, std::uint64_t name) {
      const auto found = triggered_.find(name);
      if (found == triggered_.end() || entry.timer != INVALID_TIMER) return;
      const t_tick end = std::min<t_tick>(to_tick(found->second), gettick() + entry.duration);
      entry.timer = add_timer(end, pet_endautobonus, block(*pet.master).id, reinterpret_cast<intptr_t>(&list));
    });
  }

  void apply_to(homun_data& homunculus) const {
    homunculus.homunculus.spiritball = spheres_;
    if (hom_is_active(&homunculus)) hom_init_timers(&homunculus);
    Cooldowns::clear(homunculus);
    cooldowns_.apply(homunculus, [](auto... values) { skill_blockhomun_start(values...); });
  }

  void apply_to(s_mercenary_data& mercenary) const {
    Cooldowns::clear(mercenary);
    cooldowns_.apply(mercenary, [](auto... values) { skill_blockmerc_start(values...); });
  }

  void apply_to(s_elemental_data& elemental) const {
    if (mode_ == EL_MODE_PASSIVE || mode_ == EL_MODE_ASSIST || mode_ == EL_MODE_AGGRESSIVE) {
      elemental.battle_status.mode = elemental.elemental.mode = static_cast<e_mode>(mode_);
    }
    const status_change_entry* screen = elemental.sc.getSCE(SC_WATER_SCREEN);
    if (screen == nullptr) return;
    const Status on_master{SC_WATER_SCREEN_OPTION, {block(elemental).id}, timer_deadline(screen->timer)};
    on_master.start(block(*elemental.master), block(elemental));
  }

  bl_type type_;
  int32 identity_;
  UnitCondition condition_;
  Cooldowns cooldowns_;
  uint32 hp_;
  uint32 sp_;
  std::string place_;
  int16 x_;
  int16 y_;
  uint8 direction_;
  std::int64_t due_;
  int8 spheres_;
  int32 mode_;
  std::int64_t bonus_change_;
  bool has_bonus_;
  uint16 loot_slots_;
  std::map<std::uint64_t, std::int64_t> triggered_;
};

}  // namespace mesh
