// Enters other shards' instances into rAthena's tables, so that its own rules and windows apply to them.
#pragma once

#include "instance_lists.hpp"

namespace mesh {

/// A mirror is an instance without maps. The names of its maps get an index, as do the ordinary maps of other shards.
class InstanceMirrors {
 public:
  /// Asks the shard of an instance to destroy it.
  using Destroyer = std::function<void(int32 id, const InstanceOwner&)>;

  explicit InstanceMirrors(Destroyer destroyer) : destroyer_(std::move(destroyer)) {}

  /// Half of the free indexes stay for this shard's own instances.
  void baseline() { free_indexes_ = (MAX_MAPINDEX - max_index) / 2; }

  /// With `are_new`, an instance that was unknown has just been created.
  void follow(const std::map<int32, InstanceLists::Entry>& listed, bool are_new) {
    pass_on_destruction();
    for (const auto& [id, owner] : std::map(owners_)) {
      const auto entry = listed.find(id);
      if (entry == listed.end() || !matches(*find_instance(id), *entry->second.instance)) remove(id);
    }
    erase_where(destroyed_, [&](auto& id) { return gettick() >= id.second; });
    for (const auto& [id, entry] : listed) {
      const bool is_new = owners_.count(id) == 0;
      if (is_new && (instances.count(id) > 0 || destroyed_.count(id) > 0 || !add(id, *entry.instance))) continue;
      name_maps(id, *entry.list);
      context.far_instances[id].is_trusted = entry.is_trusted;
      update(id, *entry.instance, is_new && are_new);
    }
  }

  /// rAthena destroys a mirror for the button in the window, and when its owner breaks up.
  void pass_on_destruction() {
    const auto is_gone = [](const auto& mirror) { return instances.count(mirror.first) == 0; };
    for (auto gone = owners_.end(); (gone = std::find_if(owners_.begin(), owners_.end(), is_gone)) != owners_.end();) {
      destroy(gone->first);
    }
  }

  /// Also on its own shard. If that refuses, the mirror returns.
  void destroy(int32 id) {
    const InstanceOwner owner = owners_.extract(id).mapped();
    destroyer_(id, owner);
    destroyed_[id] = gettick() + wait_for_destruction;
    remove(id);
  }

 private:
  static constexpr t_tick wait_for_destruction = 3000;

  static bool matches(const s_instance_data& mirror, const ListedInstance& listed) {
    return mirror.id == listed.kind && mirror.mode == listed.mode && mirror.owner_id == listed.owner;
  }

  bool add(int32 id, const ListedInstance& listed) {
    const auto mode = static_cast<e_instance_mode>(listed.mode);
    if (!instance_db.exists(listed.kind) || id > InstanceOwner::highest_instance_id(mode)) return false;
    auto mirror = std::make_shared<s_instance_data>();
    mirror->id = listed.kind;
    mirror->state = INSTANCE_BUSY;
    mirror->mode = mode;
    mirror->owner_id = listed.owner;
    mirror->regs.vars = i64db_alloc(DB_OPT_RELEASE_DATA);
    owners_[id] = InstanceOwner::of(*mirror);
    instances.emplace(id, std::move(mirror));
    return true;
  }

  void remove(int32 id) {
    for (auto& [source, copy] : context.far_instances[id].maps) release(copy);
    context.far_instances.erase(id);
    owners_.erase(id);
    s_instance_data* mirror = find_instance(id);
    if (mirror == nullptr) return;
    // rAthena crashes on an owner that is not loaded, and on a kind that a reload has removed.
    if (InstanceOwner::of(*mirror).instance() != id) mirror->mode = IM_NONE;
    if (!instance_db.exists(mirror->id) && !instance_db.empty()) mirror->id = instance_db.begin()->first;
    instance_destroy(id);
  }

  static void update(int32 id, const ListedInstance& listed, bool is_created) {
    s_instance_data& mirror = *find_instance(id);
    const bool has_new_limit = std::exchange(mirror.keep_limit, listed.keep_limit) != listed.keep_limit;
    const bool has_new_idle_limit = std::exchange(mirror.idle_limit, listed.idle_limit) != listed.idle_limit;
    const InstanceOwner owner = InstanceOwner::of(mirror);
    const std::optional<int32> noted = owner.instance();
    const bool is_linked = noted == id;
    if (!noted || (!is_linked && instances.count(*noted) > 0)) return;
    if (!is_linked) {
      owner.set_instance(id);
      for (map_session_data* member : owner.local_members()) member->instance_mode = owner.mode;
    }
    if (is_created) clif_instance_create(id, 1);
    if (!is_linked || has_new_limit || (has_new_idle_limit && listed.idle_limit != 0)) {
      clif_instance_status(id, listed.keep_limit, listed.idle_limit);
    } else if (has_new_idle_limit) {
      clif_instance_changestatus(id, IN_NOTIFY, 0);
    }
  }

  /// The names change when another process takes the instance over. rAthena forgets addresses with the char-link.
  void name_maps(int32 id, const InstanceList& list) {
    FarInstance& far = context.far_instances[id];
    far.gate = list.gate;
    const std::shared_ptr<s_instance_db> kind = instance_db.find(find_instance(id)->id);
    if (kind == nullptr) return;
    const uint16 gate = remote_map_index(list.gate);
    const std::optional<MapAddress> address = gate != 0 ? address_of_map(gate) : std::nullopt;
    std::vector<int16> sources = kind->maplist;
    sources.insert(sources.begin(), static_cast<int16>(kind->enter.map));
    for (const int16 source : sources) {
      const auto number = list.templates.find(map_getmapdata(source)->name);
      if (number == list.templates.end()) continue;
      char name[MAP_NAME_LENGTH];
      instance_generate_mapname(number->second, id, name);
      FarInstance::Map& copy = far.maps[number->first];
      if (copy.name != name) release(copy);
      copy.name = name;
      if (copy.index == 0) reserve(copy);
      if (copy.index != 0 && address) map_setipport(copy.index, address->ip, address->port);
    }
  }

  void reserve(FarInstance::Map& copy) {
    // rAthena keeps the name of a removed map, which then leads to the next map with that index.
    const uint16 known = mapindex_name2idx(copy.name.c_str(), nullptr);
    const bool is_local = known != 0 && map_mapindex2mapid(known) >= 0 && copy.name == mapindex_id2name(known);
    if (is_local || free_indexes_ <= 0 || max_index >= MAX_MAPINDEX) return;
    copy.index = static_cast<uint16>(mapindex_addmap(-1, copy.name.c_str()));
    free_indexes_ -= copy.index != 0;
  }

  void release(FarInstance::Map& copy) {
    if (copy.index == 0) return;
    if (const auto address = address_of_map(copy.index)) map_eraseipport(copy.index, address->ip, address->port);
    mapindex_removemap(std::exchange(copy.index, 0));
    ++free_indexes_;
  }

  Destroyer destroyer_;
  /// Of each mirror.
  std::map<int32, InstanceOwner> owners_;
  /// Until when each may still be listed.
  std::map<int32, t_tick> destroyed_;
  int32 free_indexes_ = 0;
};

}  // namespace mesh
