// Lets a map-server that has loaded all maps and databases be the template of a host's other map-servers.
// docs/design/extension.md describes the design.
#pragma once

#include <malloc.h>

#include <common/cli.hpp>
#include <sstream>

#include "../../pure/base/scoped_value.hpp"
#include "../../pure/process/fork_server.hpp"
#include "../../pure/process/packed_pages.hpp"
#include "../../pure/process/zero_pages.hpp"
#include "../access/listed_maps.hpp"
#include "../access/opened_files.hpp"
#include "../access/spare_sockets.hpp"
#include "../access/wrap.hpp"
#include "../scripts/other_shards.hpp"
#include "template_databases.hpp"

namespace mesh {

class GameTemplate {
 public:
  /// The file in which the node lists the databases that deploys have changed, or null in any other map-server.
  static const char* reload_list() { return getenv("ATHENA_MESH_TEMPLATE"); }

  /// Call before the databases load, which lowers the peak. Maps are two thirds of a plain map-server, which reads few
  /// cells of a map until players come.
  static void pack_maps() {
    for (int32 id = 0; id < map_num; ++id) {
      const map_data& map = ::map[id];
      PackedPages::add(map.cell, map.xs * map.ys, sizeof(mapcell));
    }
  }

  /// Call before any script has loaded. Returns only in a fork, which is then as far as if it had started by itself.
  static void serve() {
    if (fake_nd != nullptr) ForkServer::refuse("it loads its scripts before its quests");
    if (!weak::are_all_defined) ForkServer::refuse("its sources have changed how it reads its configuration");
    close_listener();
    map_sql_close();
    if (const char* obstacle = ForkServer::obstacle()) ForkServer::refuse(obstacle);
    // Forks share this index.
    context.other_shards.npcs();
    release_unused_pages();
    const t_tick frozen_at = gettick_nocache();
    std::streamoff done = 0;
    // Never destroyed, because rAthena keeps the names of its configuration files.
    auto& process = *new ForkedProcess(ForkServer::serve([&done] { follow_deploys(done); }));
    postpone_all_timers(gettick_nocache() - frozen_at);
    // Otherwise a new connection would count as silent since the template's start.
    last_tick = time(nullptr);
    seed_random_numbers();
    read_configuration(process.request());
    context.other_shards.check_inherited_index();
    remove_other_maps();
    open_sql();
    read_tables();
    make_listen_bind(clif_getip(), clif_getport());
    if (process.request().is_trial) SpareSockets::open();
    process.restrict_calls();
    if (const char* names = getenv("ATHENA_MESH_RELOAD")) reload(names);
    ShowStatus("athena-mesh: forked from the template.\n");
  }

 private:
  static void close_listener() {
    for (int32 fd = 1; fd < fd_max; ++fd) {
      int listens = 0;
      socklen_t size = sizeof listens;
      if (session[fd] == nullptr || getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0) continue;
      if (listens != 0) return do_close(fd);
    }
  }

  /// The maps' empty lists of units and the gaps between item ids are zeros.
  static void release_unused_pages() {
    release_zero_pages();
    malloc_trim(0);
  }

  static void open_sql() {
    map_sql_init();
    if (log_config.sql_logs) log_sql_init();
  }

  static void reload(const std::string& names) {
    std::istringstream words(names);
    if (TemplateDatabases::reload({std::istream_iterator<std::string>(words), {}})) return;
    ShowFatalError("athena-mesh: this map-server cannot reload %.200s.\n", names.c_str());
    exit(EXIT_FAILURE);
  }

  /// The node only adds to the list.
  static void follow_deploys(std::streamoff& done) {
    std::string names;
    std::getline(std::ifstream(reload_list()).seekg(done), names, '\0');
    if (names.empty()) return;
    done += static_cast<std::streamoff>(names.size());
    open_sql();
    reload(names);
    map_sql_close();
    release_unused_pages();
  }

  static void seed_random_numbers() {
    std::random_device source;
    generator.seed(source());
    srand(source());
  }

  static void read_configuration(const ForkRequest& request) {
    MAP_CONF_NAME = request.value_of("--map-config");
    INTER_CONF_NAME = request.value_of("--inter-config");
    errno = EINVAL;
    ForkedProcess::check(MAP_CONF_NAME != nullptr && INTER_CONF_NAME != nullptr, "find its two configuration files");
    SERVER_NAME = program_invocation_name;
    npc_src_files.clear();
    {
      const ScopedValue filter(replace_settings, &without_maps);
      map_config_read(MAP_CONF_NAME);
    }
    map_reloadnpc(false);
    inter_config_read(INTER_CONF_NAME);
  }

  /// The lines about maps would overwrite the loaded maps.
  static FILE* without_maps(const char* path) {
    const ScopedValue plain_files(replace_settings, nullptr);
    std::ifstream original(path, std::ios::binary);
    if (!original) return nullptr;
    FILE* copy = fdopen(memfd_create("settings", MFD_CLOEXEC), "w+");
    ForkedProcess::check(copy != nullptr, "copy its configuration");
    for (std::string line; std::getline(original, line);) {
      const std::string key = lower_case(line.substr(0, line.find(':')));
      if (key != "map" && key != "delmap") fprintf(copy, "%s\n", line.c_str());
    }
    rewind(copy);
    return copy;
  }

  /// Each leaves an empty slot, as a deleted instance does, so the map ids in the databases stay true. Freeing the
  /// cells would only copy the template's pages.
  static void remove_other_maps() {
    read_listed_maps();
    for (const uint16 index : context.other_maps) {
      map_data* map = map_getmapdata(map_mapindex2mapid(index));
      if (map == nullptr) continue;
      map_removemapdb(map);
      map->cell = nullptr;
      map->block = map->block_mob = nullptr;
      map->index = 0;
      map->name[0] = '\0';
    }
  }

  /// Of the tables that rAthena reads before the scripts, these can change without a deploy.
  static void read_tables() {
    if (db_use_sqldbs != 0) reload("items");
    mapreg_reload();
    cashshop_reloaddb();
    if (battle_config.feature_roulette) itemdb_parse_roulette_db();
  }
};

}  // namespace mesh
