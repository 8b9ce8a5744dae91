/* Relays one connection between the game and the login-server or the char door. */
#ifndef CONNECT_RELAY_H
#define CONNECT_RELAY_H

#include "connect/peer.h"
#include "connect/race.h"
#include "connect/routes.h"

enum { RELAY_SOCKETS = 2 + RACE_SOCKETS };

typedef struct {
  Peer game, server;
  Rewriter rewriter;
  enum { RELAY_RESOLVING, RELAY_CONNECTING, RELAY_OPEN } phase;
  Resolver *resolver;
  const Routes *routes;
  Race race;
} Relay;

void relay_start(Relay *relay, Socket game, const Route *route, Routes *routes, Resolver *resolver);
void relay_free(Relay *relay);
/* Writes RELAY_SOCKETS entries, which relay_serve takes back after polling. Returns the longest wait in ms. */
int relay_interests(const Relay *relay, MeshSocket sockets[RELAY_SOCKETS]);
/* Returns false once both sides are closed. */
bool relay_serve(Relay *relay, const MeshSocket ready[RELAY_SOCKETS]);

#endif
