#include "connect/routes.h"

#include "connect/display.h"

bool routes_open(Routes *routes, MeshAddress login) {
  Socket listener = mc_net_listen(&login);
  routes->list[0] = (Route){.service = SERVICE_LOGIN, .local = login, .listener = listener};
  routes->count = 1;
  return listener != NO_SOCKET;
}

void routes_close(Routes *routes) {
  while (routes->count > 0) mc_net_close(&routes->list[--routes->count].listener);
}

static Route *add(Routes *routes, Service service, MeshAddress remote) {
  MeshAddress local = routes->list[0].local;
  local.port = 0;
  Socket listener = mc_net_listen(&local);
  if (listener == NO_SOCKET) return NULL;
  Route *route = &routes->list[1];
  if (routes->count < ROUTE_LIMIT) {
    route = &routes->list[routes->count++];
  } else {
    for (size_t i = 2; i < ROUTE_LIMIT; i++) {
      if (routes->list[i].used_at < route->used_at) route = &routes->list[i];
    }
    mc_net_close(&route->listener);
  }
  *route = (Route){.service = service, .local = local, .remote = remote, .listener = listener};
  return route;
}

void routes_redirect(void *context, Service service, MeshAddress *address) {
  Routes *routes = context;
  Route *route = NULL;
  for (size_t i = 1; i < routes->count; i++) {
    if (routes->list[i].service == service && mc_same_address(routes->list[i].remote, *address)) route = &routes->list[i];
  }
  if (!route) route = add(routes, service, *address);
  if (!route) {
    display_say(MESH_WARNING, "Cannot open a local port: %s. The game connects without failover.", mc_net_error());
    return;
  }
  route->used_at = mc_now();
  *address = route->local;
}
