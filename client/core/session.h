/* A game session across tunnels, as a state machine without sockets, clock or randomness.
 *
 * The caller keeps one socket for each tunnel of `pool` whose serial is not 0, replaces it when the serial changes, and
 * writes the tunnel's `out` queue to it. Times are in microseconds, and never 0. */
#ifndef MC_SESSION_H
#define MC_SESSION_H

#include "core/pool.h"
#include "core/quality.h"
#include "core/stream.h"
#include "core/text.h"

/* Receives each `object` frame, with the tunnel that it came on. */
typedef void (*ObjectHandler)(void *context, const Tunnel *tunnel, const Frame *frame, uint64_t now);

typedef struct {
  Pool pool;
  Stream stream;
  Quality quality;
  MeshStatus status; /* Without the fields that mc_session_status computes */
  FileReport files;
  Buffer inbox;           /* For the game */
  Buffer held;            /* From the game, during a resume */
  Buffer transfer_packet;
  uint64_t heard_at; /* On the main tunnel, across resumes */
  uint64_t lost_at, next_attempt_at, ended_at;
  uint64_t declined_at; /* The first `end` but a refusal since a candidate last stalled, or 0 */
  const char *refusal; /* Why the ticket is not worth presenting again, or NULL */
  unsigned refusals;   /* Of the current ticket */
  Log log;
  ObjectHandler on_object;
  void *object_context;
} Session;

void mc_session_init(Session *session, MeshAddress door, const uint8_t seed[SEED_SIZE], Log log, uint64_t now);
void mc_session_free(Session *session);

void mc_session_connected(Session *session, Tunnel *tunnel, uint64_t now);
bool mc_session_wants_input(const Session *session, const Tunnel *tunnel);
void mc_session_input(Session *session, Tunnel *tunnel, const uint8_t *bytes, size_t size, uint64_t now);
void mc_session_disconnected(Session *session, Tunnel *tunnel, const char *cause, uint64_t now);
/* Call after input, and at least every 50 ms. */
void mc_session_tick(Session *session, uint64_t now);

size_t mc_session_send_space(const Session *session);
size_t mc_session_send(Session *session, const uint8_t *bytes, size_t size);
bool mc_session_move(Session *session, uint64_t host);
void mc_session_close(Session *session, uint64_t now);
bool mc_session_has_ended(const Session *session);
void mc_session_status(const Session *session, MeshStatus *status);

#endif
