// Keeps the records of monsters up to date.
//
// rAthena hands out ids in order, so the ids since the last checkpoint reveal every new monster. A checkpoint then
// looks only at the valuable monsters of maps where something can have happened. The rest are visited in slices.
#pragma once

#include "monster_changes.hpp"
#include "spawn_lines.hpp"
#include "spawners.hpp"

namespace mesh {

class MonsterTracker {
 public:
  MonsterTracker(const Spawners& spawners, const Ties& ties) : spawners_(spawners), ties_(ties) {}

  /// Whoever creates a monster whose id is outside rAthena's sequence adds that id here.
  std::vector<int32>& renumbered() { return renumbered_; }

  /// Finds the monsters created since the last call, and returns their ids.
  std::vector<int32> discover() {
    const int32 marker = npc_get_new_npc_id();
    std::vector<int32> ids;
    const std::vector<int32> renumbered = std::exchange(renumbered_, {});
    if (marker > last_marker_) {
      std::copy_if(renumbered.begin(), renumbered.end(), std::back_inserter(ids), map_id2md);
      for (int32 id = last_marker_ + 1; id < marker; ++id) {
        if (map_id2md(id) != nullptr) ids.push_back(id);
      }
    } else {
      map_foreachmob(collect_monster_id, &ids);
    }
    last_marker_ = marker;
    for (int32 id : ids) {
      if (monsters_.count(id) == 0) adopt(*map_id2md(id));
    }
    return ids;
  }

  /// Tracks a restored monster under the key of its record, which is written again unless it `is_exact`.
  void adopt_restored(mob_data& monster, const Key& key, SpawnLine* line, std::size_t slot, bool is_exact) {
    Tracked& tracked = insert(monster, line, slot);
    if (line == nullptr) tracked.own_name = key.name;
    tracked.is_recorded = true;
    if (is_exact) {
      remember(tracked, monster);
    } else {
      record(tracked, monster);
    }
    if (line != nullptr && is_alive(monster) && !differs_from_line(monster) && !line->is_boss) {
      tracked.area->last_occupied = gettick() - active_time;
    }
    watch(tracked, monster);
  }

  /// Stops tracking a monster. Its record is erased.
  void forget(int32 id) {
    const auto found = monsters_.find(id);
    if (found == monsters_.end()) return;
    Tracked& tracked = found->second;
    if (tracked.is_recorded) context.records.erase(key_of(tracked));
    if (tracked.line != nullptr) {
      tracked.line->slots[tracked.slot] = 0;
      if (tracked.line->is_boss) lost_bosses_.insert(tracked.home);
    }
    tracked.area->members.erase(id);
    tracked.area->watched.erase(id);
    monsters_.erase(found);
  }

  /// The spawn lines of a map, including those whose monsters do not exist.
  SpawnLines& lines_of(const map_data& map) {
    Area& area = area_of(map.m);
    if (!std::exchange(area.has_listed_lines, true)) {
      for (spawn_data* source : map.moblist) {
        if (source != nullptr) area.lines.of(map, *source);
      }
    }
    return area.lines;
  }

  /// Records everything for the first time.
  void start() {
    for (int32 map = 0; map < map_num; ++map) {
      if (map_getmapdata(map)->cell != nullptr) area_of(map);
    }
    discover();
    for (int32 id : std::exchange(unexamined_, {})) examine(id);
    for (auto& [map, area] : areas_) record_unborn_bosses(area);
  }

  /// The next checkpoint looks at this map although it has no players.
  void note_activity(int16 map) {
    if (const auto found = areas_.find(map); found != areas_.end()) disturb(found->second);
  }

  /// A script changes this unit, and would not do so again after a crash.
  void note_edit(int32 id) {
    if (playing() && monsters_.count(id) > 0) unexamined_.push_back(id);
  }

  /// A ground item has vanished here, perhaps into a looter.
  void note_pickup(int16 map, int16 x, int16 y) {
    if (const map_data* data = map_getmapdata(map); data != nullptr && data->cell != nullptr) note_nearby(map, x, y);
  }

