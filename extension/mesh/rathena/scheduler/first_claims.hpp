// Claims the variables of this shard's own NPCs in advance, so that their scripts do not wait even the first time.
#pragma once

#include "run_locks.hpp"
#include "variable_plans.hpp"

namespace mesh {

class FirstClaims {
 public:
  FirstClaims(RunLocks& locks, VariablePlans& plans) : locks_(locks), plans_(plans) {}

  /// Reads a few NPCs at a time.
  void scan() {
    if (!context.relay.is_ready() || !context.other_shards.exist() || locks_.is_cut_off()) return;
    if (locks_.take_loss()) list_npcs();
    const Budget budget(slice);
    for (; !unread_.empty() && !budget.spent(); unread_.pop_back()) {
      const npc_data* npc = map_id2nd(unread_.back());
      if (npc != nullptr && has_code(*npc) && plans_.names_variables(*npc->u.scr.script)) {
        locks_.claim_free(VariablePlans::of_npc(*npc).names);
      }
    }
    if (!unread_.empty()) keep_awake();
    locks_.send_free_claims();
  }

 private:
  static constexpr std::chrono::milliseconds slice{4};

  void list_npcs() {
    unread_.clear();
    std::map<int32, bool> is_own_map;
    std::unordered_set<const script_code*> listed;
    each_npc([&](const npc_data& npc) {
      const int32 map_id = block(npc).m;
      if (map_id < 0 || map_id >= instance_start || !has_code(npc)) return;
      const auto [known, is_new] = is_own_map.try_emplace(map_id);
      if (is_new) known->second = !OtherShards::is_template(map_id);
      if (known->second && listed.insert(npc.u.scr.script).second) unread_.push_back(block(npc).id);
    });
  }

  RunLocks& locks_;
  VariablePlans& plans_;
  std::vector<int32> unread_;
};

}  // namespace mesh
