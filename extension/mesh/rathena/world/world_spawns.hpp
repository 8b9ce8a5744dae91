// Gives rAthena's list of where monsters spawn the lines of all shards. `@whereis` shows that list, and searches by
// name, Taekwon missions and `getrandmobid` skip monsters that it lacks.
#pragma once

#include "../scripts/other_shards.hpp"
#include "../travel/warp_trial.hpp"

namespace mesh {

class WorldSpawns : public Module {
 public:
  void install() override {
    wrap_at_command("whereis",
                    [](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
                      const StandInMaps stand_ins;
                      return original(fd, sd, command, text);
                    });
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() != command::maps_of_another_server) return;
    for (const SpawnDefinition& line : context.other_shards.npcs().spawns()) {
      if (far_maps_.count(line.map) == 0 && remote_map_index(line.map) != 0) listed_scripts_ = 0;
    }
  }

  void after_reload() override { listed_scripts_ = 0; }

  void scan(const Budget&) override {
    if (!context.other_shards.exist()) return;
    const std::uint64_t scripts = context.other_shards.scripts_checksum();
    if (std::exchange(listed_scripts_, scripts) != scripts) list();
  }

 private:
  /// rAthena skips a line with more.
  static constexpr int most_per_line = 1000;

  /// This shard's lines are listed again too, because their order decides between equal counts.
  void list() {
    std::unordered_map<std::string, uint32> ids;
    for (const auto& [id, kind] : mob_db) {
      // rAthena pads the name with NULs.
      const std::string name = lower_case(kind->sprite.substr(0, kind->sprite.find('\0')));
      // `mobdb_checkid` would write to each kind's reference count, and so copy the template's pages.
      if (mob_is_clone(id) == 0) ids[name] = ids[std::to_string(id)] = id;
    }
    mob_clear_spawninfo();
    for (const SpawnDefinition& line : context.other_shards.npcs().spawns()) {
      if (remote_map_index(line.map) != 0) far_maps_.insert(line.map);
      const bool is_in_world = far_maps_.count(line.map) > 0 || find_map(line.map) != nullptr;
      const auto id = ids.find(lower_case(line.monster));
      if (!is_in_world || id == ids.end() || line.count < 1 || line.count > most_per_line) continue;
      const int64 count =
          line.count > 1 ? std::max<int64>(int64{line.count} * battle_config.mob_count_rate / 100, 1) : 1;
      mob_add_spawn(id->second, {mapindex_name2id(line.map.c_str()), static_cast<uint16>(count)});
    }
  }

  /// Those with spawn lines. They stay while their shard is away.
  std::unordered_set<std::string> far_maps_;
  /// The checksum of the scripts that the list is complete for, or 0.
  std::uint64_t listed_scripts_ = 0;
};

}  // namespace mesh
