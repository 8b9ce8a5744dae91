// Loads the NPCs of other shards that this shard's duplicates and spawn lines need, as guests.
#pragma once

#include <fstream>
#include <iterator>

#include "guest_npcs.hpp"

namespace mesh {

/// rAthena reads a changed text of such an NPC's file, in which the NPC has no map. The NPC therefore loads at its
/// usual turn, also in a reload, and its duplicates run their OnInit with all others.
class SplitDuplicates {
 public:
  void install() {
    if (context.other_shards.are_expected()) {
      replace_file = Hook<decltype(replace_file)>::bind([this](const char* path) { return open(path); });
    }
  }

  /// Call after scripts were loaded.
  void settle() {
    mark();
    const std::set<std::string> names = std::exchange(unsettled_, {});
    const auto adopt = [names] {
      for (const std::string& name : names) {
        npc_data* npc = npc_name2id(name.c_str());
        if (npc != nullptr && is_guest(*npc)) GuestNpcs::prepare(*npc);
      }
    };
    // After a reload, the shared variables must settle first.
    playing() ? run_later(0, adopt) : adopt();
  }

  /// Makes guests of the NPCs that were loaded since the last call.
  void mark() {
    if (unmarked_.empty()) return;
    for (const std::string& name : std::exchange(unmarked_, {})) {
      const npc_data* npc = npc_name2id(name.c_str());
      if (npc == nullptr || block(*npc).m >= 0) continue;
      context.guest_ids.insert(block(*npc).id);
      unsettled_.insert(name);
    }
  }

  /// Whether the NPC has a duplicate on another map.
  static bool has_duplicates(const std::string& name) {
    const NpcIndex& index = context.other_shards.npcs();
    const NpcDefinition* definition = index.find(name);
    for (std::size_t number = 0; definition != nullptr && !definition->map.empty() && number < index.size(); ++number) {
      const NpcDefinition& other = *index.at(number);
      if (other.source == name && other.map != definition->map) return true;
    }
    return false;
  }

 private:
  FILE* open(const char* path) {
    const auto listed = std::find(npc_src_files.begin(), npc_src_files.end(), path);
    if (listed == npc_src_files.end()) return nullptr;
    const auto file = static_cast<std::uint32_t>(listed - npc_src_files.begin());
    const ScopedValue plain_files(replace_file, nullptr);
    if (!std::exchange(is_observing_, true)) on_script_start([this](script_state& st) { started(st); });
    const FarSources& sources = context.other_shards.far_sources();
    // A single file that is loaded later may be the first to need them.
    if (playing()) {
      for (const std::string& name : sources.earlier_guests_of(file)) context.guests.load(name);
    }
    if (!sources.changes(file)) return nullptr;
    std::ifstream stream(path, std::ios::binary);
    const std::string text(std::istreambuf_iterator<char>(stream), {});
    unmarked_.insert(sources.guests_in(file).begin(), sources.guests_in(file).end());
    return file_with(sources.rewritten(file, text), path);
  }

  static FILE* file_with(const std::string& text, const char* path) {
    const int descriptor = memfd_create("script", MFD_CLOEXEC);
    const bool is_written = pwrite(descriptor, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size());
    if (FILE* file = is_written ? fdopen(descriptor, "rb") : nullptr) return file;
    if (descriptor >= 0) close(descriptor);
    ShowError("athena-mesh: the duplicates of the NPCs in '%s' are lost: no file can be created in memory.\n", path);
    return nullptr;
  }

  /// The original runs the start-up events on its own shard.
  void started(script_state& st) {
    mark();
    const npc_data* npc = st.rid == 0 && context.guest_ids.count(st.oid) > 0 ? map_id2nd(st.oid) : nullptr;
    if (npc == nullptr || npc->subtype != NPCTYPE_SCRIPT) return;
    for (int32 index = 0; index < npc->u.scr.label_list_num; ++index) {
      const auto& label = npc->u.scr.label_list[index];
      if (label.pos == st.pos && GuestNpcs::is_run_for_all(lower_case(label.name))) st.state = END;
    }
  }

  std::set<std::string> unmarked_;
  std::set<std::string> unsettled_;
  bool is_observing_ = false;
};

}  // namespace mesh
