/* The proxy's event loop. */
#include "connect/checker.h"
#include "connect/commands.h"
#include "connect/display.h"
#include "connect/memory.h"
#include "connect/player.h"
#include "connect/relay.h"
#include "core/tunnel.h"

enum {
  RELAY_LIMIT = 64,
  PLAYER_LIMIT = 128,
  SOCKET_LIMIT = ROUTE_LIMIT + RELAY_SOCKETS * RELAY_LIMIT + PLAYER_SOCKETS * PLAYER_LIMIT
};
_Static_assert((int)SOCKET_LIMIT <= NET_POLL_LIMIT, "one poll covers all sockets");
static const uint64_t REFRESH_INTERVAL = 200 * MILLISECOND;

typedef struct {
  const Settings *settings;
  MeshClient *client;
  Routes routes;
  Resolver resolver;
  Checker checker;
  Memory memory;
  size_t relay_count, player_count;
  unsigned sessions;
  uint64_t refreshed_at;
  bool
      accept_failed; /* The listeners rest until the next refresh, or a lack of descriptors would make the loop spin. */
  Relay relays[RELAY_LIMIT];
  Player players[PLAYER_LIMIT];
} Proxy;

static void accept_game(Proxy *proxy, Route *route) {
  Socket game = mc_net_accept(route->listener);
  proxy->accept_failed |= game == NO_SOCKET;
  if (game == NO_SOCKET) return;
  route->used_at = mc_now();
  if (route->service != SERVICE_MAP && proxy->relay_count < RELAY_LIMIT) {
    relay_start(&proxy->relays[proxy->relay_count++], game, route, &proxy->routes, &proxy->resolver);
    proxy->checker.is_wanted |= route->service == SERVICE_LOGIN;
  } else if (route->service == SERVICE_MAP && proxy->player_count < PLAYER_LIMIT &&
             player_start(&proxy->players[proxy->player_count], game, proxy->client, route->remote, &proxy->routes,
                          ++proxy->sessions)) {
    proxy->player_count++;
  } else {
    display_say(MESH_ERROR, "Refused a game client: the limit is %d in the game and %d logging in.", PLAYER_LIMIT,
                RELAY_LIMIT);
    mc_net_close(&game);
  }
}

static void serve(Proxy *proxy) {
  MeshSocket sockets[SOCKET_LIMIT];
  size_t route_count = proxy->routes.count;
  MeshSocket *relays = sockets + route_count, *players = relays + RELAY_SOCKETS * proxy->relay_count;
  int wait = (int)(REFRESH_INTERVAL / MILLISECOND);
  for (size_t i = 0; i < route_count; i++)
    sockets[i] = (MeshSocket){proxy->routes.list[i].listener, !proxy->accept_failed, false};
  for (size_t i = 0; i < proxy->relay_count; i++) {
    int limit = relay_interests(&proxy->relays[i], relays + RELAY_SOCKETS * i);
    if (limit < wait) wait = limit;
  }
  for (size_t i = 0; i < proxy->player_count; i++) {
    int limit = player_interests(&proxy->players[i], players + PLAYER_SOCKETS * i);
    if (limit < wait) wait = limit;
  }
  mc_net_poll(sockets, (size_t)(players - sockets) + PLAYER_SOCKETS * proxy->player_count, wait);

  /* Backwards, so that the last entry, which fills a gap, has been served. */
  for (size_t i = proxy->player_count; i-- > 0;) {
    if (player_serve(&proxy->players[i], players + PLAYER_SOCKETS * i)) continue;
    player_free(&proxy->players[i]);
    proxy->players[i] = proxy->players[--proxy->player_count];
  }
  for (size_t i = proxy->relay_count; i-- > 0;) {
    if (relay_serve(&proxy->relays[i], relays + RELAY_SOCKETS * i)) continue;
    relay_free(&proxy->relays[i]);
    proxy->relays[i] = proxy->relays[--proxy->relay_count];
  }
  for (size_t i = 0; i < route_count; i++) {
    if (sockets[i].read) accept_game(proxy, &proxy->routes.list[i]);
  }
}

/* With several game clients, the status line shows the one with the worst connection. */
static void refresh(Proxy *proxy) {
  MeshStatus status, worst = {0};
  size_t playing = 0;
  for (size_t i = 0; i < proxy->player_count; i++) {
    mesh_connection_status(proxy->players[i].connection, &status);
    if (status.state >= MESH_TRANSFER) continue;
    player_log_status(&proxy->players[i], &status);
    if (i == 0 && status.door_host != 0) memory_update(&proxy->memory, proxy->settings, status.door, proxy->client);
    if (playing++ == 0 || status.state > worst.state ||
        (status.state == worst.state && status.quality > worst.quality)) {
      worst = status;
    }
  }
  char text[STATUS_LIMIT], line[STATUS_LIMIT + 32];
  display_describe(&worst, text);
  snprintf(line, sizeof line, "Worst of %zu: %s", playing, text);
  display_status(playing > 1 ? line : playing ? text : proxy->relay_count ? "Logging in" : "Waiting for the game");
  checker_tick(&proxy->checker);
  proxy->accept_failed = false;
}

int run_proxy(const Settings *settings, MeshClient *client) {
  /* Static storage costs memory only where it is used. */
  static Proxy storage;
  Proxy *proxy = &storage;
  proxy->settings = settings;
  proxy->client = proxy->checker.client = client;
  proxy->checker.game_dir = settings->game_dir;
  proxy->resolver.name = settings->server_name;
  proxy->resolver.port = settings->server_port;
  proxy->memory = memory_load(settings);
  if (!routes_open(&proxy->routes, settings->listen)) {
    display_say(MESH_ERROR, "Cannot listen on %s: %s. Is mesh-connect already running?",
                mc_address_text(settings->listen).text, mc_net_error());
    return EXIT_UNAVAILABLE;
  }
  display_say(MESH_INFO, "Listening on %s for the server %s:%u. Start the game, and keep mesh-connect running.",
              mc_address_text(proxy->routes.list[0].local).text, settings->server_name, settings->server_port);
  display_contact(proxy->memory.contact);
  if (settings->key_count == 0)
    display_say(MESH_WARNING, "No operator_key is set, so files are not checked and maps are not fetched.");

  while (!system_stop_requested()) {
    serve(proxy);
    if (mc_now() - proxy->refreshed_at < REFRESH_INTERVAL) continue;
    refresh(proxy);
    proxy->refreshed_at = mc_now();
  }
  while (proxy->player_count > 0) player_free(&proxy->players[--proxy->player_count]);
  while (proxy->relay_count > 0) relay_free(&proxy->relays[--proxy->relay_count]);
  routes_close(&proxy->routes);
  checker_free(&proxy->checker);
  resolver_wait(&proxy->resolver);
  return 0;
}
