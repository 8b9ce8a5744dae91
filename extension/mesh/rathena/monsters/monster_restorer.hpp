// Replaces the monsters of a freshly started map-server with those of the records.
#pragma once

#include <charconv>

#include "monster_builder.hpp"
#include "monster_tracker.hpp"

namespace mesh {

class MonsterRestorer {
 public:
  MonsterRestorer(MonsterTracker& tracker, const Spawners& spawners, Ties& ties)
      : tracker_(tracker), spawners_(spawners), ties_(ties) {}

  /// Also removes the start-up monsters that records replace, and reserves the ids of script monsters before
  /// instances allocate theirs.
  void build_line_monsters(Restoration& restoration, const std::vector<int32>& start_up_monsters) {
    std::vector<Key> keys = context.records.keys(RecordType::boss);
    for (Key& key : context.records.keys(RecordType::monster)) keys.push_back(std::move(key));
    for (const Key& key : keys) {
      if (key.type == RecordType::boss || key.name.find('/') != std::string::npos) {
        restoration.one(key, [this](const Key& own_key, const Reader& value) { plan_line_monster(own_key, value); });
      } else if (spawners_.has_new_owner(key.map)) {
        context.records.erase(key);
      } else {
        script_keys_.push_back(key);
      }
    }
    remove_start_up_monsters(start_up_monsters);
    for (const Key& key : script_keys_) reserve(recorded_id(key));
    for (const Planned& planned : std::exchange(line_monsters_, {})) build(planned, 0);
    for (int16 map : std::exchange(dynamic_maps_, {})) {
      add_timer(gettick() + battle_config.mob_remove_delay, remove_unvisited, map, 0);
    }
  }

  void build_script_monsters(Restoration& restoration) {
    std::vector<Planned> slaves;
    for (const Key& key : std::exchange(script_keys_, {})) {
      restoration.one(key, [&](const Key&, const Reader& value) {
        Planned planned{key, MonsterRecord(value, map_of(key), nullptr), nullptr, 0};
        if (planned.record.master == 0) {
          build(planned, 0);
        } else {
          (is_player_id(planned.record.master) ? summons_ : slaves).push_back(std::move(planned));
        }
      });
    }
    build_slaves(std::move(slaves));
    summons_deadline_ = gettick() + longest_wait;
    if (summons_.empty()) finish();
  }

  /// rAthena kills a summoned monster whose master is absent, so it returns only when its master has.
  void build_summons() {
    if (summons_.empty()) return;
    for (Planned& planned : std::exchange(summons_, {})) {
      map_session_data* sd = map_id2sd(planned.record.master);
      const block_list* master = sd != nullptr ? planned.record.master_among(*sd) : nullptr;
      const map_data* map = find_place(planned.key.map);
      if (gettick() > summons_deadline_ || map == nullptr || map->m != planned.record.place.map) {
        context.records.erase(planned.key);
      } else if (master != nullptr) {
        build(planned, master->id);
      } else {
        summons_.push_back(std::move(planned));
      }
    }
    if (summons_.empty()) finish();
  }

  /// A reload frees the databases that waiting records refer to, and all monsters with them.
  void drop_summons() {
    for (const Planned& planned : std::exchange(summons_, {})) context.records.erase(planned.key);
    finish();
  }

 private:
  static constexpr t_tick longest_wait = 60000;

  struct Planned {
    Key key;
    MonsterRecord record;
    SpawnLine* line;
    std::size_t slot;
  };

  /// A record under another spelling of the map's name would never be erased.
  static const map_data& map_of(const Key& key) {
    const map_data& map = require_place(key.map);
    require(place_of(map) == key.map, "the map is not loaded");
    return map;
  }

  /// Returns 0 for a damaged record, which is reported when it is applied.
  static int32 recorded_id(const Key& key) {
    try {
      return Reader(*context.records.find(key)).number<int32>(monster_field::id, START_NPC_NUM);
    } catch (const BadRecord&) {
      return 0;
    }
  }

  /// rAthena's own removal timer would also keep it from creating the rest of the map's monsters for the next player.
  static TIMER_FUNC(remove_unvisited) {
    map_data& map = *map_getmapdata(static_cast<int16>(id));
    if (map.users > 0 || map.mob_delete_timer != INVALID_TIMER) return 0;
    map.mob_delete_timer = tid;
    return map_removemobs_timer(tid, tick, id, data);
  }

