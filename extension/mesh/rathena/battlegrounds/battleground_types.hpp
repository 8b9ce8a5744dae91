// rAthena loads a battleground only on the shard that has all of its maps. That shard describes it to the others.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// An adopted battleground has no queue here, but rAthena can check an application for it.
class BattlegroundTypes {
 public:
  void install() {
    context.relay.on(Topic::battlegrounds, [this](const RelayMessage& message) {
      for (const Reader& entry : Reader(message.body).messages(1, most_types)) adopt(entry);
    });
  }

  /// Call before any message has arrived.
  static void publish() {
    std::map<uint32, Writer> sorted;
    for (const auto& [id, type] : battleground_db) sorted[id] = encode(*type);
    Writer list;
    for (const auto& [id, entry] : sorted) list.message(1, entry);
    context.relay.publish(Topic::battlegrounds, "battlegrounds", list.bytes());
  }

 private:
  static constexpr std::size_t most_types = 200;
  static constexpr std::size_t most_locations = 100;
  static constexpr uint32 longest_delay = 3600;

  static Writer encode(const s_battleground_type& type) {
    Writer value;
    value.number(1, type.id).text(2, type.name.c_str()).number(3, type.required_players).number(4, type.max_players);
    value.number(5, type.min_lvl).number(6, type.max_lvl).number(7, type.deserter_time);
    value.number(8, std::min(type.start_delay, longest_delay))
        .flag(9, type.solo)
        .flag(10, type.party)
        .flag(11, type.guild);
    for (const int32 job : type.job_restrictions) value.message(12, Writer().number(1, job));
    for (const s_battleground_map& location : type.maps) value.element(13, mapindex_id2name(location.mapindex));
    return value;
  }

  void adopt(const Reader& value) {
    auto type = std::make_shared<s_battleground_type>();
    type->id = value.number<int32>(1);
    type->name = value.text(2, NAME_LENGTH);
    type->required_players = value.number<int32>(3);
    type->max_players = value.number<int32>(4);
    type->min_lvl = value.number<int32>(5);
    type->max_lvl = value.number<int32>(6);
    type->deserter_time = value.number<uint32>(7);
    type->start_delay = value.number<uint32>(8, 0, longest_delay);
    type->solo = value.flag(9);
    type->party = value.flag(10);
    type->guild = value.flag(11);
    for (const Reader& job : value.messages(12, CLASS_COUNT)) type->job_restrictions.push_back(job.number<int32>(1));
    for (const std::string_view name : value.elements(13, most_locations)) {
      const uint16 index = name.size() < MAP_NAME_LENGTH ? mapindex_name2idx(std::string(name).c_str(), nullptr) : 0;
      require(index != 0, "a battleground's map is unknown");
      type->maps.emplace_back().mapindex = index;
    }
    const auto namesake = bg_search_name(type->name.c_str());
    const bool is_own = battleground_db.exists(type->id) && adopted_.count(type->id) == 0;
    if (is_own || (namesake != nullptr && namesake->id != type->id)) return;
    require(adopted_.size() < most_types, "other shards have 200 battlegrounds");
    adopted_.insert(type->id);
    battleground_db.put(type->id, type);
  }

  std::set<int32> adopted_;
};

}  // namespace mesh
