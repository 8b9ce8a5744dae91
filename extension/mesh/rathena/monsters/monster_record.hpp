// The value of a boss record or a monster record.
#pragma once

#include "../../pure/base/text.hpp"
#include "../access/fork_fields.hpp"
#include "../access/item_codec.hpp"
#include "../fights/references.hpp"
#include "../fights/unit_condition.hpp"
#include "../scripts/places.hpp"
#include "clone_kind.hpp"
#include "monster_effects.hpp"
#include "skill_delays.hpp"

namespace mesh {

namespace monster_field {
// clang-format off
enum : std::uint32_t {
  // The node reads these six in a boss record.
  name = 1, respawn_time, hp, max_hp, x, y,
  id, kind, direction, damage, master, event, stats, effect, loot,
  flags, level, size, ai, event_had_npc, idle_event, end_time, guardian, team, tomb, center_x, center_y, other_map,
  look, option, damage_taken, title, group, steal_tries, walk,
  extras, condition, ties, skill_delays, clone, own_fields,
};
// clang-format on
}  // namespace monster_field

namespace monster_flag {
enum : std::uint32_t {
  coin_stolen = 1 << 0,
  soul_changed = 1 << 1,
  reborn = 1 << 2,
  copies_master_mode = 1 << 3,
  has_summoned = 1 << 4,
  immune = 1 << 5,
  cannot_move = 1 << 6,
  cannot_cast = 1 << 7,
  ignores_stack_limit = 1 << 8,
  touches_npc = 1 << 9,
};
}

inline std::uint32_t flags_of(const mob_data& monster) {
  using namespace monster_flag;
  const auto bit = [](bool is_set, std::uint32_t flag) { return is_set ? flag : 0; };
  return bit(monster.state.steal_coin_flag, coin_stolen) | bit(monster.state.soul_change_flag, soul_changed) |
         bit(monster.state.rebirth, reborn) | bit(monster.state.copy_master_mode, copies_master_mode) |
         bit(monster.can_summon, has_summoned) | bit(monster.ud.immune_attack, immune) |
         bit(monster.ud.state.blockedmove, cannot_move) | bit(monster.ud.state.blockedskill, cannot_cast) |
         bit(monster.ud.state.ignore_cell_stack_limit, ignores_stack_limit) | bit(monster.areanpc_id != 0, touches_npc);
}

inline bool is_alive(const mob_data& monster) { return block(monster).prev != nullptr && monster.status.hp > 0; }

inline bool is_player_id(int32 id) { return id > 0 && id < START_NPC_NUM; }

/// The id of its master. A homunculus has another id in each process, so its owner stands for it.
inline int32 summoner_of(const mob_data& monster) {
  const homun_data* leader = monster.special_state.ai == AI_LEGION ? map_id2hd(monster.master_id) : nullptr;
  return leader != nullptr && leader->master != nullptr ? block(*leader->master).id : monster.master_id;
}

/// The options that a script has set. Those of a status change, such as hiding, would outlast it after a restore.
inline uint32 own_options(mob_data& monster) {
  constexpr uint32 temporary = OPTION_HIDE | OPTION_CLOAK | OPTION_CHASEWALK | OPTION_SIGHT | OPTION_RUWACH;
  return status_count(monster.sc) == 0 ? monster.sc.option : monster.sc.option & ~temporary;
}

inline bool is_on_scripted_walk(const mob_data& monster) {
  return monster.ud.state.force_walk && monster.ud.walktimer != INVALID_TIMER;
}

/// One attacker's share in a monster, which decides experience, loot rights and the MVP.
struct DamageShare {
  int32 character;
  std::int64_t dealt;
  std::int64_t tanked;
  uint32 source;
};

template <typename Monster>
std::vector<DamageShare> damage_shares(const Monster& monster) {
  std::vector<DamageShare> shares;
  for (const auto& entry : monster.dmglog) {
    if (std::is_array_v<decltype(monster.dmglog)> && entry.id == 0) continue;
    shares.push_back({entry.id, entry.dmg, 0, entry.flag});
    if constexpr (has_tanked_damage<std::decay_t<decltype(entry)>>) shares.back().tanked = entry.dmg_tanked;
  }
  return shares;
}

/// Older versions have an array of 32-bit shares, and their sum.
template <typename Monster>
void set_damage_shares(Monster& monster, const std::vector<DamageShare>& shares) {
  for (std::size_t index = 0; index < shares.size(); ++index) {
    const DamageShare& share = shares[index];
    std::decay_t<decltype(monster.dmglog[0])> entry{};
    entry.id = share.character;
    entry.flag = share.source;
    if constexpr (has_tanked_damage<decltype(entry)>) {
      entry.dmg_tanked = std::min<std::int64_t>(share.tanked, std::numeric_limits<decltype(entry.dmg_tanked)>::max());
    }
    if constexpr (std::is_array_v<decltype(monster.dmglog)>) {
      entry.dmg = static_cast<uint32>(std::min<std::int64_t>(share.dealt, UINT32_MAX - monster.tdmg));
      monster.tdmg += entry.dmg;
      monster.dmglog[index] = entry;
    } else {
      entry.dmg = share.dealt;
      monster.dmglog.push_back(entry);
    }
  }
}

class MonsterEncoder {
 public:
  static Writer encode(mob_data& monster, const Writer& ties) {
    MonsterEncoder encoder(monster);
    encoder.identity();
    encoder.tomb();
    if (is_alive(monster)) {
      encoder.condition();
      encoder.script_settings();
      encoder.value_.text(monster_field::ties, ties.bytes());
    } else {
      encoder.value_.number(monster_field::respawn_time, timer_deadline(monster.spawn_timer));
    }
    return encoder.value_;
  }

