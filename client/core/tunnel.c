#include "core/tunnel.h"

static const uint64_t SESSION_PING_INTERVAL = 250 * MILLISECOND;
static const uint64_t IDLE_PING_INTERVAL = 5 * SECOND;
static const uint64_t SESSION_SILENCE = 1 * SECOND;
static const uint64_t IDLE_SILENCE = 3 * SECOND;
/* A pong that waited out an outage says nothing about the path, and would blunt the silence limit. */
static const uint64_t SAMPLE_LIMIT = 2 * SECOND;
enum { MEASURING_PINGS = 3 };

void mc_tunnel_close(Tunnel *tunnel) {
  mc_buffer_free(&tunnel->in);
  mc_buffer_free(&tunnel->out);
  *tunnel = (Tunnel){0};
}

void mc_tunnel_heard(Tunnel *tunnel, uint64_t now) {
  tunnel->heard_at = now;
  tunnel->asked_at = 0;
}

void mc_tunnel_pong(Tunnel *tunnel, uint64_t token, uint64_t now) {
  if (token < tunnel->opened_at || token > tunnel->pinged_at) return;
  uint32_t sample = (uint32_t)mc_max(1, mc_min(now - token, SAMPLE_LIMIT));
  if (tunnel->pongs++ == 0) tunnel->round_trip = tunnel->best_round_trip = sample;
  /* TCP's estimators, RFC 6298. */
  uint32_t deviation = sample > tunnel->round_trip ? sample - tunnel->round_trip : tunnel->round_trip - sample;
  tunnel->jitter = (3 * tunnel->jitter + deviation) / 4;
  tunnel->round_trip = (7 * tunnel->round_trip + sample) / 8;
  if (sample < tunnel->best_round_trip) tunnel->best_round_trip = sample;
}

bool mc_tunnel_is_measured(const Tunnel *tunnel) { return tunnel->pongs >= MEASURING_PINGS; }

void mc_tunnel_ping(Tunnel *tunnel, bool in_session, uint64_t now) {
  if (!tunnel->welcomed) return;
  bool often = in_session || !mc_tunnel_is_measured(tunnel);
  if (tunnel->pinged_at != 0 && now - tunnel->pinged_at < (often ? SESSION_PING_INTERVAL : IDLE_PING_INTERVAL)) return;
  mc_write_ping(&tunnel->out, now);
  tunnel->pinged_at = now;
  if (tunnel->asked_at == 0) tunnel->asked_at = now;
}

/* Silence counts from an unanswered ping, so a pause of this process does not look like a dead door. */
bool mc_tunnel_is_silent(const Tunnel *tunnel, bool in_session, uint64_t now) {
  uint64_t limit = (in_session ? SESSION_SILENCE : IDLE_SILENCE) + 2 * (uint64_t)tunnel->round_trip;
  return tunnel->asked_at != 0 && now - tunnel->heard_at >= limit &&
         now - tunnel->asked_at >= limit - SESSION_PING_INTERVAL;
}
