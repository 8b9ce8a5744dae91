/* mesh-connect --check: gets the world from a door without logging in, and checks the game's files. */
#include "connect/checker.h"
#include "connect/commands.h"
#include "connect/display.h"
#include "connect/memory.h"
#include "core/tunnel.h"
#include "io/net.h"

static const uint64_t ANNOUNCEMENT_TIMEOUT = 5 * SECOND;

static bool obtain_world(MeshClient *client, MeshAddress door) {
  MeshConnection *connection = mesh_connection_open(client, door);
  MeshWorldStatus world = {0};
  MeshStatus status = {0};
  uint64_t deadline = 0;
  bool was_downloading = false;
  while (connection && world.version == 0 && !system_stop_requested()) {
    mesh_connection_process(connection, 50);
    mesh_connection_status(connection, &status);
    mesh_client_world(client, &world);
    if (status.state == MESH_CONNECTING) continue;
    if (deadline == 0) deadline = mc_now() + ANNOUNCEMENT_TIMEOUT;
    if (status.state != MESH_CONNECTED || status.direct) break;
    if (!status.downloading && (was_downloading || mc_now() >= deadline)) break;
    was_downloading = status.downloading;
  }
  mesh_connection_free(connection);
  return world.version != 0;
}

int run_check(const Settings *settings, MeshClient *client, const MeshAddress *door) {
  Memory memory = door ? (Memory){.doors = {*door}} : memory_load(settings);
  display_contact(memory.contact);
  if (settings->key_count == 0) {
    display_say(MESH_ERROR, "The file check needs an operator_key. Ask the operator for mesh-connect.conf.");
    return EXIT_SETTINGS;
  }
  if (memory.doors[0].port == 0) {
    display_say(MESH_ERROR, "No door is known yet. Play once through mesh-connect, or add --door ADDRESS:PORT.");
    return EXIT_UNAVAILABLE;
  }
  bool has_world = false;
  for (size_t i = 0; i < REMEMBERED_DOOR_LIMIT && memory.doors[i].port != 0 && !has_world; i++) {
    has_world = obtain_world(client, memory.doors[i]);
  }
  if (!has_world) {
    display_say(MESH_ERROR, "No door supplied a valid list of files, so nothing was checked.");
    return EXIT_UNAVAILABLE;
  }
  Checker checker = {.client = client, .game_dir = settings->game_dir};
  for (checker_tick(&checker); checker.thread && !system_stop_requested(); checker_tick(&checker)) {
    display_status("Checking the game files...");
    mc_net_poll(NULL, 0, 20);
  }
  checker_free(&checker);
  return !checker.has_result ? EXIT_UNAVAILABLE : checker.differing > 0 ? EXIT_FILES_DIFFER : 0;
}
