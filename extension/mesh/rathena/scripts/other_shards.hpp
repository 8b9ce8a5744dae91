// What this map-server knows about the maps and NPCs of other shards.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/scripts/far_sources.hpp"
#include "../../pure/scripts/npc_index.hpp"
#include "../access/wrap.hpp"
#include "npc_goods.hpp"
#include "script_files.hpp"
#include "script_values.hpp"

namespace mesh {

/// All shards read the same script files, so the files tell where each NPC is.
class OtherShards {
 public:
  /// Stays true while the other shards are away.
  bool exist() const { return exist_; }

  /// Also true before the first of them has started.
  bool are_expected() const { return exist_ || are_announced_; }

  /// Whether OnInit or another start-up event may be running. NPCs without a map run those on every shard.
  bool is_starting() const { return !playing() || is_reloading_; }

  /// The name of a valid map that this process has not loaded, or nothing.
  static std::optional<std::string> foreign_map(const std::string& name) {
    const std::string bare = name.substr(0, name.rfind(".gat"));
    if (bare.empty() || bare.size() >= MAP_NAME_LENGTH || find_map(bare) != nullptr) return std::nullopt;
    const auto index = mapindex_name2idx(bare.c_str(), nullptr);
    if (index == 0) return std::nullopt;
    return mapindex_id2name(index);
  }

  /// A map by which other shards can address this one, whichever map-server serves it.
  static std::string own_map() {
    for (const int16 id : context.own_maps) {
      if (!is_template(id)) return ::map[id].name;
    }
    return {};
  }

  /// Every shard loads the maps that instances copy.
  static bool is_template(int32 map_id) {
    for (const auto& [id, instance] : instance_db) {
      const auto& others = instance->maplist;
      if (instance->enter.map == map_id || std::count(others.begin(), others.end(), map_id) > 0) return true;
    }
    return false;
  }

  const NpcIndex& npcs() {
    if (!index_) read_files();
    return *index_;
  }

  /// Call in a fork that knows its script files. It shares the template's index, unless the files differ.
  void check_inherited_index() {
    far_sources_.reset();
    if (index_ && !adopt_index()) index_.reset();
  }

  const FarSources& far_sources() {
    const auto is_far = [](const std::string& name) { return foreign_map(name).has_value(); };
    if (!far_sources_) far_sources_.emplace(npcs(), is_far);
    return *far_sources_;
  }

  /// Stands for the deployed databases and settings, from which OnInit may compute values.
  static std::uint64_t data_checksum() {
    const char* digest = getenv("ATHENA_MESH_DATA");
    return digest != nullptr ? Fingerprint().add_text(digest).value() : 0;
  }

  /// The same on all shards that have the same scripts, databases and settings. Never 0.
  std::uint64_t scripts_checksum() {
    npcs();
    return (checksum_ + data_checksum()) | 1;
  }

  /// Null unless the NPC stands on a map that this process has not loaded.
  const NpcDefinition* foreign_npc(const std::string& name) {
    const NpcDefinition* definition = npcs().find(name);
    return definition != nullptr && foreign_map(definition->map) ? definition : nullptr;
  }

  /// Whether a script file differs from the text that was loaded.
  bool are_files_edited() {
    npcs();
    std::uint64_t sum = 0;
    for (const std::string& file : files_) sum += digest_of(read_script_file(file));
    return sum != checksum_;
  }

  const std::string& file_at(std::uint32_t number) const { return files_.at(number); }
  const std::string& file_of(const NpcDefinition& definition) const { return files_.at(definition.file); }

  /// The definition from its second field on. Throws `BadRecord`.
  std::string text_of(const NpcDefinition& definition) const {
    const std::string file = read_script_file(file_of(definition));
    const std::string text = file.substr(std::min<std::size_t>(definition.start, file.size()), definition.length);
    require(NpcIndex::digest_of(text) == definition.digest, "its script file has changed since it was loaded");
    return text;
  }

  /// The char-server has announced maps.
  void look_for_maps() {
    for (uint16 index = 1; index < MAX_MAPINDEX && !exist_; ++index) exist_ = address_of_map(index).has_value();
  }