  void checkpoint() {
    const t_tick now = gettick();
    discover();
    map_foreachpc(note_player, this, now);
    for (auto entry = active_.begin(); entry != active_.end();) {
      Area& area = **entry;
      const bool is_occupied = now - area.last_occupied <= active_time;
      const bool is_gone = area.instance_id != 0 && map_getmapdata(area.map)->instance_id != area.instance_id;
      if (std::exchange(area.is_disturbed, false) || is_occupied || is_gone) check_value(area);
      const bool can_vanish = area.instance_id != 0 && !is_gone;
      entry = is_occupied || can_vanish ? std::next(entry) : active_.erase(entry);
    }
    while (!unexamined_.empty()) {
      for (int32 id : std::exchange(unexamined_, {})) examine(id);
    }
    for (Area* area : std::exchange(lost_bosses_, {})) record_unborn_bosses(*area);
  }

  void scan(const Budget& budget) {
    // Without `dynamic_mobs`, a round of the empty maps takes seconds, for which occupied maps must not wait.
    if (urgent_slice_.empty()) {
      for (Area* area : active_) plan_slice(*area, urgent_slice_, gettick());
    }
    while (!urgent_slice_.empty() && !budget.spent()) examine_some(urgent_slice_);
    while (!slice_.empty() || plan_empty_map()) {
      examine_some(slice_);
      if (budget.spent()) return keep_awake();
    }
  }

  /// Records the exact state of every monster that has a record or that players may have seen.
  void seal() {
    checkpoint();
    is_sealing_ = true;
    // Slaves come last, because they have a record only if their master has one.
    std::vector<int32> ids;
    for (const auto& [id, tracked] : monsters_) ids.push_back(id);
    std::partition(ids.begin(), ids.end(), [this](int32 id) { return monsters_.at(id).line != nullptr; });
    for (int32 id : ids) examine(id);
    checkpoint();
    is_sealing_ = false;
  }

 private:
  /// A player's last blow, poison or trap can land shortly after the player has left.
  static constexpr t_tick active_time = 5000;
  /// Places are worth keeping for as long as rAthena by default keeps the monsters of an empty map.
  static constexpr t_tick remembered_time = 300000;
  /// One place per map in this interval costs about 20 B/s.
  static constexpr t_tick place_interval = 5000;
  static constexpr t_tick pause_between_rounds = 500;
  static constexpr t_tick long_ago = std::numeric_limits<t_tick>::min() / 2;

  struct Area {
    int16 map = 0;
    int32 instance_id = 0;
    /// The name in keys, and the name in this process. They differ for an instance map.
    std::string name;
    std::string own_name;
    SpawnLines lines;
    std::unordered_set<int32> members;
    /// The members whose death or loot is valuable, with the fingerprint of that value.
    std::unordered_map<int32, std::uint64_t> watched;
    t_tick last_occupied = long_ago;
    t_tick last_watched_scan = long_ago;
    t_tick last_full_scan = long_ago;
    t_tick last_place = long_ago;
    bool is_disturbed = false;
    bool has_listed_lines = false;
  };

  struct Tracked {
    int32 id = 0;
    /// The map in the key, and the map that the monster is on. They differ if it has left its line's map.
    Area* home = nullptr;
    Area* area = nullptr;
    const spawn_data* source = nullptr;
    SpawnLine* line = nullptr;
    std::size_t slot = 0;
    /// The name in the key of a monster without a line.
    std::string own_name;
    bool is_recorded = false;
    std::uint64_t fingerprint = 0;
    int16 x = 0;
    int16 y = 0;
  };

  static int32 collect_monster_id(mob_data* monster, va_list arguments) {
    va_arg(arguments, std::vector<int32>*)->push_back(block(*monster).id);
    return 0;
  }

