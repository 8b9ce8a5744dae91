#include "core/fetch.h"

#include <string.h>

static const uint64_t SPARE_WAIT = 1500 * MILLISECOND;
static const uint64_t ANSWER_TIMEOUT = 120 * SECOND; /* The largest world at 70 kbit/s */
enum { ATTEMPT_LIMIT = 4 };

void mc_fetch_start(Fetch *fetch, ObjectType type, const uint8_t hash[HASH_SIZE], uint64_t now) {
  *fetch = (Fetch){.name.type = (uint8_t)type, .active = true, .due_at = now};
  memcpy(fetch->name.hash, hash, HASH_SIZE);
}

bool mc_fetch_is_hopeless(const Fetch *fetch) { return fetch->failures >= ATTEMPT_LIMIT; }

void mc_fetch_reject(Fetch *fetch, uint64_t host, uint64_t now) {
  fetch->serial = 0;
  fetch->bad_host = host;
  fetch->due_at = now + fetch->failures++ * SECOND;
}

/* A download on the main tunnel delays play, so that is used only when no spare is coming, or the spare answered badly. */
static Tunnel *choose(const Fetch *fetch, const Session *session, uint64_t now) {
  Tunnel *main = mc_pool_find(&session->pool, ROLE_MAIN), *spare = mc_pool_find(&session->pool, ROLE_SPARE);
  if (spare && !spare->fetching && (spare->host != fetch->bad_host || main->fetching)) return spare;
  if (main->fetching) return NULL;
  if (spare || session->stream.sent == 0) return main;
  bool spare_may_come = session->pool.door_count > 0 || now - main->opened_at < SPARE_WAIT;
  return spare_may_come && now - fetch->due_at < SPARE_WAIT ? NULL : main;
}

void mc_fetch_tick(Fetch *fetch, Session *session, uint64_t now) {
  if (!fetch->active || mc_fetch_is_hopeless(fetch)) return;
  if (fetch->serial != 0) {
    const Tunnel *asked = NULL;
    for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
      if (session->pool.tunnels[i].serial == fetch->serial) asked = &session->pool.tunnels[i];
    }
    if (!asked || now >= fetch->due_at) mc_fetch_reject(fetch, asked ? asked->host : 0, now);
    return;
  }
  if (session->status.state != MESH_CONNECTED || now < fetch->due_at) return;
  Tunnel *tunnel = choose(fetch, session, now);
  if (!tunnel) return;
  mc_write_fetch(&tunnel->out, &fetch->name);
  tunnel->fetching = true;
  fetch->serial = tunnel->serial;
  fetch->due_at = now + ANSWER_TIMEOUT;
}

bool mc_fetch_answer(Fetch *fetch, const Tunnel *tunnel, const Frame *frame, uint64_t now) {
  if (!fetch->active || tunnel->serial != fetch->serial) return false;
  bool is_wanted = memcmp(&frame->object.name, &fetch->name, sizeof fetch->name) == 0;
  if (is_wanted && frame->object.status == OBJECT_FOUND) return true;
  if (is_wanted && frame->object.status == OBJECT_RATE_LIMITED) {
    fetch->serial = 0;
    fetch->due_at = now + SECOND;
  } else {
    mc_fetch_reject(fetch, tunnel->host, now);
  }
  return false;
}