  void plan_line_monster(const Key& key, const Reader& value) {
    const map_data& map = map_of(key);
    const std::size_t separator = std::min(key.name.rfind('/'), key.name.size());
    SpawnLine* line = tracker_.lines_of(map).find(key.name.substr(0, separator));
    require(line != nullptr && separator < key.name.size(), "its spawn line no longer exists");
    std::size_t slot = 0;
    std::from_chars(key.name.data() + separator + 1, key.name.data() + key.name.size(), slot);
    require(slot < line->slots.size() && line->key(key.map, slot) == key, "its spawn line has fewer monsters");
    mob_data* fresh = map_id2md(line->slots[slot]);
    const bool is_listed = std::count(std::begin(map.moblist), std::end(map.moblist), line->source) != 0;
    require(is_listed || (fresh != nullptr && fresh->spawn == line->source), "its spawn line was unloaded");
    spawn_data& source = *line->source;
    if (line->is_boss && !value.has(monster_field::id)) return;

    line_monsters_.push_back({key, MonsterRecord(value, map, &source), line, slot});
    if (source.state.dynamic) dynamic_maps_.insert(map.m);
    if (fresh != nullptr) {
      // rAthena shrinks a static line with each monster that it frees.
      if (!source.state.dynamic) ++source.num;
      remove(*fresh);
    }
  }

  void remove_start_up_monsters(const std::vector<int32>& ids) {
    std::vector<mob_data*> masters;
    for (int32 id : ids) {
      mob_data* monster = map_id2md(id);
      if (monster != nullptr && monster->spawn == nullptr && monster->master_id == 0) masters.push_back(monster);
    }
    // All are judged before any is noted, because several may share a spawner.
    const auto known =
        std::partition(masters.begin(), masters.end(), [this](mob_data* one) { return !spawners_.is_known(*one); });
    std::for_each(masters.begin(), known, [this](mob_data* one) { spawners_.note(*one, true); });
    std::for_each(known, masters.end(), [this](mob_data* one) { remove(*one); });
    for (int32 id : ids) {
      mob_data* slave = map_id2md(id);
      if (slave != nullptr && slave->master_id != 0 && !map_blid_exists(slave->master_id)) remove(*slave);
    }
  }

  void remove(mob_data& monster) {
    tracker_.forget(block(monster).id);
    unit_free(&block(monster), CLR_OUTSIGHT);
  }

  /// An entry without a type in rAthena's table of ids keeps the id from being handed out.
  void reserve(int32 id) {
    if (id == 0 || map_blid_exists(id)) return;
    block_list& placeholder = reserved_[id];
    placeholder.id = id;
    placeholder.m = -1;
    placeholder.type = BL_NUL;
    map_addiddb(&placeholder);
  }

  void release(int32 id) {
    if (auto entry = reserved_.extract(id)) map_deliddb(&entry.mapped());
  }

  void build(const Planned& planned, int32 master) {
    spawn_data* source = planned.line != nullptr ? planned.line->source : nullptr;
    if (source == nullptr) release(planned.record.id);
    mob_data& monster = MonsterBuilder::build(planned.record, source, master, ties_);
    if (block(monster).id != planned.record.id) ties_.references().renumber(planned.record.id, block(monster).id);
    current_ids_[planned.record.id] = block(monster).id;
    if (source == nullptr && master == 0 && block(monster).id != planned.record.id) ++renumbered_;
    // Ids, the names of an instance's NPCs and a boss's maximum HP can differ from the record.
    const bool is_exact = block(monster).id == planned.record.id && master == planned.record.master &&
                          planned.key.type != RecordType::boss && context.renames.is_empty();
    tracker_.adopt_restored(monster, planned.key, planned.line, planned.slot, is_exact);
  }

  /// Masters come first, so that no record can make a monster its own master.
  void build_slaves(std::vector<Planned> slaves) {
    constexpr int deepest = 8;
    for (int depth = 0; depth < deepest; ++depth) {
      for (Planned& planned : std::exchange(slaves, {})) {
        const auto master = current_ids_.find(planned.record.master);
        if (master != current_ids_.end()) {
          build(planned, master->second);
        } else {
          slaves.push_back(std::move(planned));
        }
      }
    }
    // A master that has recovered loses its record a moment before its slaves do.
    for (const Planned& orphan : slaves) context.records.erase(orphan.key);
  }

  void finish() {
    while (!reserved_.empty()) release(reserved_.begin()->first);
    current_ids_ = {};
    if (const std::size_t count = std::exchange(renumbered_, 0)) {
      report(std::to_string(count) + " script monsters have a new id (GID), because theirs was taken");
    }
  }

  MonsterTracker& tracker_;
  const Spawners& spawners_;
  Ties& ties_;
  std::vector<Planned> line_monsters_;
  std::vector<Key> script_keys_;
  std::vector<Planned> summons_;
  t_tick summons_deadline_ = 0;
  std::set<int16> dynamic_maps_;
  std::unordered_map<int32, block_list> reserved_;
  /// From the id in a record to the id in this process.
  std::unordered_map<int32, int32> current_ids_;
  std::size_t renumbered_ = 0;
};

}  // namespace mesh