  /// A boss that rAthena will create when a player enters its map. The record has no id.
  static Writer encode_unborn(const spawn_data& line) {
    const std::shared_ptr<s_mob_db> kind = mob_db.find(line.id);
    const uint32 hp = kind != nullptr ? kind->status.max_hp : 0;
    Writer value;
    value.text(monster_field::name, line.name).number(monster_field::hp, hp).number(monster_field::max_hp, hp);
    value.number(monster_field::x, std::max<int16>(line.x, 0)).number(monster_field::y, std::max<int16>(line.y, 0));
    return value;
  }

 private:
  explicit MonsterEncoder(mob_data& monster) : monster_(monster), line_(monster.spawn) {}

  void identity() {
    namespace field = monster_field;
    const block_list& place = block(monster_);
    const bool is_boss = line_ != nullptr && line_->state.boss;
    const char* usual_name = line_ != nullptr ? line_->name : monster_.db->jname.c_str();
    const std::string_view name(monster_.name, strnlen(monster_.name, NAME_LENGTH - 1));
    if (is_boss || name != usual_name) value_.element(field::name, name);
    if (is_boss) value_.number(field::max_hp, monster_.status.max_hp);
    value_.number(field::id, place.id).number(field::kind, monster_.mob_id);
    if (monster_.special_state.clone) value_.message(field::clone, CloneKind::encode(*monster_.db));
    value_.number(field::size, monster_.special_state.size).number(field::ai, monster_.special_state.ai);
    if (monster_.level != monster_.db->lv) value_.number(field::level, monster_.level);
    if (is_alive(monster_) || line_ == nullptr || place.m == line_->m) {
      value_.number(field::x, std::max<int16>(place.x, 0)).number(field::y, std::max<int16>(place.y, 0));
    }
    if (line_ == nullptr) return;
    const auto [center_x, center_y] = spawn_center_of(monster_);
    value_.integer(field::center_x, center_x - static_cast<int16>(line_->x));
    value_.integer(field::center_y, center_y - static_cast<int16>(line_->y));
    if (is_alive(monster_) && place.m != line_->m) value_.text(field::other_map, place_of(place.m));
  }