  static int32 note_player(map_session_data* player, va_list arguments) {
    const block_list& place = block(*player);
    if (place.prev == nullptr) return 0;
    MonsterTracker& tracker = *va_arg(arguments, MonsterTracker*);
    const t_tick now = va_arg(arguments, t_tick);
    Area& area = tracker.area_of(place.m);
    if (std::exchange(area.last_occupied, now) != now) tracker.active_.insert(&area);
    // Stealing leaves no other trace, and needs a thief next to the monster.
    tracker.note_nearby(place.m, place.x, place.y);
    for (const int32 id : {player->ud.target, player->ud.skilltarget}) tracker.note_change(id);
    for (const auto& group : player->ud.skillunits) tracker.note_change(GroundSkills::victim_of(*group));
    return 0;
  }

  void disturb(Area& area) {
    area.is_disturbed = true;
    active_.insert(&area);
  }

  void check_value(const Area& area) {
    for (const auto& [id, fingerprint] : area.watched) {
      const mob_data* monster = map_id2md(id);
      if (monster == nullptr || value_fingerprint(*monster) != fingerprint) unexamined_.push_back(id);
    }
  }

  void note_nearby(int16 map, int16 x, int16 y) {
    // Both sides may have taken a few steps since.
    constexpr int16 reach = 4;
    map_foreachinallarea(note_new_value, map, x - reach, y - reach, x + reach, y + reach, BL_MOB, this);
  }

  static int32 note_new_value(block_list* object, va_list arguments) {
    const mob_data& monster = object_at<mob_data>(*object);
    const bool has_changed = monster.lootitem_count != 0 || was_robbed(monster) || is_in_fight(monster);
    if (has_changed) va_arg(arguments, MonsterTracker*)->note_change(object->id);
    return 0;
  }

  void note_change(int32 id) {
    const auto found = id >= START_NPC_NUM ? monsters_.find(id) : monsters_.end();
    if (found == monsters_.end()) return;
    Area& area = *found->second.area;
    disturb(area);
    if (area.watched.count(id) == 0) unexamined_.push_back(id);
  }

  static Key key_of(const Tracked& tracked) {
    if (tracked.line != nullptr) return tracked.line->key(tracked.home->name, tracked.slot);
    return {RecordType::monster, tracked.home->name, tracked.own_name};
  }

  Area& area_of(int16 map) {
    const map_data& data = *map_getmapdata(map);
    Area& area = areas_[map];
    if (!area.name.empty() && area.instance_id == data.instance_id && area.own_name == data.name) return area;
    // The map is new, or an instance has taken the place of another.
    for (int32 id : std::vector<int32>(area.members.begin(), area.members.end())) forget(id);
    area.map = map;
    area.instance_id = data.instance_id;
    area.own_name = data.name;
    area.name = place_of(data);
    if (area.instance_id != 0) active_.insert(&area);
    return area;
  }

  void adopt(mob_data& monster) {
    SpawnLine* line = nullptr;
    std::size_t slot = 0;
    if (spawn_data* source = monster.spawn) {
      line = &area_of(source->m).lines.of(*map_getmapdata(source->m), *source);
      slot = free_slot(*line);
    }
    Tracked& tracked = insert(monster, line, slot);
    if (line == nullptr) {
      // A script that spawns a wave has often killed the one before.
      disturb(*tracked.area);
      if (playing()) spawners_.note(monster, false);
    }
    if (line == nullptr || is_rare(*monster.spawn)) unexamined_.push_back(tracked.id);
  }

  std::size_t free_slot(SpawnLine& line) {
    auto slot = std::find(line.slots.begin(), line.slots.end(), 0);
    if (slot == line.slots.end()) slot = std::find_if_not(line.slots.begin(), line.slots.end(), map_id2md);
    if (slot == line.slots.end()) slot = line.slots.insert(slot, 0);
    forget(*slot);
    return slot - line.slots.begin();
  }

  Tracked& insert(mob_data& monster, SpawnLine* line, std::size_t slot) {
    const block_list& place = block(monster);
    forget(place.id);
    Area& area = area_of(place.m);
    Tracked& tracked = monsters_[place.id];
    tracked.id = place.id;
    tracked.area = &area;
    tracked.home = line != nullptr ? &area_of(monster.spawn->m) : &area;
    tracked.source = monster.spawn;
    tracked.line = line;
    tracked.slot = slot;
    if (line != nullptr) line->slots[slot] = place.id;
    area.members.insert(place.id);
    return tracked;
  }

