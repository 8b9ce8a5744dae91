/* A session's tunnels. Measures the listed doors one at a time, and keeps a spare tunnel to the nearest. */
#ifndef MC_POOL_H
#define MC_POOL_H

#include "core/tunnel.h"

typedef struct {
  MeshDoor door;
  uint32_t failures; /* In a row */
  uint32_t declines; /* Of the current resume */
  uint64_t tried_at;
} KnownDoor;

typedef struct {
  Tunnel tunnels[MESH_SOCKET_LIMIT];
  KnownDoor doors[MESH_DOOR_LIMIT];
  size_t door_count;
  uint64_t wanted_host; /* Gets the spare tunnel whatever its round trip; 0 for none */
  uint8_t public_key[MESH_KEY_SIZE];
  uint32_t last_serial;
} Pool;

/* Returns NULL if no tunnel has the role. */
Tunnel *mc_pool_find(const Pool *pool, Role role);
/* Opens a connection with an empty queue. One must be free. */
Tunnel *mc_pool_open(Pool *pool, Role role, MeshAddress address, uint64_t now);
void mc_pool_list_doors(Pool *pool, const MeshDoor *doors, size_t count);
bool mc_pool_lists(const Pool *pool, uint64_t host);
/* Adds the main tunnel's door as a last resort. */
void mc_pool_begin_resume(Pool *pool, uint64_t now);
/* Both close the tunnel, and make its door a later choice. */
void mc_pool_failed(Pool *pool, Tunnel *tunnel, uint64_t now);
void mc_pool_declined(Pool *pool, Tunnel *tunnel, uint64_t now);
/* `urgent` while the session needs another door. */
void mc_pool_tick(Pool *pool, bool urgent, uint64_t now);

#endif
