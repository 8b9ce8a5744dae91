#include "connect/relay.h"

#include "connect/display.h"
#include "core/tunnel.h"

static const uint64_t CONNECT_TIMEOUT = 8 * SECOND;

static const char *server_name(const Relay *relay) {
  return relay->rewriter.service == SERVICE_LOGIN ? "login-server" : "char-server";
}

/* `cause` is why the previous address failed. */
static void connect_next(Relay *relay, const char *cause) {
  mc_net_close(&relay->server.socket);
  while (relay->tried < relay->addresses.count) {
    MeshAddress address = relay->addresses.list[relay->tried++];
    if (mc_same_address(address, relay->routes->list[0].local)) {
      cause = "that is mesh-connect's own address. Correct the server setting";
      continue;
    }
    relay->server.socket = mc_net_connect(address);
    relay->phase = RELAY_CONNECTING;
    relay->connect_by = mc_now() + CONNECT_TIMEOUT;
    if (peer_is_open(&relay->server)) return;
    cause = mc_net_error();
  }
  relay->phase = RELAY_OPEN;
  if (relay->tried == 0) {
    display_say(MESH_ERROR, "Cannot find the server %s. Check the name and your internet connection.", relay->resolver->name);
  } else {
    display_say(MESH_ERROR, "Cannot reach the %s at %s: %s.", server_name(relay),
                mc_address_text(relay->addresses.list[relay->tried - 1]).text, cause);
  }
}

void relay_start(Relay *relay, Socket game, const Route *route, Routes *routes, Resolver *resolver) {
  *relay = (Relay){.game.socket = game,
                   .server.socket = NO_SOCKET,
                   .rewriter = rewriter_new(route->service, routes_redirect, routes),
                   .resolver = resolver,
                   .routes = routes,
                   .addresses = {{route->remote}, 1}};
  if (route->service == SERVICE_LOGIN) resolver_start(resolver);
  else connect_next(relay, NULL);
}

void relay_free(Relay *relay) {
  rewriter_finish(&relay->rewriter, &relay->game.out);
  peer_free(&relay->game);
  peer_free(&relay->server);
}

int relay_interests(const Relay *relay, MeshSocket sockets[2]) {
  bool is_open = relay->phase == RELAY_OPEN;
  sockets[0] = peer_interest(&relay->game, is_open && peer_has_room(&relay->server));
  sockets[1] = peer_interest(&relay->server, is_open && peer_has_room(&relay->game));
  sockets[1].write |= relay->phase == RELAY_CONNECTING;
  return relay->phase == RELAY_RESOLVING ? 2 : 1000;
}

static void open_server(Relay *relay, bool is_writable) {
  if (relay->phase == RELAY_RESOLVING) {
    if (resolver_is_busy(relay->resolver)) return;
    relay->addresses = relay->resolver->known;
    connect_next(relay, NULL);
  } else if (is_writable) {
    if (mc_net_is_connected(relay->server.socket)) relay->phase = RELAY_OPEN;
    else connect_next(relay, mc_net_error());
  } else if (mc_now() >= relay->connect_by) {
    connect_next(relay, "it does not answer");
  }
}

bool relay_serve(Relay *relay, const MeshSocket ready[2]) {
  if (relay->phase != RELAY_OPEN) open_server(relay, ready[1].write);
  if (relay->phase != RELAY_OPEN) return true;
  uint8_t bytes[16384];
  size_t size = ready[1].read ? peer_read(&relay->server, bytes, sizeof bytes) : 0;
  if (size > 0) rewriter_from_server(&relay->rewriter, bytes, size, &relay->game.out);
  size = ready[0].read ? peer_read(&relay->game, bytes, sizeof bytes) : 0;
  if (size > 0) rewriter_from_game(&relay->rewriter, bytes, size);
  mc_buffer_append(&relay->server.out, bytes, size);
  if (relay->rewriter.unknown) {
    display_say(MESH_WARNING, "The %s sent packet %04x, which mesh-connect does not know. If no map appears here, the "
                              "game has connected without failover.", server_name(relay), relay->rewriter.unknown);
    relay->rewriter.unknown = 0;
  }
  peer_flush(&relay->game);
  peer_flush(&relay->server);
  if (!peer_is_open(&relay->server)) {
    rewriter_finish(&relay->rewriter, &relay->game.out);
    peer_end(&relay->game);
  }
  if (!peer_is_open(&relay->game)) peer_end(&relay->server);
  return peer_is_open(&relay->game) || peer_is_open(&relay->server);
}