  static bool is_rare(const spawn_data& line) { return line.state.boss || longest_delay(line) >= rare_respawn_delay; }

  static bool can_be_restored(const mob_data& monster) {
    return is_alive(monster) || (monster.spawn != nullptr && monster.spawn_timer != INVALID_TIMER);
  }

  bool needs_record(const mob_data& monster) const {
    if (!can_be_restored(monster)) return false;
    if (monster.spawn != nullptr) return monster.spawn->state.boss || differs_from_line(monster);
    if (monster.master_id == 0 || is_player_id(summoner_of(monster))) return true;
    const auto master = monsters_.find(monster.master_id);
    // Without its master, which is an NPC here, only a monster with an event has a purpose.
    if (master == monsters_.end()) return monster.npc_event[0] != '\0';
    return master->second.line == nullptr || master->second.is_recorded;
  }

  void examine(int32 id) {
    const auto found = monsters_.find(id);
    if (found == monsters_.end()) return;
    Tracked& tracked = found->second;
    mob_data* monster = map_id2md(id);
    if (monster == nullptr || monster->spawn != tracked.source ||
        (tracked.line == nullptr && block(*monster).m != tracked.area->map)) {
      forget(id);
      if (monster != nullptr) adopt(*monster);
      return;
    }
    if (block(*monster).m != tracked.area->map) move(tracked, area_of(block(*monster).m));

    const bool is_remembered = gettick() - tracked.area->last_occupied < remembered_time;
    // Players would notice if a crash moved the monsters around them.
    const bool is_in_view =
        tracked.line != nullptr && is_alive(*monster) && gettick() - tracked.area->last_occupied <= active_time;
    const bool is_needed = needs_record(*monster) || (is_in_view && can_be_restored(*monster));
    if (is_sealing_ && tracked.line != nullptr && can_be_restored(*monster) && (is_remembered || !is_alive(*monster))) {
      record(tracked, *monster);
    } else if (is_needed) {
      if (is_sealing_ || !tracked.is_recorded || state_fingerprint(*monster) != tracked.fingerprint) {
        record(tracked, *monster);
      }
    } else if (tracked.is_recorded && (!is_remembered || state_fingerprint(*monster) != tracked.fingerprint)) {
      // A record that holds only a place costs nothing until it is out of date.
      context.records.erase(key_of(tracked));
      tracked.is_recorded = false;
    }
    watch(tracked, *monster);
  }

  static void move(Tracked& tracked, Area& destination) {
    tracked.area->members.erase(tracked.id);
    tracked.area->watched.erase(tracked.id);
    tracked.area = &destination;
    destination.members.insert(tracked.id);
  }

  void watch(Tracked& tracked, const mob_data& monster) {
    if (needs_record(monster) || (monster.spawn != nullptr && is_rare(*monster.spawn))) {
      tracked.area->watched[tracked.id] = value_fingerprint(monster);
    } else {
      tracked.area->watched.erase(tracked.id);
    }
  }

  void record(Tracked& tracked, mob_data& monster) {
    if (tracked.line == nullptr && !tracked.is_recorded) {
      do {
        tracked.own_name = "s" + std::to_string(++last_serial_);
      } while (context.records.contains(key_of(tracked)));
    }
    context.records.put(key_of(tracked), MonsterEncoder::encode(monster, ties_.encode(block(monster))));
    remember(tracked, monster);
  }

  static void remember(Tracked& tracked, mob_data& monster) {
    tracked.is_recorded = true;
    tracked.fingerprint = state_fingerprint(monster);
    tracked.x = block(monster).x;
    tracked.y = block(monster).y;
  }

  void examine_some(std::vector<int32>& slice) {
    for (int count = 0; count < 32 && !slice.empty(); ++count) {
      examine(slice.back());
      slice.pop_back();
    }
  }