  void tomb() {
    const npc_data* stone = monster_.tomb_nid != 0 ? map_id2nd(monster_.tomb_nid) : nullptr;
    if (stone == nullptr || stone->subtype != NPCTYPE_TOMB) return;
    const block_list& place = block(*stone);
    Writer tomb;
    tomb.text(1, place_of(place.m)).number(2, place.x).number(3, place.y).number(4, stone->ud.dir);
    tomb.text(5, stone->u.tomb.killer_name).number(6, std::int64_t{stone->u.tomb.kill_time} * 1000);
    tomb.number(7, timer_deadline(stone->u.tomb.spawn_timer)).integer(8, killer_id_of(*stone));
    value_.message(monster_field::tomb, tomb);
  }

  void condition() {
    namespace field = monster_field;
    value_.number(field::hp, monster_.status.hp).number(field::direction, monster_.ud.dir % DIR_MAX);
    value_.number(field::flags, flags_of(monster_)).number(field::steal_tries, monster_.state.steal_flag);
    for (const DamageShare& share : damage_shares(monster_)) {
      Writer entry;
      entry.integer(1, share.character).integer(2, share.dealt).integer(3, share.tanked).number(4, share.source);
      value_.message(field::damage, entry);
    }
    for (int index = 0; monster_.lootitems != nullptr && index < monster_.lootitem_count; ++index) {
      const s_mob_lootitem& loot = monster_.lootitems[index];
      value_.message(field::loot, Writer().message(1, encode_item(loot.item)).number(2, loot.mob_id));
    }
    value_.text(field::condition, UnitCondition::encode(block(monster_)).bytes());
    value_.text(field::skill_delays, SkillDelays::encode(monster_).bytes());
  }

  void script_settings() {
    namespace field = monster_field;
    if (line_ == nullptr && monster_.npc_event[0] != '\0') {
      value_.text(field::event, monster_.npc_event);
      value_.flag(field::event_had_npc, npc_name2id(npc_of_event(monster_.npc_event).c_str()) != nullptr);
    }
    const int32 master = line_ == nullptr ? summoner_of(monster_) : 0;
    if (is_player_id(master) || map_id2md(master) != nullptr) value_.number(field::master, master);
    value_.text(field::idle_event, monster_.idle_event).number(field::end_time, timer_deadline(monster_.deletetimer));
    value_.integer(field::team, monster_.bg_id).integer(field::group, monster_.ud.group_id);
    value_.text(field::title, monster_.ud.title).number(field::option, own_options(monster_) ^ monster_.db->option);
    if (monster_.damagetaken != monster_.db->damagetaken) value_.number(field::damage_taken, monster_.damagetaken + 1);
    if (monster_.base_status != nullptr) {
      value_.message(field::stats, encode_monster_stats(*monster_.base_status, monster_.db->status));
    }
    if (has_own_look(monster_)) value_.message(field::look, encode_monster_look(look_of(*monster_.vd)));
    value_.text(field::extras, MonsterExtras::encode(monster_).bytes());
    value_.text(field::own_fields, encode_fork_fields<carried::Monster>(monster_).bytes());
    if (const guardian_data* guard = monster_.guardian_data) {
      value_.message(field::guardian,
                     Writer().integer(1, guard->number).number(2, guard->guild_id).number(3, guard->guardup_lv));
    }
    if (is_on_scripted_walk(monster_)) {
      const unit_data& unit = monster_.ud;
      value_.message(field::walk, Writer().number(1, unit.to_x).number(2, unit.to_y).text(3, unit.walk_done_event));
    }
  }

  mob_data& monster_;
  const spawn_data* line_;
  Writer value_;
};

/// A decoded record. The constructor checks every field against this map-server's maps, databases and scripts.
struct MonsterRecord {
  struct Place {
    int16 map;
    int16 x;
    int16 y;
  };

  struct Tomb {
    Place place;
    uint8 direction;
    std::string killer;
    std::int64_t kill_time;
    std::int64_t appearance_time;
    int32 killer_id;
  };

