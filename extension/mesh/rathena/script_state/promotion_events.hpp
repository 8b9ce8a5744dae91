// Speeds up the castles' start-up events, which run at a promotion while players wait. They call `donpcevent` hundreds
// of times, and rAthena compares each name with that of every event: 0.3 s with the stock scripts.
#pragma once

#include "../access/wrap.hpp"
#include "../scripts/npc_goods.hpp"
#include "../scripts/script_values.hpp"

namespace mesh {

class PromotionEvents : public Module {
 public:
  void install() override {
    wrap_script_command("donpcevent", [this](ScriptCommand original, script_state* st) -> int32 {
      if (context.stage != Stage::restoring) return original(st);
      const std::string event = script_getstr(st, 2);
      const std::size_t separator = event.find("::");
      if (separator == 0 || separator == std::string::npos || event.size() >= EVENT_NAME_LENGTH) return original(st);
      return push_result(st, run(event.substr(0, separator), lower_case(event.substr(separator + 2))));
    });
  }

  void baseline() override {
    each_npc([this](npc_data& npc) { ids_.emplace(lower_case(npc.exname), block(npc).id); });
  }

 private:
  /// Like rAthena, ignores case and runs every match.
  bool run(const std::string& name, const std::string& label) const {
    std::set<int32> ids;
    if (const npc_data* npc = npc_name2id(name.c_str())) ids.insert(block(*npc).id);
    const auto [first, last] = ids_.equal_range(lower_case(name));
    for (auto entry = first; entry != last; ++entry) ids.insert(entry->second);
    bool has_run = false;
    for (const int32 id : ids) {
      const npc_data* npc = map_id2nd(id);
      if (npc == nullptr || npc->subtype != NPCTYPE_SCRIPT || !begins_with(label, "on")) continue;
      const npc_label_list* found = label_named(*npc, label.c_str());
      if (found == nullptr) continue;
      run_script(npc->u.scr.script, found->pos, 0, id);
      has_run = true;
    }
    return has_run;
  }

  std::unordered_multimap<std::string, int32> ids_;
};

}  // namespace mesh
