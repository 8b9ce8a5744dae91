#include "io/downloads.h"

#include <string.h>

static const uint64_t WORLD_RETRY_INTERVAL = 300 * SECOND;

bool mc_downloads_are_pending(const Downloads *downloads) { return downloads->fetch.active || downloads->queued > 0; }

bool mc_downloads_have_world(const Downloads *downloads) {
  return downloads->network == downloads->client->world.network;
}

bool mc_downloads_request(Downloads *downloads, const WorldMap *map) {
  if (!map || !mc_cache_is_writable(&downloads->client->cache)) return false;
  for (size_t i = 0; i < downloads->queued; i++) {
    if (memcmp(downloads->queue[i].address, map->address, HASH_SIZE) == 0) return true;
  }
  if (downloads->queued == MAP_QUEUE_LIMIT) return false;
  downloads->queue[downloads->queued++] = *map;
  return true;
}

void mc_downloads_receive(void *context, const Tunnel *tunnel, const Frame *frame, uint64_t now) {
  Downloads *downloads = context;
  Fetch *fetch = &downloads->fetch;
  if (!mc_fetch_answer(fetch, tunnel, frame, now)) return;
  bool is_world = fetch->name.type == OBJECT_WORLD;
  Acceptance result = is_world ? mc_client_add_world(downloads->client, fetch->name.hash, frame->rest)
                               : mc_client_add_map(downloads->client, &downloads->fetched_map, frame->rest);
  if (result == OBJECT_ACCEPTED || result == OBJECT_REJECTED) {
    fetch->active = false;
    return;
  }
  if (result == OBJECT_UNTRUSTED) {
    downloads->was_untrusted = true;
  } else {
    mc_log(&downloads->client->log, MESH_WARNING, "Door " MC_HOST " sent a damaged %s%s.", tunnel->host,
           is_world ? "world" : "map ", is_world ? "" : downloads->fetched_map.name);
  }
  mc_fetch_reject(fetch, tunnel->host, now);
}

static void give_up(Downloads *downloads, uint64_t now) {
  const Log *log = &downloads->client->log;
  downloads->fetch.active = false;
  if (downloads->fetch.name.type == OBJECT_MAP) {
    mc_log(log, MESH_WARNING, "Could not fetch map %s. Play is not affected.", downloads->fetched_map.name);
  } else if (downloads->was_untrusted) {
    mc_log(log, MESH_ERROR,
           "The server's world is not signed by a known operator key. Ask the operator for the current key.");
  } else {
    mc_log(log, MESH_WARNING, "Could not fetch the server's world. Trying again in 5 minutes.");
    downloads->retry_settled_at = now + WORLD_RETRY_INTERVAL;
  }
}

static bool start_world(Downloads *downloads, const WorldMark *mark, uint64_t now) {
  MeshClient *client = downloads->client;
  bool is_settled = memcmp(mark->root, downloads->settled.root, HASH_SIZE) == 0 && now < downloads->retry_settled_at;
  if (mark->version == 0 || is_settled || memcmp(mark->root, client->world.mark.root, HASH_SIZE) == 0) return false;
  downloads->settled = *mark;
  downloads->retry_settled_at = UINT64_MAX;
  downloads->was_untrusted = false;
  Acceptance cached = mc_client_load_world(client, mark->root);
  if (cached == OBJECT_DAMAGED || cached == OBJECT_UNTRUSTED) {
    mc_fetch_start(&downloads->fetch, OBJECT_WORLD, mark->root, now);
  }
  return true;
}

static void plan_maps(Downloads *downloads, const MeshStatus *status) {
  const World *world = &downloads->client->world;
  if (!strcmp(status->map, downloads->planned_map) && !memcmp(world->mark.root, downloads->planned_root, HASH_SIZE)) {
    return;
  }
  memcpy(downloads->planned_map, status->map, sizeof downloads->planned_map);
  memcpy(downloads->planned_root, world->mark.root, HASH_SIZE);
  const WorldMap *map = mc_world_find_map(world, status->map), *neighbours[MAP_QUEUE_LIMIT];
  if (!mc_downloads_request(downloads, map)) return;
  size_t count = mc_world_neighbours(world, map, neighbours, MAP_QUEUE_LIMIT);
  for (size_t i = 0; i < count; i++) mc_downloads_request(downloads, neighbours[i]);
}

static void start_map(Downloads *downloads, uint64_t now) {
  if (!mc_cache_is_writable(&downloads->client->cache)) downloads->queued = 0;
  if (downloads->queued == 0) return;
  downloads->fetched_map = downloads->queue[0];
  memmove(downloads->queue, downloads->queue + 1, --downloads->queued * sizeof *downloads->queue);
  if (mc_client_load_map(downloads->client, &downloads->fetched_map, NULL) != OBJECT_DAMAGED) return;
  mc_fetch_start(&downloads->fetch, OBJECT_MAP, downloads->fetched_map.address, now);
}

void mc_downloads_tick(Downloads *downloads, Session *session, uint64_t now) {
  if (downloads->client->key_count == 0 || session->status.state != MESH_CONNECTED || session->status.direct) return;
  if (downloads->fetch.active && mc_fetch_is_hopeless(&downloads->fetch)) give_up(downloads, now);
  const WorldMark *mark = &mc_pool_find(&session->pool, ROLE_MAIN)->world;
  const World *world = &downloads->client->world;
  if (memcmp(mark->root, world->mark.root, HASH_SIZE) == 0) {
    downloads->network = world->network;
    /* The game that is entered next keeps its world. */
    downloads->settled = *mark;
    downloads->retry_settled_at = UINT64_MAX;
  }
  if (mc_downloads_have_world(downloads)) plan_maps(downloads, &session->status);
  if (!downloads->fetch.active && !start_world(downloads, mark, now)) start_map(downloads, now);
  mc_fetch_tick(&downloads->fetch, session, now);
}
