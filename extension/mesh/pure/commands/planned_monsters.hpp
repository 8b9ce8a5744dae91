// What the running start-up events have asked other shards to do with monsters.
#pragma once

#include "call.hpp"
#include "unit_id.hpp"

namespace mesh {

/// With these calls, a shard can make its own copy of a monster that does not exist yet.
class PlannedMonsters {
 public:
  struct Monster {
    /// Summons this monster alone.
    Call summon;
    std::vector<Call> edits = {};
    bool is_alive = true;
  };

  /// The position of the number of monsters among the arguments of `monster` or `areamonster`. The event follows it.
  static std::size_t amount_position(std::string_view command) { return command == "monster" ? 5 : 7; }

  /// The seed of one monster of a call. Each has its own, so that it can be copied without the earlier ones.
  static std::uint32_t seed_of(std::uint32_t call_seed, std::uint32_t index) { return call_seed + index; }

  /// `call` is a `monster` or an `areamonster` with a serial and a seed.
  void add(const Call& call, std::int32_t map, std::uint32_t count) {
    Call single = call;
    single.arguments.at(amount_position(call.command)) = Argument::of(1);
    for (std::uint32_t index = 0; index < count; ++index) {
      single.seed = seed_of(call.seed, index);
      monsters_.insert_or_assign(UnitId::on_map(map, std::uint64_t{call.first_serial} + index), Monster{single});
    }
  }

  const Monster* find(std::int64_t id) const {
    const auto found = monsters_.find(id);
    return found != monsters_.end() ? &found->second : nullptr;
  }

  void edit(std::int64_t id, Call call) {
    if (const auto found = monsters_.find(id); found != monsters_.end()) found->second.edits.push_back(std::move(call));
  }

  void kill(std::int64_t id) {
    if (const auto found = monsters_.find(id); found != monsters_.end()) found->second.is_alive = false;
  }

  /// For a monster whose state a copy would not show.
  void forget(std::int64_t id) { monsters_.erase(id); }
  void clear() { monsters_.clear(); }

  /// The ids of a map's living monsters, with any event or with this one.
  std::vector<std::int64_t> living_on(std::int32_t map, const std::optional<std::string>& event = {}) const {
    std::vector<std::int64_t> ids;
    for (auto entry = monsters_.lower_bound(UnitId::on_map(map, 0));
         entry != monsters_.end() && UnitId::map_of(entry->first) == map; ++entry) {
      if (entry->second.is_alive && (!event || *event == event_of(entry->second.summon))) ids.push_back(entry->first);
    }
    return ids;
  }

 private:
  static std::string_view event_of(const Call& summon) {
    const std::size_t position = amount_position(summon.command) + 1;
    return position < summon.arguments.size() ? std::string_view(summon.arguments[position].text) : "";
  }

  std::map<std::int64_t, Monster> monsters_;
};

}  // namespace mesh
