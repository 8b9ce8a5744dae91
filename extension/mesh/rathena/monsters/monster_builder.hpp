// Creates a monster from its record.
#pragma once

#include "../access/wrap.hpp"
#include "../fights/ties.hpp"
#include "monster_record.hpp"

namespace mesh {

class MonsterBuilder {
 public:
  /// The monster gets its recorded id if that is free. `master` is the current id of its master, or 0.
  static mob_data& build(const MonsterRecord& record, spawn_data* line, int32 master, Ties& ties) {
    MonsterBuilder builder(record, allocate(record, line));
    if (record.guardian) builder.join_castle(*record.guardian);
    if (record.respawn_time != 0) {
      builder.await_respawn();
    } else {
      builder.appear();
      builder.apply_script_settings(master);
      builder.apply_condition();
      ties.restore_for(block(builder.monster_), record.ties);
    }
    if (line != nullptr) builder.join_line(*line);
    if (record.tomb) builder.raise_tomb(*record.tomb);
    return builder.monster_;
  }

 private:
  MonsterBuilder(const MonsterRecord& record, mob_data& monster) : record_(record), monster_(monster) {}

  static mob_data& allocate(const MonsterRecord& record, const spawn_data* line) {
    if (record.is_clone) CloneKind::enter(record.kind);
    spawn_data data{};
    data.id = static_cast<int16>(record.kind->id);
    data.m = record.place.map;
    data.x = record.place.x;
    data.y = record.place.y;
    data.level = record.level;
    data.state.size = record.size;
    data.state.boss = line != nullptr && line->state.boss;
    safestrncpy(data.name, record.name.c_str(), sizeof data.name);
    safestrncpy(data.eventname, line != nullptr ? line->eventname : record.event.c_str(), sizeof data.eventname);
    mob_data& monster = *mob_spawn_dataset(&data);
    monster.special_state.clone = record.is_clone;
    if (record.id != 0 && !map_blid_exists(record.id)) {
      map_deliddb(&block(monster));
      block(monster).id = record.id;
      map_addiddb(&block(monster));
    }
    return monster;
  }

  void join_castle(const MonsterRecord::Guardian& guardian) {
    guild_castle& castle = *guardian.castle;
    auto* guard = new (aCalloc(1, sizeof(guardian_data))) guardian_data();
    monster_.guardian_data = guard;
    guard->castle = guardian.castle;
    guard->number = guardian.number;
    guard->guardup_lv = guardian.skill_level;
    // The check below frees a castle whose guild is missing, so it may only ever see the castle's real owner.
    guard->guild_id = guild_search(guardian.guild_id) != nullptr ? guardian.guild_id : castle.guild_id;
    if (const auto owner = guild_search(guard->guild_id)) {
      guard->emblem_id = owner->guild.emblem_id;
      safestrncpy(guard->guild_name, owner->guild.name, sizeof guard->guild_name);
    } else if (const TimerFunc check = timer_function("mob_spawn_guardian_sub"); check && guard->guild_id != 0) {
      add_timer(gettick() + 5000, check, block(monster_).id, guard->guild_id);
    }
    if (guardian.number < 0) {
      const int32 count = ++castle.temp_guardians_max;
      RECREATE(castle.temp_guardians, int32, count);
      castle.temp_guardians[count - 1] = block(monster_).id;
    } else if (guardian.number < MAX_GUARDIANS) {
      castle.guardian[guardian.number].id = block(monster_).id;
    }
  }

  void await_respawn() {
    monster_.special_state.ai = record_.ai;
    monster_.status = record_.kind->status;
    monster_.status.hp = 0;
    monster_.spawn_timer = add_timer(to_tick(record_.respawn_time), mob_delayspawn, block(monster_).id, 0);
  }

  /// Without its line the monster stays where it is put, and without skills it summons no second set of slaves.
  void appear() {
    const int32 skill_rate = std::exchange(battle_config.mob_skill_rate, 0);
    mob_spawn(&monster_);
    battle_config.mob_skill_rate = skill_rate;
  }

