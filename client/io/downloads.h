/* Decides what a connection downloads: the door's world, then the player's map and its neighbours. */
#ifndef MC_DOWNLOADS_H
#define MC_DOWNLOADS_H

#include "core/fetch.h"
#include "io/client.h"

enum { MAP_QUEUE_LIMIT = 64 };

typedef struct {
  MeshClient *client;
  Fetch fetch;
  WorldMap fetched_map;
  bool was_untrusted; /* A copy of the fetched world had a bad signature. */
  WorldMark settled;  /* The last announced world that was verified or given up */
  uint64_t retry_settled_at;
  uint64_t network;     /* Of the door's world, once that is verified */
  char planned_map[17]; /* The queue was filled for this map and root. */
  uint8_t planned_root[HASH_SIZE];
  WorldMap queue[MAP_QUEUE_LIMIT];
  size_t queued;
} Downloads;

/* An ObjectHandler. */
void mc_downloads_receive(void *downloads, const Tunnel *tunnel, const Frame *frame, uint64_t now);
/* Reads at most one cache file, to keep the caller's loop short. */
void mc_downloads_tick(Downloads *downloads, Session *session, uint64_t now);
bool mc_downloads_request(Downloads *downloads, const WorldMap *map);
/* False while the client's world is that of another game on the same login-server. */
bool mc_downloads_have_world(const Downloads *downloads);
bool mc_downloads_are_pending(const Downloads *downloads);

#endif