  struct Guardian {
    std::shared_ptr<guild_castle> castle;
    int32 number;
    int32 guild_id;
    int32 skill_level;
  };

  struct Walk {
    Place goal;
    std::string event;
  };

  /// `line` is null for a monster that a script, a skill or a command has spawned.
  MonsterRecord(const Reader& value, const map_data& home, const spawn_data* line) {
    read_identity(value, home, line);
    if (value.has(monster_field::tomb) && line != nullptr) read_tomb(value.message(monster_field::tomb));
    if (respawn_time != 0) return;
    read_condition(value);
    read_script_settings(value, line);
  }

  /// For a player's summon. Null while that master is on no map.
  block_list* master_among(map_session_data& sd) const {
    block_list* unit = unit_of(sd, ai == AI_LEGION ? BL_HOM : BL_PC);
    return unit != nullptr && unit->prev != nullptr ? unit : nullptr;
  }

  int32 id = 0;
  bool is_clone = false;
  std::shared_ptr<s_mob_db> kind;
  std::string name;
  Place place{};
  int16 center_x = 0;
  int16 center_y = 0;
  int32 level = 0;
  uint32 size = 0;
  mob_ai ai = AI_NONE;
  /// 0 while the monster lives.
  std::int64_t respawn_time = 0;
  std::optional<Tomb> tomb;

  uint32 hp = 0;
  uint8 direction = 0;
  std::uint32_t flags = 0;
  uint8 steal_tries = 0;
  std::vector<DamageShare> damage;
  std::vector<s_mob_lootitem> loot;
  std::vector<MonsterEffects::Effect> effects;
  std::optional<UnitCondition> condition;
  SkillDelays skill_delays;
  std::string ties;

  std::string event;
  std::string idle_event;
  std::string title;
  /// A player's account id, or the id that another monster has in its record.
  int32 master = 0;
  std::int64_t end_time = 0;
  int32 team = 0;
  int32 group = 0;
  uint32 option = 0;
  uint16 damage_taken = 0;
  std::optional<status_data> stats;
  std::optional<MonsterLook> look;
  std::optional<Guardian> guardian;
  std::optional<Walk> walk;
  MonsterExtras extras;
  MonsterFields own_fields;

 private:
  static const map_data& read_map(const Reader& value, std::uint32_t field) {
    return require_place(value.text(field, Key::longest_name));
  }

  /// The names of an instance's NPCs differ between processes.
  static std::string read_event(const Reader& value, std::uint32_t field) {
    return context.renames.apply(value.text(field, EVENT_NAME_LENGTH - 1));
  }

  static Place read_place(const Reader& value, const map_data& map, std::uint32_t x_field) {
    return {map.m, value.number<int16>(x_field, 0, map.xs - 1), value.number<int16>(x_field + 1, 0, map.ys - 1)};
  }

  void read_identity(const Reader& value, const map_data& home, const spawn_data* line) {
    namespace field = monster_field;
    id = value.number<int32>(field::id, START_NPC_NUM);
    const auto kind_id = value.number<int16>(field::kind);
    is_clone = line == nullptr && value.has(field::clone);
    require(is_clone || mobdb_checkid(kind_id) != 0, "the monster is not in the monster database");
    kind = is_clone ? CloneKind::decode(value.message(field::clone), kind_id) : mob_db.find(kind_id);
    name = line != nullptr ? line->name : kind->jname;
    if (value.has(field::name)) name = value.text(field::name, NAME_LENGTH - 1);
    const bool is_away = line != nullptr && value.has(field::other_map);
    place = read_place(value, is_away ? read_map(value, field::other_map) : home, field::x);
    level = value.has(field::level) ? value.number<int32>(field::level, 0, UINT16_MAX) : kind->lv;
    size = value.number<uint32>(field::size, 0, SZ_BIG);
    ai = static_cast<mob_ai>(value.number(field::ai, 0, AI_MAX - 1));
    respawn_time = value.time(field::respawn_time);
    require(line != nullptr || respawn_time == 0, "only the monster of a spawn line can respawn");
    if (line == nullptr) return;
    // Older versions give a line for the whole map the spans -1.
    center_x = static_cast<int16>(line->x + value.integer(field::center_x, -std::abs(line->xs), std::abs(line->xs)));
    center_y = static_cast<int16>(line->y + value.integer(field::center_y, -std::abs(line->ys), std::abs(line->ys)));
  }

