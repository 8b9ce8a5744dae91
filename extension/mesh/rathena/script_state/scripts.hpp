// The module for everything that scripts change. It orders the parts, which depend on each other's names.
#pragma once

#include <fstream>

#include "../maps/daylight.hpp"
#include "../maps/instances.hpp"
#include "../maps/map_cells.hpp"
#include "../maps/map_flags.hpp"
#include "../npcs/markets.hpp"
#include "../npcs/npcs.hpp"
#include "../runs/start_up.hpp"
#include "../variables/global_variables.hpp"
#include "../variables/scoped_variables.hpp"
#include "bound_commands.hpp"
#include "script_parts.hpp"
#include "waiting_scripts.hpp"

namespace mesh {

/// Covers the databases, the text of the loaded script files and the names of the loaded maps, in any order.
inline std::uint64_t world_checksum() {
  std::uint64_t sum = OtherShards::data_checksum();
  std::string text;
  for (const std::string& path : npc_src_files) {
    std::ifstream file(path, std::ios::binary | std::ios::ate);
    text.resize(file ? static_cast<std::size_t>(std::max<std::streamoff>(file.tellg(), 0)) : 0);
    file.seekg(0).read(text.data(), static_cast<std::streamsize>(text.size()));
    sum += Fingerprint().add_text(text).value();
  }
  for (const int16 id : context.own_maps) sum += Fingerprint().add_text(::map[id].name).value();
  return sum;
}

class Scripts : public ScriptParts {
 public:
  void install() override {
    globals_.install();
    variables_.install();
    npcs_.install();
    flags_.install();
    cells_.install();
    commands_.install();
    waiting_.install();
    instances_.install();
    wrap_script_command("instance_create", [this](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      instances_.survey();
      return result;
    });
    wrap_at_commands({"loadnpc", "reloadnpcfile", "unloadnpcfile"}, [this](const AtCall& call) {
      if (!playing()) return call.run();
      before_reload();
      const int32 result = call.run();
      after_reload();
      return result;
    });
  }

  void configure() override { markets_.protect_table(); }

  void before_start_up() override { globals_.before_start_up(); }

  void baseline() override {
    on_script_start([this](script_state& st) { started(st); });
    on_script_end([this](uint32 id) { waiting_.ended(id); });
    world_checksum_ = world_checksum();
    variables_.baseline();
    flags_.baseline();
    npcs_.touch_all();
    markets_.find_markets();
    waiting_.note_startup();
    collect_differences(Origin::startup);
  }

