/* What a program's connections share: the operator's keys, the newest verified world and the cache. */
#ifndef MC_CLIENT_H
#define MC_CLIENT_H

#include "core/world.h"
#include "io/cache.h"

struct MeshClient {
  uint8_t keys[MESH_KEY_LIMIT * MESH_KEY_SIZE];
  size_t key_count;
  Log log;
  Cache cache;
  World world; /* Version 0 until one is verified */
  FileReport files;
  uint32_t maps_downloaded, damaged_objects;
};

typedef enum {
  OBJECT_ACCEPTED,
  OBJECT_DAMAGED,   /* Another copy may be good. */
  OBJECT_UNTRUSTED, /* The same, since a world's root does not cover its signature */
  OBJECT_REJECTED   /* No copy will do. The reason has been logged. */
} Acceptance;

/* Both verify a download, and keep it. */
Acceptance mc_client_add_world(MeshClient *client, const uint8_t root[HASH_SIZE], Reader document);
Acceptance mc_client_add_map(MeshClient *client, const WorldMap *map, Reader object);

/* Both read from the cache. A damaged file is deleted; a missing one counts as damaged. `cells` may be NULL. */
Acceptance mc_client_load_world(MeshClient *client, const uint8_t root[HASH_SIZE]);
Acceptance mc_client_load_map(MeshClient *client, const WorldMap *map, uint8_t *cells);

#endif