  /// Continues the round of the maps without players up to one that is due. Returns false between two rounds.
  bool plan_empty_map() {
    const t_tick now = gettick();
    if (now < next_round_) return false;
    for (auto next = areas_.upper_bound(last_scanned_); next != areas_.end(); ++next) {
      Area& area = next->second;
      last_scanned_ = area.map;
      if (active_.count(&area) == 0) plan_slice(area, slice_, now);
      if (!slice_.empty() || area.last_full_scan == now) return true;
    }
    last_scanned_ = -1;
    next_round_ = now + pause_between_rounds;
    return false;
  }

  void plan_slice(Area& area, std::vector<int32>& slice, t_tick now) {
    const bool is_active = now - area.last_occupied <= active_time;
    if (now - area.last_full_scan >= (is_active ? 3000 : 30000)) {
      area.last_full_scan = area.last_watched_scan = now;
      slice.insert(slice.end(), area.members.begin(), area.members.end());
      record_unborn_bosses(area);
    } else if (now - area.last_watched_scan >= (is_active ? 1000 : 2500)) {
      area.last_watched_scan = now;
      for (const auto& entry : area.watched) slice.push_back(entry.first);
    }
    if (is_active && now - area.last_place >= place_interval) {
      area.last_place = now;
      refresh_one_place(area);
    }
  }

  /// Chooses the monster whose recorded place is furthest off, with more weight for bosses and hurt monsters.
  void refresh_one_place(const Area& area) {
    int32 chosen = 0;
    int worst = 3;
    for (const int32 id : area.members) {
      const Tracked& tracked = monsters_.at(id);
      const mob_data* monster = tracked.is_recorded ? map_id2md(tracked.id) : nullptr;
      if (monster == nullptr || !is_alive(*monster)) continue;
      const block_list& place = block(*monster);
      const bool is_boss = tracked.line != nullptr && tracked.line->is_boss;
      const int weight = is_boss ? 8 : monster->status.hp != monster->status.max_hp ? 2 : 1;
      const int error = weight * std::max(std::abs(place.x - tracked.x), std::abs(place.y - tracked.y));
      if (error > worst) std::tie(worst, chosen) = std::tie(error, tracked.id);
    }
    if (chosen == 0) return;
    ++monsters_.at(chosen).fingerprint;
    examine(chosen);
  }

  /// Every boss has a record, also before a player's arrival creates it. A reload may have added or removed lines.
  void record_unborn_bosses(Area& area) {
    if (area.instance_id != 0) return;
    const map_data& map = *map_getmapdata(area.map);
    std::set<Key> unborn;
    for (spawn_data* source : map.moblist) {
      if (source == nullptr || !source->state.boss) continue;
      const SpawnLine& line = area.lines.of(map, *source);
      for (std::size_t slot = 0; slot < source->num; ++slot) {
        if (line.slots[slot] != 0) continue;
        context.records.put(*unborn.insert(line.key(area.name, slot)).first, MonsterEncoder::encode_unborn(*source));
      }
    }
    for (const Key& key : context.records.keys(RecordType::boss, area.name)) {
      if (unborn.count(key) == 0 && !Reader(*context.records.find(key)).has(monster_field::id))
        context.records.erase(key);
    }
  }

  const Spawners& spawners_;
  const Ties& ties_;
  std::map<int16, Area> areas_;
  /// The maps that a checkpoint considers: those that are occupied or disturbed, and those of instances.
  std::set<Area*> active_;
  std::unordered_map<int32, Tracked> monsters_;
  std::vector<int32> renumbered_;
  /// Monsters that the next checkpoint must examine.
  std::vector<int32> unexamined_;
  /// Monsters that `scan` is about to examine: those of `active_`, and those of one other map.
  std::vector<int32> urgent_slice_;
  std::vector<int32> slice_;
  /// Maps where a boss has been freed since the last checkpoint.
  std::set<Area*> lost_bosses_;
  int16 last_scanned_ = -1;
  t_tick next_round_ = 0;
  int32 last_marker_ = START_NPC_NUM - 1;
  std::uint64_t last_serial_ = 0;
  bool is_sealing_ = false;
};

}  // namespace mesh
