/* One loopback port for each server address that the game is sent to. The port alone says where a connection goes, so
 * any number of game clients can share it, and the game can return to the char-server later. */
#ifndef CONNECT_ROUTES_H
#define CONNECT_ROUTES_H

#include "connect/rewrite.h"
#include "io/net.h"

enum { ROUTE_LIMIT = 96 };

typedef struct {
  Service service;
  MeshAddress local, remote;
  Socket listener;
  uint64_t used_at;
} Route;

typedef struct {
  Route list[ROUTE_LIMIT]; /* The first is for the login-server. */
  size_t count;
} Routes;

/* On failure, mc_net_error has the cause. */
bool routes_open(Routes *routes, MeshAddress login);
void routes_close(Routes *routes);
/* A Redirect. When the table is full, it replaces the least recently used route. */
void routes_redirect(void *routes, Service service, MeshAddress *address);

#endif