  void begin_reload() {
    is_reloading_ = true;
    far_sources_.reset();
    index_.reset();
  }

  void end_reload() {
    is_reloading_ = false;
    npcs();
  }

 private:
  /// Of the node's own script, which differs between shards.
  static constexpr std::uint64_t no_digest = 0;

  static std::uint64_t digest_of(const std::string& file) {
    const bool is_nodes_own = std::string_view(file).substr(0, 1000).find("-\tscript\tMeshShops\t") != file.npos;
    return is_nodes_own ? no_digest : Fingerprint().add_text(file).value();
  }

  /// Whether the template's index fits this process's files.
  bool adopt_index() {
    if (npc_src_files.size() != digests_.size()) return false;
    files_ = npc_src_files;
    for (std::uint32_t number = 0; number < files_.size(); ++number) {
      const std::string text = read_script_file(files_[number]);
      if (digest_of(text) != digests_[number]) return false;
      if (digests_[number] == no_digest && !index_->replace_code(number, text)) return false;
    }
    return true;
  }

  void read_files() {
    index_.emplace();
    files_ = npc_src_files;
    digests_.clear();
    checksum_ = 0;
    for (std::uint32_t number = 0; number < files_.size(); ++number) {
      const std::string text = read_script_file(files_[number]);
      index_->add_file(number, text);
      checksum_ += digests_.emplace_back(digest_of(text));
    }
  }

  std::optional<NpcIndex> index_;
  std::optional<FarSources> far_sources_;
  std::vector<std::string> files_;
  std::vector<std::uint64_t> digests_;
  std::uint64_t checksum_ = 0;
  bool exist_ = false;
  const bool are_announced_ = getenv("ATHENA_MESH_OTHER_SHARDS") != nullptr;
  bool is_reloading_ = false;
};

/// `getnpcid` gives an NPC of another shard this id plus its number in the index. Real ids stay below.
inline constexpr std::int64_t first_foreign_npc_id = 2000000000;

inline bool is_guest(const npc_data& npc) { return context.guest_ids.count(block(npc).id) > 0; }

/// The mesh's own NPCs work for one map-server, and nothing that they do concerns other shards.
inline bool is_nodes_own(const npc_data& npc) {
  const std::string_view name = npc.exname;
  return name == "MeshCastles" || name == "MeshEntry" || name == "MeshReport" || name == "MeshShops";
}

/// Such an NPC exists on every shard.
inline bool is_mapless(const npc_data& npc) {
  return block(npc).m < 0 && &npc != fake_nd && !is_guest(npc) && !is_nodes_own(npc);
}

/// Counts a call that had no effect. The maps of the NPC and of the target let the node suggest a shard line.
inline void report_miss(const std::string& caller, std::string_view command, std::string target) {
  const NpcDefinition* npc = context.other_shards.npcs().find(caller);
  const NpcDefinition* target_npc = context.other_shards.foreign_npc(target.substr(0, target.find("::")));
  if (target_npc != nullptr) target += '\t' + target_npc->map;
  context.relay.miss(command, caller, npc != nullptr ? npc->map : "", target);
}

inline std::string caller_of(const script_state& st) {
  const npc_data* npc = map_id2nd(st.oid);
  return npc != nullptr && npc != fake_nd ? npc->exname : "";
}

inline void report_miss(const script_state& st, std::string_view command, const std::string& target) {
  // The target's shard runs the same start-up event.
  const npc_data* npc = map_id2nd(st.oid);
  if (context.other_shards.is_starting() && npc != nullptr && is_mapless(*npc)) return;
  report_miss(caller_of(st), command, target);
}

/// Runs `action` from the main loop, outside any script.
inline void run_later(t_tick delay, std::function<void()> action) {
  using Action = std::function<void()>;
  const TimerFunc run = [](int32, t_tick, int32, intptr_t data) -> int32 {
    const std::unique_ptr<Action> owned(reinterpret_cast<Action*>(data));
    (*owned)();
    return 0;
  };
  add_timer(gettick() + delay, run, 0, reinterpret_cast<intptr_t>(new Action(std::move(action))));
}

}  // namespace mesh
