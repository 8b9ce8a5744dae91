#include "connect/memory.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "connect/display.h"
#include "core/world.h"

enum { NAME_SIZE = 32, DOORS_SIZE = 6 * REMEMBERED_DOOR_LIMIT };

static void file_name(const Settings *settings, char name[NAME_SIZE]) {
  uint8_t hash[HASH_SIZE];
  mc_hash(hash, settings->server_name, (Reader){0}, (Reader){0});
  Reader reader = mc_reader(hash, sizeof hash);
  snprintf(name, NAME_SIZE, "%016" PRIx64 "-%u.server", mc_read_number(&reader, 8), settings->server_port);
}

Memory memory_load(const Settings *settings) {
  Memory memory = {0};
  Buffer content = {0};
  char name[NAME_SIZE], path[PATH_LIMIT];
  file_name(settings, name);
  if (settings->cache_dir[0] && mc_path_join(path, settings->cache_dir, name) &&
      mc_file_load(path, DOORS_SIZE + sizeof memory.contact - 1, &content) && content.size >= DOORS_SIZE) {
    Reader reader = mc_reader(mc_buffer_bytes(&content), content.size);
    for (size_t i = 0; i < REMEMBERED_DOOR_LIMIT; i++) memory.doors[i] = mc_read_address(&reader);
    mc_copy_printable(memory.contact, reader.next, reader.left);
  }
  mc_buffer_free(&content);
  return memory;
}

void memory_update(Memory *memory, const Settings *settings, MeshAddress door, const MeshClient *client) {
  MeshWorldStatus world;
  mesh_client_world(client, &world);
  bool is_known = false;
  for (size_t i = 0; i < REMEMBERED_DOOR_LIMIT; i++) is_known |= mc_same_address(memory->doors[i], door);
  if (is_known && (world.version == 0 || strcmp(world.support_contact, memory->contact) == 0)) return;
  if (world.version != 0) memcpy(memory->contact, world.support_contact, sizeof memory->contact);
  if (!is_known) {
    memmove(memory->doors + 1, memory->doors, sizeof memory->doors - sizeof door);
    memory->doors[0] = door;
  }
  uint8_t content[DOORS_SIZE + sizeof memory->contact];
  char name[NAME_SIZE];
  for (size_t i = 0; i < REMEMBERED_DOOR_LIMIT; i++) mc_put_address(content + 6 * i, memory->doors[i]);
  memcpy(content + DOORS_SIZE, memory->contact, sizeof memory->contact);
  file_name(settings, name);
  if (settings->cache_dir[0] && !mc_file_store(settings->cache_dir, name, mc_reader(content, DOORS_SIZE + strlen(memory->contact)))) {
    display_say(MESH_WARNING, "Cannot remember the door in %s: %s.", settings->cache_dir, strerror(errno));
  }
}
