// Instances: their ids, owners, deadlines and maps. What is on the maps has records of its own.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../../pure/world/instance_list.hpp"
#include "../scripts/call_arguments.hpp"
#include "../scripts/npc_directory.hpp"
#include "far_instances.hpp"
#include "instance_exits.hpp"

namespace mesh {

/// rAthena loads a party, guild or clan only when it is needed, and crashes on an instance whose owner is not loaded.
/// A restored instance therefore has no owner until the owner's data has arrived.
class InstanceOwners {
 public:
  void add(int32 id, e_instance_mode mode) {
    if (mode == IM_NONE || mode == IM_CHAR) {
      find_instance(id)->mode = mode;
    } else {
      awaited_[id] = {mode};
    }
  }

  e_instance_mode mode_of(int32 id, const s_instance_data& instance) const {
    const auto found = awaited_.find(id);
    return found != awaited_.end() ? found->second.mode : instance.mode;
  }

  void link() {
    erase_where(awaited_, [&](auto& entry) {
      s_instance_data* instance = find_instance(entry.first);
      return instance == nullptr || link(entry.first, *instance, entry.second);
    });
  }

 private:
  struct Awaited {
    e_instance_mode mode;
    bool is_requested = false;
  };

  static bool link(int32 id, s_instance_data& instance, Awaited& awaited) {
    const int32 owner = instance.owner_id;
    std::vector<map_session_data*> members;
    if (party_data* party = awaited.mode == IM_PARTY ? party_search(owner) : nullptr) {
      party->instance_id = id;
      for (const auto& member : party->data) members.push_back(member.sd);
    } else if (const auto guild = awaited.mode == IM_GUILD ? guild_search(owner) : nullptr) {
      guild->instance_id = id;
      for (const auto& member : guild->guild.member) members.push_back(member.sd);
    } else if (auto* clan = awaited.mode == IM_CLAN ? clan_search(owner) : nullptr) {
      clan->instance_id = id;
      members.assign(std::begin(clan->members), std::end(clan->members));
    } else {
      if (!playing() || !chrif_isconnected() || std::exchange(awaited.is_requested, true)) return false;
      if (awaited.mode == IM_PARTY) party_request_info(owner, 0);
      if (awaited.mode == IM_GUILD) guild_request_info(owner);
      return false;
    }
    instance.mode = awaited.mode;
    for (map_session_data* member : members) {
      if (member != nullptr) instance_reqinfo(member, id);
    }
    return true;
  }

  std::map<int32, Awaited> awaited_;
};

/// Shows each re-entering player the instance window once the map has loaded. Newer clients ignore it before that.
class InstanceWindows {
 public:
  void expect_players() { until_ = gettick() + longest_wait; }

  void show() {
    if (gettick() >= until_) return;
    each_unit(BL_PC, [&](const block_list& unit) {
      if (unit.prev != nullptr && shown_.insert(unit.id).second) clif_instance_info(*map_id2sd(unit.id));
    });
  }

 private:
  static constexpr t_tick longest_wait = 60000;

  t_tick until_ = 0;
  std::unordered_set<int32> shown_;
};

class Instances {
 public:
  struct Observer {
    /// An instance has got its maps and NPCs.
    std::function<void(int32 id, const s_instance_data&)> created;
    std::function<void(const std::string& place)> map_destroyed;
  };

  explicit Instances(Observer observer) : observer_(std::move(observer)) {}

  void install() {
    // OnInstanceInit runs before the next survey.
    before_script_commands({"instance_npcname"}, [this](script_state* st) {
      const std::optional<Argument> id = argument_at(st, 1);
      exits_.add(id ? static_cast<int32>(id->number) : script_instancegetid(st, IM_NONE));
    });
  }

  e_instance_mode mode_of(int32 id, const s_instance_data& instance) const { return owners_.mode_of(id, instance); }
  void link_owners() { owners_.link(); }
  void show_windows() { windows_.show(); }

  /// Tells the observer about new and destroyed instances.
  void survey() {
    erase_where(entries_, [&](auto& entry) {
      if (instances.count(entry.first) > 0) return false;
      for (const std::string& place : entry.second.places) observer_.map_destroyed(place);
      if (playing()) context.records.erase(key_of(entry.first));
      exits_.forget(entry.first);
      return true;
    });
    for (const auto& [id, instance] : instances) {
      if (context.far_instances.count(id) > 0) continue;
      Entry& entry = entries_[id];
      if (entry.state == instance->state) continue;
      exits_.add(id);
      entry = {instance->state, encode_names(id, *instance)};
      for (const s_instance_map& copy : instance->map) entry.places.push_back(place_of(copy.m));
      observer_.created(id, *instance);
    }
  }

  void before_reload() { exits_.forget_all(); }

  /// A reload gives the instances' NPCs new names.
  void after_reload() {
    for (auto& entry : entries_) entry.second.state.reset();
  }

