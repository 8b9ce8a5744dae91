// What a shard must know about other shards' maps before it sends a player there.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// Whether the world has the map on another shard. This is known before any shard runs.
inline bool is_listed_elsewhere(uint16 index) {
  return std::count(context.other_maps.begin(), context.other_maps.end(), index) > 0;
}

/// rAthena forgets where other maps are when it loses its link, and learns it again from the bridge.
inline bool awaits_addresses() { return playing() && !(chrif_isconnected() && context.relay.is_ready()); }

/// The index of a map that another shard serves, or 0.
inline uint16 remote_map_index(const std::string& name) {
  if (name.empty() || name.size() >= MAP_NAME_LENGTH_EXT) return 0;
  const uint16 index = mapindex_name2idx(name.c_str(), nullptr);
  if (index == 0 || map_mapindex2mapid(index) >= 0) return 0;
  return address_of_map(index) || (awaits_addresses() && is_listed_elsewhere(index)) ? index : 0;
}

struct MapRules {
  bool forbids_warp_to = false;
  bool forbids_saving = false;
  bool is_airship_destination = false;
  std::vector<std::uint16_t> barred_jobs;

  bool admits(map_session_data& sd) const {
    if (std::find(barred_jobs.begin(), barred_jobs.end(), sd.status.class_) == barred_jobs.end()) return true;
    return pc_get_group_level(&sd) > job_db.find(sd.status.class_)->noenter_map.group_lv;
  }
};

class RemoteMaps : public Module {
 public:
  /// rAthena's last map slot, which no player enters.
  static constexpr int16 spare_slot = MAX_MAP_PER_SERVER - 1;

  /// A map that no shard has described has no restrictions.
  static MapRules rules_of(const std::string& name) {
    for (const auto& [server, shard] : published_) {
      if (const auto found = shard.maps.find(name); found != shard.maps.end()) return found->second;
    }
    return {};
  }

  /// Whether a map-server that receives relay messages has described the map as its own.
  static bool is_served(const std::string& name) { return server_of(name) != 0; }

  /// The map-server that has, or 0.
  static std::uint32_t server_of(const std::string& name) {
    for (const auto& [server, shard] : published_) {
      if (shard.maps.count(name) > 0) return server;
    }
    return 0;
  }

  static bool is_serving(std::uint32_t server) { return published_.count(server) > 0; }

  /// The other shards' map-servers, each by a map that its successors have too.
  static std::map<std::string, std::uint32_t> servers() {
    std::map<std::string, std::uint32_t> found;
    for (const auto& [server, shard] : published_) {
      const auto is_far = [](const auto& entry) { return find_map(entry.first) == nullptr; };
      const auto first = std::find_if(shard.maps.begin(), shard.maps.end(), is_far);
      if (first != shard.maps.end()) found[first->first] = server;
    }
    return found;
  }

  /// Whether a map-server other than `source` has.
  static bool is_served_by_other(const std::string& name, std::uint32_t source) {
    return std::any_of(published_.begin(), published_.end(),
                       [&](const auto& entry) { return entry.first != source && entry.second.maps.count(name) > 0; });
  }

  /// Whether a class 0 host has described the map as its own.
  static bool is_operators(const std::string& name) {
    return std::any_of(published_.begin(), published_.end(), [&](const auto& entry) {
      return entry.second.trust_class == 0 && entry.second.maps.count(name) > 0;
    });
  }

  /// The spare slot, dressed up as a map of another shard until the next call.
  static int16 placeholder(const std::string& name) {
    map_data& spare = *map_getmapdata(spare_slot);
    if (spare.cell != nullptr) return spare_slot;
    safestrncpy(spare.name, name.c_str(), sizeof spare.name);
    spare.initMapFlags();
    spare.setMapFlag(MF_NOWARPTO, rules_of(name).forbids_warp_to);
    return spare_slot;
  }

  /// A forked map-server would also announce its empty slots.
  void sent_frame(Frame& frame) override {
    constexpr std::size_t header = 4;
    if (frame.command() != command::own_maps || instance_start == 0) return;
    const std::size_t entry = (frame.size() - header) / instance_start;
    std::size_t size = header;
    for (int32 id = 0; id < instance_start; ++id) {
      if (::map[id].cell == nullptr) continue;
      memmove(frame.data() + size, frame.data() + header + id * entry, entry);
      size += entry;
    }
    frame.set(2, static_cast<std::uint32_t>(size), 2);
    frame.truncate(size);
  }

  void install() override {
    context.relay.on(Topic::hello, [](const RelayMessage&) { published_.clear(); });
    context.relay.on(Topic::map_rules, [](const RelayMessage& message) {
      published_.erase(message.source);
      if (message.route != Route::shard || message.body.empty()) return;
      published_[message.source] = {decode(message.body), message.trust_class};
    });
  }

  void scan(const Budget&) override {
    const t_tick interval = context.has_new_map_flags ? shortest_interval : longest_interval;
    if (published_at_ && gettick() - *published_at_ < interval) return;
    published_at_ = gettick();
    context.has_new_map_flags = false;
    context.relay.publish(Topic::map_rules, "map rules", encode());
  }

 private:
  /// The rules of a thousand maps take milliseconds. Without new flags, only a reload of the jobs changes them.
  static constexpr t_tick shortest_interval = 3000;
  static constexpr t_tick longest_interval = 30000;

  struct Shard {
    std::map<std::string, MapRules> maps;
    std::uint8_t trust_class = 0;
  };

  static std::string encode() {
    std::vector<uint16> restricted;
    for (const auto& [job, definition] : job_db) {
      if (definition->noenter_map.zone != 0) restricted.push_back(job);
    }
    std::sort(restricted.begin(), restricted.end());
    Writer value;
    for (int32 id = 0; id < map_num; ++id) {
      map_data& local = *map_getmapdata(id);
      if (local.cell == nullptr || local.instance_id != 0) continue;
      Writer rules;
      rules.flag(2, local.getMapFlag(MF_NOWARPTO) != 0).flag(3, local.getMapFlag(MF_NOSAVE) != 0);
      rules.flag(5, local.getMapFlag(MF_PRIVATEAIRSHIP_DESTINATION) != 0);
      for (const uint16 job : restricted) {
        if (!pc_job_can_entermap(static_cast<e_job>(job), id, 0)) rules.message(4, Writer().number(1, job));
      }
      value.message(1, rules.text(1, local.name));
    }
    // Calls to these are answered too.
    for (const std::string& name : context.missing_maps) value.message(1, Writer().text(1, name));
    return value.bytes();
  }

  static std::map<std::string, MapRules> decode(std::string_view body) {
    std::map<std::string, MapRules> maps;
    for (const Reader& entry : Reader(body).messages(1, MAX_MAP_PER_SERVER)) {
      MapRules& rules = maps[entry.text(1, MAP_NAME_LENGTH)] = {entry.flag(2), entry.flag(3), entry.flag(5), {}};
      for (const Reader& job : entry.messages(4, CLASS_COUNT)) {
        rules.barred_jobs.push_back(job.number<std::uint16_t>(1));
        require(job_db.exists(rules.barred_jobs.back()), "a job is not in the job database");
      }
    }
    return maps;
  }

  static inline std::map<std::uint32_t, Shard> published_;
  std::optional<t_tick> published_at_;
};

}  // namespace mesh
