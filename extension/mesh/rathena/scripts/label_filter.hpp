// Limits an event that rAthena runs for all NPCs to some of them.
#pragma once

#include "other_shards.hpp"

namespace mesh {

/// While it exists, only the chosen NPCs start at the label. Guests never do.
class LabelFilter {
 public:
  enum class Npcs { all, with_map, without_map };

  LabelFilter(std::string label, Npcs npcs) : label_(std::move(label)), npcs_(npcs) {}

  static void run(const std::string& label, Npcs npcs) {
    const LabelFilter filter(label, npcs);
    npc_event_doall(label.c_str());
  }

  static bool excludes(const npc_data& npc, int32 position) {
    if (innermost_ == nullptr) return false;
    const Npcs own = is_mapless(npc) ? Npcs::without_map : Npcs::with_map;
    if (!is_guest(npc) && (innermost_->npcs_ == Npcs::all || innermost_->npcs_ == own)) return false;
    const char* name = innermost_->label_.c_str();
    return find_label(npc, [&](auto& label) { return label.pos == position && strcmpi(label.name, name) == 0; });
  }

 private:
  static inline const LabelFilter* innermost_ = nullptr;

  std::string label_;
  Npcs npcs_;
  const ScopedValue<const LabelFilter*> in_force_{innermost_, this};
};

}  // namespace mesh
