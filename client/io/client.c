#include "io/client.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "io/net.h"

static const uint64_t DEFAULT_CACHE_LIMIT = 32 << 20;

MeshClient *mesh_client_new(const MeshOptions *options) {
  const char *folder = options->cache_dir ? options->cache_dir : "";
  if (options->operator_key_count > MESH_KEY_LIMIT || strlen(folder) >= PATH_LIMIT || sodium_init() < 0) return NULL;
  MeshClient *client = calloc(1, sizeof *client);
  if (!client || !mc_net_start()) {
    free(client);
    return NULL;
  }
  client->key_count = options->operator_key_count;
  if (client->key_count > 0) memcpy(client->keys, options->operator_keys, client->key_count * MESH_KEY_SIZE);
  client->log = client->cache.log = (Log){options->log, options->log_context};
  client->cache.limit = options->cache_limit ? options->cache_limit : DEFAULT_CACHE_LIMIT;
  memcpy(client->cache.folder, folder, strlen(folder));
  return client;
}

void mesh_client_free(MeshClient *client) {
  if (!client) return;
  mc_world_free(&client->world);
  free(client);
  mc_net_stop();
}

void mesh_client_world(const MeshClient *client, MeshWorldStatus *status) {
  *status = (MeshWorldStatus){.version = client->world.mark.version,
                              .has_catalogue = client->world.has_catalogue,
                              .file_count = client->world.file_count,
                              .maps_downloaded = client->maps_downloaded,
                              .damaged_objects = client->damaged_objects};
  memcpy(status->support_contact, client->world.support_contact, sizeof status->support_contact);
}

static uint64_t newest_version(const MeshClient *client, uint64_t network) {
  uint64_t newest = client->world.network == network ? client->world.mark.version : 0;
  for (size_t i = 0; i < client->key_count; i++) {
    newest = mc_max(newest, mc_cache_newest_version(&client->cache, client->keys + i * MESH_KEY_SIZE, network));
  }
  return newest;
}

static Acceptance adopt_world(MeshClient *client, const uint8_t root[HASH_SIZE], Reader document) {
  World world;
  switch (mc_world_open(&world, document, root, client->keys, client->key_count)) {
  case WORLD_DAMAGED: client->damaged_objects++; return OBJECT_DAMAGED;
  case WORLD_UNTRUSTED: return OBJECT_UNTRUSTED;
  case WORLD_MALFORMED:
    mc_log(&client->log, MESH_ERROR, "This version cannot read the server's world. Ask the operator for an update.");
    return OBJECT_REJECTED;
  case WORLD_VALID: break;
  }
  uint64_t newest = newest_version(client, world.network);
  if (world.mark.version < newest) {
    mc_log(&client->log, MESH_WARNING, "Rejected world %" PRIu64 ": it is older than world %" PRIu64 ", seen before.",
           world.mark.version, newest);
    mc_world_free(&world);
    return OBJECT_REJECTED;
  }
  if (world.mark.version > newest) {
    mc_cache_note_version(&client->cache, client->keys + world.signer * MESH_KEY_SIZE, world.network,
                          world.mark.version);
  }
  mc_world_free(&client->world);
  client->world = world;
  client->files = (FileReport){.world_version = world.mark.version};
  mc_log(&client->log, MESH_INFO, "Verified world %" PRIu64 ".%s", world.mark.version,
         world.has_catalogue ? "" : " It has no client catalogue, so files are not checked and maps are not fetched.");
  return OBJECT_ACCEPTED;
}

Acceptance mc_client_add_world(MeshClient *client, const uint8_t root[HASH_SIZE], Reader document) {
  Acceptance result = adopt_world(client, root, document);
  if (result == OBJECT_ACCEPTED) mc_cache_store(&client->cache, OBJECT_WORLD, root, document);
  return result;
}

Acceptance mc_client_load_world(MeshClient *client, const uint8_t root[HASH_SIZE]) {
  Buffer content = {0};
  Acceptance result = OBJECT_DAMAGED;
  if (mc_cache_load(&client->cache, OBJECT_WORLD, root, &content)) {
    result = adopt_world(client, root, mc_reader(mc_buffer_bytes(&content), content.size));
    if (result == OBJECT_DAMAGED) {
      mc_log(&client->log, MESH_WARNING, "The cached world is damaged. Fetching it again.");
      mc_cache_remove(&client->cache, OBJECT_WORLD, root);
    }
  }
  mc_buffer_free(&content);
  return result;
}

static Acceptance verify_map(MeshClient *client, const WorldMap *map, Reader object, uint8_t *cells) {
  uint8_t *scratch = cells ? NULL : malloc((size_t)map->width * map->height);
  if (!cells && !scratch) {
    mc_log(&client->log, MESH_WARNING, "Not enough memory to verify map %s.", map->name);
    return OBJECT_REJECTED;
  }
  bool is_intact = mc_map_object_open(map, object, cells ? cells : scratch);
  free(scratch);
  client->damaged_objects += !is_intact;
  return is_intact ? OBJECT_ACCEPTED : OBJECT_DAMAGED;
}

Acceptance mc_client_add_map(MeshClient *client, const WorldMap *map, Reader object) {
  Acceptance result = verify_map(client, map, object, NULL);
  if (result != OBJECT_ACCEPTED) return result;
  mc_cache_store(&client->cache, OBJECT_MAP, map->address, object);
  client->maps_downloaded++;
  return result;
}

Acceptance mc_client_load_map(MeshClient *client, const WorldMap *map, uint8_t *cells) {
  Buffer content = {0};
  Acceptance result = OBJECT_DAMAGED;
  if (mc_cache_load(&client->cache, OBJECT_MAP, map->address, &content)) {
    result = verify_map(client, map, mc_reader(mc_buffer_bytes(&content), content.size), cells);
    if (result == OBJECT_DAMAGED) {
      mc_log(&client->log, MESH_WARNING, "The cached map %s is damaged. Fetching it again.", map->name);
      mc_cache_remove(&client->cache, OBJECT_MAP, map->address);
    }
  }
  mc_buffer_free(&content);
  return result;
}

bool mesh_client_read_map(MeshClient *client, const char *name, uint8_t *cells, uint16_t *width, uint16_t *height) {
  return mesh_client_read_map_into(client, name, cells, MESH_MAP_CELL_LIMIT, width, height);
}

bool mesh_client_read_map_into(MeshClient *client, const char *name, uint8_t *cells, size_t capacity, uint16_t *width,
                               uint16_t *height) {
  const WorldMap *map = mc_world_find_map(&client->world, name);
  if (!map || (size_t)map->width * map->height > capacity) return false;
  if (mc_client_load_map(client, map, cells) != OBJECT_ACCEPTED) return false;
  *width = map->width;
  *height = map->height;
  return true;
}
