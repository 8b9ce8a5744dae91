// Ids for the monsters that a start-up event summons. Such an event cannot wait for the shard of the monsters' map.
#pragma once

#include <map>
#include <set>
#include <string>

#include "../base/fingerprint.hpp"
#include "unit_id.hpp"

namespace mesh {

/// The ids follow from the NPC, the map and the order of the calls, so every shard and every start gets the same ones.
class PromisedIds {
 public:
  /// Returns the serial of the first of `count` monsters, for `UnitId::on_map`. It is never 0.
  std::uint32_t promise(const std::string& npc, std::int32_t map, std::uint32_t count) {
    std::uint64_t& earlier = counts_[{npc, map}];
    const std::uint64_t serial = Fingerprint().add_text(npc).value() % UnitId::per_map + earlier;
    earlier += count;
    return static_cast<std::uint32_t>(serial % UnitId::per_map + UnitId::per_map);
  }

  /// Before the start-up events run again.
  void restart() { counts_.clear(), unread_.clear(); }

  /// On the map's shard, where an older monster may have the promised id.
  void note_summoned(std::int32_t promised, std::int32_t id) {
    if (id == promised) {
      replacements_.erase(promised);
    } else {
      replacements_[promised] = id;
    }
  }

  std::int64_t actual(std::int64_t id) const {
    const auto found = replacements_.find(id);
    return found != replacements_.end() ? found->second : id;
  }

  /// A script has asked about the monster in vain, so its further edits could be computed from wrong values.
  void note_unread(std::int64_t id) { unread_.insert(id); }
  bool is_unread(std::int64_t id) const { return unread_.count(id) > 0; }

 private:
  std::map<std::pair<std::string, std::int32_t>, std::uint64_t> counts_;
  std::map<std::int64_t, std::int32_t> replacements_;
  std::set<std::int64_t> unread_;
};

}  // namespace mesh
