#include "core/pool.h"

#include <assert.h>
#include <string.h>

static const uint64_t WELCOME_TIMEOUT = 2500 * MILLISECOND; /* Allows for one lost SYN. */
static const uint64_t PROBE_TIMEOUT = 6 * SECOND;
static const uint64_t MEASURE_INTERVAL = 600 * SECOND;
static const uint64_t RETRY_LIMIT = 16 * SECOND;

Tunnel *mc_pool_find(const Pool *pool, Role role) {
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    if (pool->tunnels[i].role == role) return (Tunnel *)&pool->tunnels[i];
  }
  return NULL;
}

Tunnel *mc_pool_open(Pool *pool, Role role, MeshAddress address, uint64_t now) {
  Tunnel *tunnel = mc_pool_find(pool, ROLE_FREE);
  assert(tunnel);
  *tunnel = (Tunnel){.role = role, .serial = ++pool->last_serial, .address = address, .opened_at = now, .heard_at = now};
  return tunnel;
}

static KnownDoor *find_door(Pool *pool, uint64_t host, MeshAddress address) {
  for (size_t i = 0; i < pool->door_count; i++) {
    KnownDoor *known = &pool->doors[i];
    if (known->door.host == host && mc_same_address(known->door.address, address)) return known;
  }
  return NULL;
}

bool mc_pool_lists(const Pool *pool, uint64_t host) {
  for (size_t i = 0; i < pool->door_count; i++) {
    if (pool->doors[i].door.host == host) return true;
  }
  return false;
}

void mc_pool_list_doors(Pool *pool, const MeshDoor *doors, size_t count) {
  KnownDoor listed[LISTED_DOOR_LIMIT] = {0};
  size_t kept = 0;
  assert(count <= LISTED_DOOR_LIMIT);
  for (size_t i = 0; i < count; i++) {
    bool skip = doors[i].host == 0 || !mc_address_is_usable(doors[i].address);
    for (size_t j = 0; j < i; j++) {
      skip |= doors[j].host == doors[i].host && mc_same_address(doors[j].address, doors[i].address);
    }
    if (skip) continue;
    const KnownDoor *known = find_door(pool, doors[i].host, doors[i].address);
    listed[kept++] = known ? *known : (KnownDoor){.door = doors[i]};
  }
  memcpy(pool->doors, listed, sizeof listed);
  pool->door_count = kept;
}

void mc_pool_begin_resume(Pool *pool, uint64_t now) {
  const Tunnel *main = mc_pool_find(pool, ROLE_MAIN);
  for (size_t i = 0; i < pool->door_count; i++) pool->doors[i].declines = 0;
  if (!main || find_door(pool, main->host, main->address)) return;
  if (pool->door_count == MESH_DOOR_LIMIT) pool->door_count--;
  pool->doors[pool->door_count++] =
      (KnownDoor){.door = {main->host, main->address, main->best_round_trip}, .failures = 1, .tried_at = now};
}

void mc_pool_failed(Pool *pool, Tunnel *tunnel, uint64_t now) {
  KnownDoor *known = find_door(pool, tunnel->host, tunnel->address);
  if (known) {
    known->failures++;
    known->tried_at = now;
  }
  if (tunnel->host == pool->wanted_host) pool->wanted_host = 0;
  mc_tunnel_close(tunnel);
}

void mc_pool_declined(Pool *pool, Tunnel *tunnel, uint64_t now) {
  KnownDoor *known = find_door(pool, tunnel->host, tunnel->address);
  if (known) {
    known->failures = 0;
    known->declines++;
    known->tried_at = now;
  }
  mc_tunnel_close(tunnel);
}

static void record_measurement(Pool *pool, const Tunnel *tunnel) {
  KnownDoor *known = find_door(pool, tunnel->host, tunnel->address);
  if (!known || !mc_tunnel_is_measured(tunnel)) return;
  known->door.round_trip_us = tunnel->best_round_trip;
  known->failures = 0;
}

/* The margin keeps noise from swapping doors that are equally near. */
static bool beats_spare(const Pool *pool, const Tunnel *probe, const Tunnel *spare) {
  if (!spare) return true;
  if (spare->host == pool->wanted_host) return false;
  if (probe->host == pool->wanted_host) return true;
  return mc_tunnel_is_measured(probe) &&
         probe->best_round_trip + probe->best_round_trip / 8 + MILLISECOND < spare->best_round_trip;
}

