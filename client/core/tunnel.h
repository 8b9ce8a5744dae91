/* One connection to a door: its queues, its round trip and its liveness. Times are in microseconds. */
#ifndef MC_TUNNEL_H
#define MC_TUNNEL_H

#include "core/frames.h"

#define MILLISECOND UINT64_C(1000)
#define SECOND UINT64_C(1000000)

typedef enum {
  ROLE_FREE,
  ROLE_MAIN,      /* Carries the session */
  ROLE_CANDIDATE, /* Waits for the answer to `resume` */
  ROLE_SPARE,
  ROLE_PROBE,  /* Measures a door, and may become the spare */
  ROLE_CLOSING /* Delivers its last bytes */
} Role;

typedef struct {
  Role role;
  uint32_t serial; /* Differs for each connection; 0 when free */
  MeshAddress address;
  uint64_t host; /* Before the welcome: the expected host, or 0 for any */
  bool connected, welcomed;
  bool fetching; /* A `fetch` is unanswered. */
  uint8_t challenge[CHALLENGE_SIZE];
  WorldMark world;
  Buffer in, out;
  uint64_t opened_at, heard_at, pinged_at;
  uint64_t asked_at; /* The first ping since heard_at, or 0 */
  uint32_t pongs, round_trip, best_round_trip, jitter;
} Tunnel;

void mc_tunnel_close(Tunnel *tunnel);
void mc_tunnel_heard(Tunnel *tunnel, uint64_t now);
void mc_tunnel_pong(Tunnel *tunnel, uint64_t token, uint64_t now);
/* Sends a ping if one is due. */
void mc_tunnel_ping(Tunnel *tunnel, bool in_session, uint64_t now);
bool mc_tunnel_is_measured(const Tunnel *tunnel);
bool mc_tunnel_is_silent(const Tunnel *tunnel, bool in_session, uint64_t now);

#endif
