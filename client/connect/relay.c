#include "connect/relay.h"

#include "connect/display.h"
#include "core/tunnel.h"

static const char *server_name(const Relay *relay) {
  return relay->rewriter.service == SERVICE_LOGIN ? "login-server" : "char-server";
}

static void give_up(Relay *relay, MeshAddress address, const char *cause) {
  relay->phase = RELAY_OPEN;
  display_say(MESH_ERROR, "Cannot reach the %s at %s: %s.", server_name(relay), mc_address_text(address).text, cause);
}

static void connect_to(Relay *relay, Addresses addresses) {
  MeshAddress own = relay->routes->list[0].local;
  Addresses others = {0};
  for (size_t i = 0; i < addresses.count; i++) {
    if (!mc_same_address(addresses.list[i], own)) others.list[others.count++] = addresses.list[i];
  }
  if (others.count > 0) {
    relay->phase = RELAY_CONNECTING;
    race_start(&relay->race, others, mc_now());
  } else if (addresses.count > 0) {
    give_up(relay, own, "that is mesh-connect's own address. Correct the server setting");
  } else {
    relay->phase = RELAY_OPEN;
    display_say(MESH_ERROR, "Cannot find the server %s. Check the name and your internet connection.",
                relay->resolver->name);
  }
}

void relay_start(Relay *relay, Socket game, const Route *route, Routes *routes, Resolver *resolver) {
  *relay = (Relay){.game.socket = game,
                   .server.socket = NO_SOCKET,
                   .rewriter = rewriter_new(route->service, routes_redirect, routes),
                   .resolver = resolver,
                   .routes = routes};
  if (route->service == SERVICE_LOGIN) resolver_start(resolver);
  else connect_to(relay, (Addresses){{route->remote}, 1});
}

void relay_free(Relay *relay) {
  rewriter_finish(&relay->rewriter, &relay->game.out);
  race_free(&relay->race);
  peer_free(&relay->game);
  peer_free(&relay->server);
}

int relay_interests(const Relay *relay, MeshSocket sockets[RELAY_SOCKETS]) {
  bool is_open = relay->phase == RELAY_OPEN;
  sockets[0] = peer_interest(&relay->game, is_open && peer_has_room(&relay->server));
  sockets[1] = peer_interest(&relay->server, is_open && peer_has_room(&relay->game));
  int race_wait = race_interests(&relay->race, sockets + 2, mc_now());
  return is_open ? 1000 : relay->phase == RELAY_RESOLVING ? 2 : race_wait;
}

static void open_server(Relay *relay, const MeshSocket ready[RACE_SOCKETS]) {
  if (relay->phase == RELAY_RESOLVING) {
    if (!resolver_is_busy(relay->resolver)) connect_to(relay, relay->resolver->known);
  } else if (race_serve(&relay->race, ready, mc_now(), &relay->server.socket)) {
    if (peer_is_open(&relay->server)) relay->phase = RELAY_OPEN;
    else give_up(relay, relay->race.failed, relay->race.cause);
  }
}

bool relay_serve(Relay *relay, const MeshSocket ready[RELAY_SOCKETS]) {
  if (relay->phase != RELAY_OPEN) open_server(relay, ready + 2);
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