static void tend(Pool *pool, Tunnel *tunnel, bool urgent, uint64_t now) {
  const Tunnel *main = mc_pool_find(pool, ROLE_MAIN);
  if (!mc_pool_lists(pool, tunnel->host) || (!urgent && main && main->host == tunnel->host)) {
    mc_tunnel_close(tunnel);
    return;
  }
  uint64_t limit = tunnel->welcomed ? PROBE_TIMEOUT : WELCOME_TIMEOUT;
  if ((tunnel->role == ROLE_PROBE && now - tunnel->opened_at >= limit) || mc_tunnel_is_silent(tunnel, false, now)) {
    mc_pool_failed(pool, tunnel, now);
    return;
  }
  record_measurement(pool, tunnel);
  if (tunnel->role == ROLE_PROBE && tunnel->welcomed) {
    Tunnel *spare = mc_pool_find(pool, ROLE_SPARE);
    if (beats_spare(pool, tunnel, spare)) {
      if (spare) mc_tunnel_close(spare);
      tunnel->role = ROLE_SPARE;
    } else if (mc_tunnel_is_measured(tunnel)) {
      mc_tunnel_close(tunnel);
      return;
    }
  }
  mc_tunnel_ping(tunnel, false, now);
}

static bool is_in_use(const Pool *pool, const MeshDoor *door, bool urgent) {
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    const Tunnel *tunnel = &pool->tunnels[i];
    if (tunnel->role == ROLE_FREE || tunnel->host != door->host) continue;
    if (tunnel->role == ROLE_MAIN ? !urgent : tunnel->role == ROLE_CANDIDATE) return true;
    if (tunnel->role != ROLE_MAIN && mc_same_address(tunnel->address, door->address)) return true;
  }
  return false;
}

static bool is_due(const Pool *pool, const KnownDoor *known, bool has_spare, bool urgent, uint64_t now) {
  if (known->tried_at == 0) return true;
  uint64_t wait = 200 * MILLISECOND << mc_min(known->failures, urgent ? 2 : 8);
  if (has_spare && known->door.host != pool->wanted_host) return now - known->tried_at >= MEASURE_INTERVAL;
  return now - known->tried_at >= mc_min(wait, RETRY_LIMIT);
}

/* Lower is better. */
static uint64_t rank(const Pool *pool, const KnownDoor *known) {
  uint64_t round_trip = known->door.round_trip_us ? known->door.round_trip_us : UINT32_MAX;
  return (uint64_t)(known->door.host != pool->wanted_host) << 48 | mc_min(known->failures, 255) << 40 |
         mc_min(known->declines, 255) << 32 | round_trip;
}

static void open_probe(Pool *pool, bool urgent, uint64_t now) {
  bool has_spare = mc_pool_find(pool, ROLE_SPARE) != NULL;
  size_t probes = 0;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) probes += pool->tunnels[i].role == ROLE_PROBE;
  /* Doors limit connections per address, and players may share one. A second probe keeps an address that never answers
   * from delaying a resume. */
  size_t allowed = !urgent ? 1 : has_spare ? 0 : mc_pool_find(pool, ROLE_CANDIDATE) ? 1 : 2;
  if (probes >= allowed) return;
  KnownDoor *best = NULL;
  for (size_t i = 0; i < pool->door_count; i++) {
    KnownDoor *known = &pool->doors[i];
    if (is_in_use(pool, &known->door, urgent) || !is_due(pool, known, has_spare, urgent, now)) continue;
    if (!best || rank(pool, known) < rank(pool, best)) best = known;
  }
  if (!best) return;
  best->tried_at = now;
  Tunnel *probe = mc_pool_open(pool, ROLE_PROBE, best->door.address, now);
  probe->host = best->door.host;
  mc_write_hello(&probe->out, pool->public_key);
}

void mc_pool_tick(Pool *pool, bool urgent, uint64_t now) {
  if (!mc_pool_lists(pool, pool->wanted_host)) pool->wanted_host = 0;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    Tunnel *tunnel = &pool->tunnels[i];
    if (tunnel->role == ROLE_SPARE || tunnel->role == ROLE_PROBE) tend(pool, tunnel, urgent, now);
  }
  open_probe(pool, urgent, now);
}