  void collect() {
    link_owners();
    stop_idling();
    survey();
    for (auto& [id, entry] : entries_) {
      const s_instance_data& instance = *find_instance(id);
      const Timers timers{instance.keep_timer, instance.keep_limit, instance.idle_timer, instance.idle_limit};
      if (entry.timers == timers) continue;
      entry.timers = timers;
      context.records.put(key_of(id), encode(id, instance) + entry.names);
    }
    if (std::exchange(recorded_count_, instance_count) != instance_count) {
      context.records.put(count_key_, Writer().number(1, instance_count));
    }
  }

  /// The instances that this process's start-up has created, and that the records replace.
  std::vector<int32> superseded(World world) const {
    std::vector<int32> ids;
    for (const auto& instance : instances) {
      if (world == World::same || context.records.contains(key_of(instance.first))) ids.push_back(instance.first);
    }
    return ids;
  }

  void restore(Restoration& restoration) {
    restoration.one(count_key_, [](const Key&, const Reader& value) {
      instance_count = std::max(instance_count, value.number<int32>(1, 1, last_instance_id + 1));
    });
    restoration.each(RecordType::instance, [&](const Key& key, const Reader& value) { restore(key, value); });
    std::sort(instance_wait.id.begin(), instance_wait.id.end());
    survey();
    link_owners();
  }

  /// OnInstanceInit has already had its effects, except for NPCs that the scripts have gained since.
  void initialise_new_npcs() {
    for (const int32 id : std::exchange(new_npcs_, {})) {
      if (npc_data* npc = map_id2nd(id)) npc_instanceinit(npc);
    }
  }

 private:
  static constexpr std::size_t most_npcs = 10000;

  using Timers = std::tuple<int32, int64, int32, int64>;

  struct Entry {
    std::optional<e_instance_state> state;
    /// The encoded fields that do not change.
    std::string names = {};
    std::vector<std::string> places = {};
    std::optional<Timers> timers = {};
  };

  struct EarlierNpc {
    int32 source_id;
    int32 id;
  };

  static Key key_of(int32 id) { return {RecordType::instance, {}, std::to_string(id)}; }

  std::string encode(int32 id, const s_instance_data& instance) const {
    Writer value;
    if (const auto kind = instance_db.find(instance.id)) value.text(1, kind->name);
    value.number(2, owners_.mode_of(id, instance)).integer(3, instance.owner_id);
    value.flag(4, instance.state == INSTANCE_IDLE);
    value.number(5, timer_deadline(instance.keep_timer)).number(6, instance.keep_limit);
    return value.number(7, timer_deadline(instance.idle_timer)).number(8, instance.idle_limit).bytes();
  }

  /// The process-local names and ids of the maps and NPCs, which scripts and monsters refer to.
  static std::string encode_names(int32 id, const s_instance_data& instance) {
    Writer value;
    for (const s_instance_map& copy : instance.map) {
      value.message(9, Writer().text(1, map_getmapdata(copy.src_m)->name).text(2, map_getmapdata(copy.m)->name));
      each_npc_on(copy.src_m, [&](npc_data& npc) {
        Writer entry;
        entry.text(1, npc.exname).number(2, block(npc).id - START_NPC_NUM);
        if (const npc_data* own = npc_name2id(name_of_copy(id, block(npc).id).c_str())) {
          entry.number(3, block(*own).id - START_NPC_NUM);
        }
        value.message(10, entry);
      });
    }
    return value.bytes();
  }

  void restore(const Key& key, const Reader& value) {
    const auto id = require_number<int32>(key.name);
    require(key.map.empty() && id > 0 && id <= last_instance_id && instances.count(id) == 0,
            "the instance's id is invalid");
    const std::shared_ptr<s_instance_db> kind = instance_search_db_name(value.text(1, Key::longest_name).c_str());
    require(kind != nullptr, "the instance database no longer has this instance");
    const auto mode = static_cast<e_instance_mode>(value.number(2, 0, IM_MAX - 1));
    auto instance = std::make_shared<s_instance_data>();
    instance->id = kind->id;
    instance->mode = IM_NONE;
    instance->owner_id = value.integer<int32>(3, mode == IM_NONE ? INT32_MIN : 1);
    instance->keep_limit = value.number<uint32>(6);
    instance->idle_limit = value.number<uint32>(8);
    for (const auto& [other_id, other] : instances) {
      require(mode == IM_NONE || owners_.mode_of(other_id, *other) != mode || other->owner_id != instance->owner_id,
              "the owner already has an instance");
    }
    const bool is_queued = value.flag(4);
    const std::int64_t keep_deadline = value.time(5);
    const std::int64_t idle_deadline = value.time(7);
    std::map<std::string, std::string> earlier_maps;
    for (const Reader& entry : value.messages(9, MAX_MAP_PER_SERVER)) {
      earlier_maps[entry.text(1, MAP_NAME_LENGTH - 1)] = entry.text(2, MAP_NAME_LENGTH - 1);
    }
    std::map<std::string, EarlierNpc> earlier_npcs;
    for (const Reader& entry : value.messages(10, most_npcs)) {
      const auto unit_id = [&](std::uint32_t field) {
        return START_NPC_NUM + entry.number<int32>(field, 0, INT32_MAX - START_NPC_NUM);
      };
      earlier_npcs[entry.text(1, NPC_NAME_LENGTH)] = {unit_id(2), unit_id(3)};
    }
    const std::vector<int16> templates = is_queued ? std::vector<int16>() : require_templates(id, *kind);

    instance->regs.vars = i64db_alloc(DB_OPT_RELEASE_DATA);
    instances.emplace(id, instance);
    instance_count = std::max(instance_count, id + 1);
    instance->keep_timer = start_timer(id, keep_deadline);
    if (is_queued) {
      enqueue(id);
    } else {
      add_maps(id, *instance, *kind, templates, earlier_maps);
      if (!kind->nonpc) add_npcs(id, *instance, earlier_npcs);
      instance->idle_timer = start_timer(id, idle_deadline);
      // The players may not come back.
      if (idle_deadline == 0 && instance_startidletimer(instance, id)) awaiting_players_.insert(id);
    }
    owners_.add(id, mode);
    windows_.expect_players();
  }