  void apply_script_settings(int32 master) {
    monster_.master_id = master;
    const map_session_data* leader = monster_.mob_id == MOBID_GUILD_SKILL_FLAG ? map_id2sd(master) : nullptr;
    if (leader != nullptr && leader->guild != nullptr) leader->guild->chargeshout_flag_id = block(monster_).id;
    monster_.special_state.ai = record_.ai;
    monster_.level = record_.level;
    monster_.bg_id = record_.team;
    monster_.damagetaken = record_.damage_taken;
    monster_.sc.option = record_.option;
    monster_.ud.group_id = record_.group;
    safestrncpy(monster_.ud.title, record_.title.c_str(), sizeof monster_.ud.title);
    safestrncpy(monster_.idle_event, record_.idle_event.c_str(), sizeof monster_.idle_event);
    if (record_.look) {
      mob_set_dynamic_viewdata(&monster_);
      set_look(*monster_.vd, *record_.look);
    }
    record_.extras.apply(monster_);
    for (const std::string& problem : record_.own_fields.apply(monster_, field_translation())) report(problem);
    if (record_.stats) {
      if (monster_.base_status == nullptr) CREATE(monster_.base_status, status_data, 1);
      monster_.status = *monster_.base_status = *record_.stats;
      // As after setunitdata, this limits speeds and delays. An attack without a delay would repeat forever.
      const status_data& standard = record_.kind->status;
      const status_data& own = *record_.stats;
      if (own.speed != standard.speed || own.adelay != standard.adelay || own.amotion != standard.amotion) {
        status_calc_bl_(&block(monster_), status_db.getSCB_BATTLE());
      }
    }
    if (record_.end_time != 0) {
      monster_.deletetimer = add_timer(to_tick(record_.end_time), mob_timer_delete, block(monster_).id, 0);
    }
    if (record_.walk) {
      monster_.ud.state.force_walk = true;
      safestrncpy(monster_.ud.walk_done_event, record_.walk->event.c_str(), sizeof monster_.ud.walk_done_event);
      const MonsterRecord::Place& goal = record_.walk->goal;
      add_timer(gettick(), unit_delay_walktoxy_timer, block(monster_).id, goal.x << 16 | goal.y);
    }
  }

  void apply_condition() {
    for (const MonsterEffects::Effect& effect : record_.effects) MonsterEffects::start(monster_, effect);
    if (record_.condition) record_.condition->apply(block(monster_));
    record_.skill_delays.apply(monster_);
    monster_.status.hp = std::min(record_.hp, monster_.status.max_hp);
    monster_.ud.dir = record_.direction;
    monster_.state.steal_flag = record_.steal_tries;
    set_flags();
    set_damage_shares(monster_, record_.damage);
    if (!record_.loot.empty()) make_room_for_loot();
    std::copy(record_.loot.begin(), record_.loot.end(), monster_.lootitems);
    monster_.lootitem_count = static_cast<int16>(record_.loot.size());
  }

  void set_flags() {
    using namespace monster_flag;
    const auto has = [this](std::uint32_t flag) { return (record_.flags & flag) != 0; };
    monster_.state.steal_coin_flag = has(coin_stolen);
    monster_.state.soul_change_flag = has(soul_changed);
    monster_.state.rebirth = has(reborn);
    monster_.state.copy_master_mode = has(copies_master_mode);
    monster_.can_summon = has(has_summoned);
    monster_.ud.immune_attack = has(immune);
    monster_.ud.state.blockedmove = has(cannot_move);
    monster_.ud.state.blockedskill = has(cannot_cast);
    monster_.ud.state.ignore_cell_stack_limit = has(ignores_stack_limit);
    constexpr int32 only_scripts = 2;
    const MonsterRecord::Place& place = record_.place;
    if (has(touches_npc)) monster_.areanpc_id = npc_check_areanpc(only_scripts, place.map, place.x, place.y, 0);
  }

  void make_room_for_loot() {
    if (monster_.lootitems == nullptr) CREATE(monster_.lootitems, s_mob_lootitem, LOOTITEM_SIZE);
  }

  void join_line(spawn_data& line) {
    monster_.spawn = &line;
    ++line.active;
    spawn_center_of(monster_) = std::tie(record_.center_x, record_.center_y);
    // A transformed monster respawns as the line's kind.
    const std::shared_ptr<s_mob_db> original = mob_db.find(line.id);
    if (original != nullptr && status_has_mode(&original->status, MD_LOOTER)) make_room_for_loot();
  }

  void raise_tomb(const MonsterRecord::Tomb& tomb) {
    // rAthena puts a tomb where its monster is.
    block_list& place = block(monster_);
    const auto own_place = std::make_tuple(place.m, place.x, place.y);
    std::tie(place.m, place.x, place.y) = std::tie(tomb.place.map, tomb.place.x, tomb.place.y);
    create_tomb(monster_, tomb.killer, static_cast<time_t>(tomb.kill_time / 1000), tomb.killer_id);
    std::tie(place.m, place.x, place.y) = own_place;

    npc_data* stone = map_id2nd(monster_.tomb_nid);
    if (stone == nullptr) return;
    stone->ud.dir = tomb.direction;
    int32& timer = stone->u.tomb.spawn_timer;
    if (timer != INVALID_TIMER) delete_timer(std::exchange(timer, INVALID_TIMER), mvptomb_delayspawn);
    if (tomb.appearance_time > unix_now()) {
      timer = add_timer(to_tick(tomb.appearance_time), mvptomb_delayspawn, monster_.tomb_nid, 0);
    }
  }

  const MonsterRecord& record_;
  mob_data& monster_;
};

}  // namespace mesh
