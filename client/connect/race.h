/* Connects to whichever of a server's addresses answers first. */
#ifndef CONNECT_RACE_H
#define CONNECT_RACE_H

#include "connect/resolver.h"
#include "io/net.h"

enum { RACE_SOCKETS = SERVER_ADDRESS_LIMIT };

typedef struct {
  Addresses addresses;
  Socket sockets[RACE_SOCKETS]; /* Valid below `started`; NO_SOCKET after a failure */
  size_t started;
  uint64_t next_at, give_up_at;
  MeshAddress failed; /* The latest failure */
  const char *cause;
} Race;

/* Needs at least one address. Earlier addresses get a head start. */
void race_start(Race *race, Addresses addresses, uint64_t now);
/* Writes RACE_SOCKETS entries, which race_serve takes back after polling. Returns the longest wait in ms. */
int race_interests(const Race *race, MeshSocket sockets[RACE_SOCKETS], uint64_t now);
/* Returns true when the race is over. The caller then owns `winner`, which is NO_SOCKET if all addresses failed. */
bool race_serve(Race *race, const MeshSocket ready[RACE_SOCKETS], uint64_t now, Socket *winner);
void race_free(Race *race);

#endif
