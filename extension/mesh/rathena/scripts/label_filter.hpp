// Limits an event that rAthena runs for all NPCs to some of them.
#pragma once

#include "other_shards.hpp"

namespace mesh {

/// While it exists, only the chosen NPCs start at the label. Guests never do.
class LabelFilter {
 public:
  enum class Npcs { all, with_map, without_map };

  LabelFilter(std::string label, Npcs npcs) : label_(std::move(label)), npcs_(npcs), outer_(innermost_) {
    innermost_ = this;
  }
  LabelFilter(const LabelFilter&) = delete;
  LabelFilter& operator=(const LabelFilter&) = delete;
  ~LabelFilter() { innermost_ = outer_; }

  static void run(const std::string& label, Npcs npcs) {
    const LabelFilter filter(label, npcs);
    npc_event_doall(label.c_str());
  }

  static bool excludes(const npc_data& npc, int32 position) {
    if (innermost_ == nullptr) return false;
    const Npcs own = is_mapless(npc) ? Npcs::without_map : Npcs::with_map;
    if (!is_guest(npc) && (innermost_->npcs_ == Npcs::all || innermost_->npcs_ == own)) return false;
    for (int32 index = 0; index < npc.u.scr.label_list_num; ++index) {
      const auto& label = npc.u.scr.label_list[index];
      if (label.pos == position && strcmpi(label.name, innermost_->label_.c_str()) == 0) return true;
    }
    return false;
  }

 private:
  static inline const LabelFilter* innermost_ = nullptr;

  std::string label_;
  Npcs npcs_;
  const LabelFilter* outer_;
};

}  // namespace mesh