  static std::vector<int16> require_templates(int32 id, const s_instance_db& kind) {
    std::vector<int16> templates{static_cast<int16>(kind.enter.map)};
    templates.insert(templates.end(), kind.maplist.begin(), kind.maplist.end());
    int32 free_slots = 0;
    for (int32 slot = instance_start; slot < MAX_MAP_PER_SERVER; ++slot) free_slots += ::map[slot].name[0] == '\0';
    const auto needed = static_cast<int32>(templates.size());
    require(needed <= free_slots && max_index + needed <= MAX_MAPINDEX, "the map-server has no room for more maps");
    for (const int16 source : templates) {
      char name[MAP_NAME_LENGTH];
      instance_generate_mapname(source, id, name);
      require(find_map(name) == nullptr, "another instance uses the same map names");
    }
    return templates;
  }

  static int32 start_timer(int32 id, std::int64_t deadline) {
    if (deadline == 0) return INVALID_TIMER;
    return add_timer(std::max(to_tick(deadline), gettick()), timer_function("instance_delete_timer"), id, 0);
  }

  static void enqueue(int32 id) {
    // rAthena's interval between two queued instances.
    constexpr t_tick interval = 60000;
    instance_wait.id.push_back(id);
    if (instance_wait.timer != INVALID_TIMER) return;
    instance_wait.timer = add_timer(gettick() + interval, timer_function("instance_subscription_timer"), 0, 0);
  }

  static void add_maps(int32 id, s_instance_data& instance, const s_instance_db& kind,
                       const std::vector<int16>& templates, const std::map<std::string, std::string>& earlier) {
    instance.state = INSTANCE_BUSY;
    instance.nonpc = kind.nonpc;
    instance.nomapflag = kind.nomapflag;
    for (const int16 source : templates) {
      const auto copy = static_cast<int16>(map_addinstancemap(source, id, kind.nomapflag));
      instance.map.push_back({copy, source});
      const auto name = earlier.find(map_getmapdata(source)->name);
      if (name != earlier.end()) context.renames.add(name->second, map_getmapdata(copy)->name);
    }
  }

  void add_npcs(int32 id, const s_instance_data& instance, const std::map<std::string, EarlierNpc>& earlier) {
    for (const auto& [name, npc] : earlier) {
      const npc_data* source = npc_name2id(name.c_str());
      const int32 source_id = source != nullptr ? block(*source).id : 0;
      if (source_id != npc.source_id) context.renames.add(name_of_copy(id, npc.source_id), name_of_copy(id, source_id));
    }
    for (const s_instance_map& copy : instance.map) {
      each_npc_on(copy.src_m, [&](npc_data& source) {
        npc_data* npc = InstanceExits::copy_npc(source, id, copy.m);
        if (npc == nullptr) return;
        const auto known = earlier.find(source.exname);
        if (known == earlier.end()) {
          new_npcs_.push_back(block(*npc).id);
        } else if (!map_blid_exists(known->second.id)) {
          // Scripts keep the result of `getnpcid` in variables.
          map_deliddb(&block(*npc));
          block(*npc).id = known->second.id;
          map_addiddb(&block(*npc));
        }
      });
    }
  }

  /// rAthena stops the idle timer for a player who comes from another map, which a re-entering player may not do.
  void stop_idling() {
    erase_where(awaiting_players_, [&](auto& id) {
      const s_instance_data* instance = find_instance(id);
      const auto has_players = [](const s_instance_map& copy) { return map_getmapdata(copy.m)->users > 0; };
      if (instance != nullptr && std::any_of(instance->map.begin(), instance->map.end(), has_players)) {
        instance_addusers(id);
      }
      return instance == nullptr || instance->idle_timer == INVALID_TIMER;
    });
  }

  const Key count_key_{RecordType::world, {}, "instance ids"};
  Observer observer_;
  InstanceOwners owners_;
  InstanceExits exits_;
  InstanceWindows windows_;
  std::map<int32, Entry> entries_;
  std::set<int32> awaiting_players_;
  std::vector<int32> new_npcs_;
  int32 recorded_count_ = 0;
};

}  // namespace mesh
