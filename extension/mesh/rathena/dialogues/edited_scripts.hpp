// Finds out whether a running script differs from the one that a deploy has put on the disk.
#pragma once

#include "../../pure/reloads/reload_request.hpp"
#include "../scripts/npc_directory.hpp"
#include "../scripts/other_shards.hpp"
#include "../scripts/outlooks.hpp"

namespace mesh {

/// It reads each file once, so make a new one for each deploy.
class EditedScripts {
 public:
  EditedScripts() = default;
  /// For a reload in place of these files.
  explicit EditedScripts(std::vector<std::string> reloaded) : reloaded_(std::move(reloaded)) {}

  /// Whether the NPC, or a function that the script is inside of, has been edited or removed. A reload also ends the
  /// sleeping scripts of unchanged NPCs.
  bool contains(const script_state& st) {
    const npc_data* npc = map_id2nd(st.oid);
    if (npc != nullptr && template_of(*npc) != nullptr) npc = template_of(*npc);
    if (npc != nullptr && npc->src_id != 0) npc = map_id2nd(npc->src_id);
    const NpcDefinition* definition = npc != nullptr ? context.other_shards.npcs().find(npc->exname) : nullptr;
    if (definition != nullptr) {
      const bool sleeps = st.sleep.timer != INVALID_TIMER;
      if (sleeps && ReloadRequest::names(reloaded_, context.other_shards.file_of(*definition))) return true;
      const NpcDefinition* next = on_disk(definition->file).find(definition->name);
      if (next == nullptr || next->digest != definition->digest) return true;
    }
    const std::vector<ScriptFrame> frames = frames_of(st);
    return std::any_of(frames.begin(), frames.end() - 1, [this](const ScriptFrame& frame) { return has(frame.code); });
  }

 private:
  bool has(const script_code* code) {
    const auto [known, is_new] = functions_.try_emplace(code, false);
    if (!is_new) return known->second;
    for (const FunctionDefinition& function : context.other_shards.npcs().functions()) {
      if (strdb_get(script_get_userfunc_db(), function.name.c_str()) != code) continue;
      const std::vector<FunctionDefinition>& next = on_disk(function.file).functions();
      known->second = std::none_of(next.begin(), next.end(), [&](const FunctionDefinition& other) {
        return other.name == function.name && other.digest == function.digest;
      });
    }
    return known->second;
  }

  const NpcIndex& on_disk(std::uint32_t file) {
    const auto [entry, is_new] = files_.try_emplace(file);
    if (is_new) entry->second.add_file(file, read_script_file(context.other_shards.file_at(file)));
    return entry->second;
  }

  std::vector<std::string> reloaded_;
  std::map<std::uint32_t, NpcIndex> files_;
  std::map<const script_code*, bool> functions_;
};

}  // namespace mesh
