/* Relays one connection between the game and the login-server or the char door. */
#ifndef CONNECT_RELAY_H
#define CONNECT_RELAY_H

#include "connect/peer.h"
#include "connect/resolver.h"
#include "connect/routes.h"

typedef struct {
  Peer game, server;
  Rewriter rewriter;
  enum { RELAY_RESOLVING, RELAY_CONNECTING, RELAY_OPEN } phase;
  Resolver *resolver;
  const Routes *routes;
  Addresses addresses;
  size_t tried;
  uint64_t connect_by;
} Relay;

void relay_start(Relay *relay, Socket game, const Route *route, Routes *routes, Resolver *resolver);
void relay_free(Relay *relay);
/* Writes two entries, which relay_serve takes back after polling. Returns the longest wait in ms. */
int relay_interests(const Relay *relay, MeshSocket sockets[2]);
/* Returns false once both sides are closed. */
bool relay_serve(Relay *relay, const MeshSocket ready[2]);

#endif