  void read_tomb(const Reader& value) {
    tomb = Tomb{read_place(value, read_map(value, 1), 2),
                value.number<uint8>(4, 0, DIR_MAX - 1),
                value.text(5, NAME_LENGTH - 1),
                value.time(6),
                value.time(7),
                value.integer<int32>(8)};
  }

  void read_condition(const Reader& value) {
    namespace field = monster_field;
    // rAthena adds the shares up, so the limit leaves room for their sum.
    constexpr std::int64_t most_damage = std::int64_t{1} << 48;
    hp = value.number<uint32>(field::hp, 1);
    direction = value.number<uint8>(field::direction, 0, DIR_MAX - 1);
    flags = value.number<std::uint32_t>(field::flags);
    steal_tries = value.number<uint8>(field::steal_tries);
    for (const Reader& share : value.messages(field::damage, DAMAGELOG_SIZE)) {
      damage.push_back({share.integer<int32>(1), share.integer(2, 0, most_damage), share.integer(3, 0, most_damage),
                        share.number<uint32>(4, 0, MDLF_SELF)});
    }
    for (const Reader& entry : value.messages(field::loot, LOOTITEM_SIZE)) {
      loot.push_back({decode_item(entry.message(1)), entry.number<uint16>(2)});
    }
    skill_delays = SkillDelays(value.message(field::skill_delays));
    ties = value.bytes(field::ties);
    if (value.has(field::condition)) return void(condition.emplace(value.message(field::condition), BL_MOB));
    for (const Reader& effect : value.messages(field::effect, MonsterEffects::most)) {
      effects.push_back(MonsterEffects::decode(effect));
    }
  }

  void read_script_settings(const Reader& value, const spawn_data* line) {
    namespace field = monster_field;
    const map_data& map = *map_getmapdata(place.map);
    if (line == nullptr) {
      event = read_event(value, field::event);
      require(!value.flag(field::event_had_npc) || npc_name2id(npc_of_event(event).c_str()) != nullptr,
              "the NPC of its event no longer exists");
      master = value.number<int32>(field::master);
    }
    idle_event = read_event(value, field::idle_event);
    title = value.text(field::title, NAME_LENGTH - 1);
    end_time = value.time(field::end_time);
    team = value.integer<int32>(field::team);
    group = value.integer<int32>(field::group);
    option = value.number<uint32>(field::option) ^ kind->option;
    const auto taken = value.number(field::damage_taken, 0, UINT16_MAX + 1);
    damage_taken = taken != 0 ? static_cast<uint16>(taken - 1) : kind->damagetaken;
    if (value.has(field::stats)) stats = decode_monster_stats(value.message(field::stats), kind->status);
    if (value.has(field::look)) look = decode_monster_look(value.message(field::look));
    extras = MonsterExtras(value.message(field::extras));
    own_fields = MonsterFields(value.message(field::own_fields));
    if (value.has(field::guardian)) {
      const Reader guard = value.message(field::guardian);
      guardian = Guardian{castle_db.mapindex2gc(map.index), guard.integer<int32>(1, -1, MAX_GUARDIANS),
                          guard.number<int32>(2), guard.number<int32>(3, 0, MAX_SKILL_LEVEL)};
      require(guardian->castle != nullptr, "the guardian's map is not a castle");
    }
    if (value.has(field::walk)) {
      const Reader goal = value.message(field::walk);
      walk = Walk{read_place(goal, map, 1), read_event(goal, 3)};
    }
  }
};

}  // namespace mesh
