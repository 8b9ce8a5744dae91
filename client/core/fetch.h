/* Asks for one object at a time: picks the tunnel, and tries again after a bad answer or a lost tunnel. */
#ifndef MC_FETCH_H
#define MC_FETCH_H

#include "core/session.h"

typedef struct {
  ObjectName name;
  bool active;
  uint32_t serial; /* Of the tunnel that was asked, or 0 */
  uint32_t failures;
  uint64_t bad_host; /* Gave the last bad answer */
  uint64_t due_at;   /* When to ask, or to stop waiting for the answer */
} Fetch;

void mc_fetch_start(Fetch *fetch, ObjectType type, const uint8_t hash[HASH_SIZE], uint64_t now);
void mc_fetch_tick(Fetch *fetch, Session *session, uint64_t now);
/* Returns true if the frame holds the wanted object. The caller then verifies it, and either clears `active` or calls
 * mc_fetch_reject. */
bool mc_fetch_answer(Fetch *fetch, const Tunnel *tunnel, const Frame *frame, uint64_t now);
void mc_fetch_reject(Fetch *fetch, uint64_t host, uint64_t now);
bool mc_fetch_is_hopeless(const Fetch *fetch);

#endif