  void postpone(std::int64_t milliseconds) override { npcs_.postpone(milliseconds); }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::instances) {
      compare_worlds(restoration);
      discard_startup_instances();
      waiting_.note_startup();
      collect_differences(Origin::startup);
      instances_.restore(restoration);
    } else if (phase == Phase::maps) {
      flags_.restore(restoration, world_);
      cells_.restore(restoration, world_);
      daylight_.restore(restoration);
    } else if (phase == Phase::npcs) {
      npcs_.restore_presence(restoration, world_);
      npcs_.restore_aspects(restoration, world_);
      variables_.restore(restoration, world_);
      commands_.restore(restoration, world_);
      markets_.restore(restoration, world_);
    } else if (phase == Phase::scripts) {
      waiting_.restore(restoration, world_, earlier_startup_checksums_, may_be_from_volunteer());
      instances_.initialise_new_npcs();
      write_manifest();
    }
  }

  void scan(const Budget& budget) override {
    instances_.show_windows();
    npcs_.scan();
    flags_.scan();
    globals_.scan();
    markets_.scan(budget);
  }

  void checkpoint() override {
    instances_.collect();
    collect_differences(Origin::play);
    markets_.collect();
    waiting_.collect();
    daylight_.collect();
  }

  void after_frame(const Frame&) override {
    if (playing()) instances_.link_owners();
  }

  void seal() override {
    flags_.touch_all();
    flags_.collect(Origin::play);
    npcs_.seal();
    waiting_.seal();
    globals_.write_table();
    markets_.write_tables();
  }

  void before_reload() override {
    if (playing()) checkpoint();
    globals_.before_reload();
    instances_.before_reload();
    markets_.write_tables();
    markets_.protect_table();
  }

  /// What the new OnInit has set counts as start-up state, and what a reload has reset is erased.
  void after_reload() override {
    world_checksum_ = world_checksum();
    globals_.after_reload();
    instances_.after_reload();
    npcs_.touch_all();
    flags_.touch_all();
    commands_.touch();
    markets_.find_markets();
    waiting_.note_startup();
    collect_differences(Origin::startup);
    if (playing()) write_manifest();
  }

  const Instances& instances() const override { return instances_; }
  const LinkedFiles& linked_files() const override { return npcs_.linked_files(); }
  NpcDirectory& directory() override { return directory_; }
  const std::uint64_t& loaded_world() const override { return world_checksum_; }
  GlobalVariables& globals() override { return globals_; }
  ScopedVariables& variables() override { return variables_; }
  WaitingScripts& waiting() override { return waiting_; }
  bool may_be_from_volunteer() const override { return is_screened_ || !has_manifest_; }
  bool has_kept_battles() const override { return has_kept_battles_; }
  void touch(npc_data& npc) override { npcs_.touch(&npc); }

 private:
  static constexpr std::size_t most_startup_scripts = 5000;

  void collect_differences(Origin origin) {
    instances_.survey();
    variables_.collect(origin);
    npcs_.collect(origin);
    flags_.collect(origin);
    cells_.collect(origin);
    commands_.collect(origin);
  }

  void compare_worlds(Restoration& restoration) {
    bool has_same_files = false;
    has_manifest_ = restoration.one(manifest_key_, [&](const Key&, const Reader& value) {
      for (const Reader& entry : value.messages(2, most_startup_scripts)) {
        earlier_startup_checksums_.insert(entry.number(1));
      }
      is_screened_ = value.flag(3);
      has_kept_battles_ = value.flag(4);
      has_same_files = value.number(1) == world_checksum_;
      if (has_same_files && value.number(5) == context.start_up.game().id) world_ = World::same;
    });
    if (has_manifest_ && !is_screened_ && !has_same_files) {
      ShowStatus("athena-mesh: the game's files have changed, so OnInit's new values replace its old ones.\n");
    }
  }

  void write_manifest() {
    Writer value;
    value.number(1, world_checksum_).flag(4, true).number(5, context.start_up.game().id);
    std::size_t count = 0;
    for (const std::uint64_t checksum : waiting_.startup_checksums()) {
      if (count++ < most_startup_scripts) value.message(2, Writer().number(1, checksum));
    }
    context.records.put(manifest_key_, value);
  }

  void discard_startup_instances() {
    instances_.survey();
    for (const int32 id : instances_.superseded(world_)) {
      // Without its maps the instance runs no OnInstanceDestroy.
      for (const s_instance_map& copy : std::exchange(find_instance(id)->map, {})) {
        cells_.remove_walls(place_of(copy.m));
        map_delinstancemap(copy.m);
      }
      instance_destroy(id);
    }
  }

  void adopt_instance(int32 id, const s_instance_data& instance) {
    variables_.watch_instance(id, instance);
    for (const s_instance_map& copy : instance.map) {
      flags_.touch(map_getmapdata(copy.m));
      each_npc_on(copy.m, [this](npc_data& npc) { npcs_.touch(&npc); });
    }
  }

  void forget_place(const std::string& place) {
    npcs_.forget_place(place);
    flags_.forget_place(place);
    cells_.forget_place(place);
  }

  /// Item scripts start very often, and belong to no NPC.
  void started(const script_state& st) {
    if (st.oid == 0 || st.oid == block(*fake_nd).id || context.stage == Stage::stopping) return;
    npc_data* npc = map_id2nd(st.oid);
    npcs_.touch(npc);
    variables_.watch_npc(npc);
  }

  const Key manifest_key_{RecordType::world, {}, "scripts"};
  NpcDirectory directory_;
  GlobalVariables globals_;
  ScopedVariables variables_{directory_};
  Npcs npcs_{directory_};
  MapFlags flags_;
  MapCells cells_;
  BoundCommands commands_;
  Daylight daylight_;
  Markets markets_{directory_};
  WaitingScripts waiting_{directory_, variables_};
  Instances instances_{{[this](int32 id, const s_instance_data& instance) { adopt_instance(id, instance); },
                        [this](const std::string& place) { forget_place(place); }}};
  std::uint64_t world_checksum_ = 0;
  World world_ = World::different;
  /// The node has removed some of a volunteer's records, so a missing one does not mean a deleted variable.
  bool is_screened_ = false;
  bool has_manifest_ = false;
  bool has_kept_battles_ = false;
  std::set<std::uint64_t> earlier_startup_checksums_;
};

}  // namespace mesh
