// Finds the script files whose start-up events use each other's NPCs or functions. A reload of one would undo or repeat
// that work.
#pragma once

#include "../access/wrap.hpp"
#include "other_shards.hpp"

namespace mesh {

class LinkedFiles {
 public:
  /// `Npcs` wraps the commands that change an NPC itself.
  void install() {
    before_script_commands({"getvariableofnpc"}, [this](script_state* st) {
      if (context.other_shards.is_starting()) note(*st, npc_name2id(script_getstr(st, 3)));
    });
    before_script_commands({"donpcevent"}, [this](script_state* st) {
      if (context.other_shards.is_starting()) note(*st, npc_name2id(npc_of_event(script_getstr(st, 2)).c_str()));
    });
    before_script_commands({"callfunc"}, [this](script_state* st) {
      const npc_data* own = context.other_shards.is_starting() ? map_id2nd(st->oid) : nullptr;
      if (own == nullptr || own->path == nullptr) return;
      const std::string_view name = script_getstr(st, 2);
      for (const FunctionDefinition& function : context.other_shards.npcs().functions()) {
        if (function.name == name) link(own->path, context.other_shards.file_at(function.file));
      }
    });
  }

  /// Call before a script works on `target`, which may be null.
  void note(const script_state& st, const npc_data* target) {
    const npc_data* own = context.other_shards.is_starting() ? map_id2nd(st.oid) : nullptr;
    if (own == nullptr || target == nullptr || own->path == nullptr || target->path == nullptr) return;
    // A duplicate runs the code of its source, and a reload of that source starts the duplicate again.
    if (own->src_id != block(*target).id) link(own->path, target->path);
  }

  /// One of the files that this one is linked to, or null.
  const std::string* partner_of(const std::string& file) const { return find_value(partners_, file); }

 private:
  void link(const std::string& one, const std::string& other) {
    if (one == other) return;
    partners_.emplace(one, other);
    partners_.emplace(other, one);
  }

  std::map<std::string, std::string> partners_;
};

}  // namespace mesh
