#include "connect/player.h"

#include <string.h>

#include "connect/display.h"
#include "core/tunnel.h"

static const uint64_t LOG_INTERVAL = 60 * SECOND;

bool player_start(Player *player, Socket game, MeshClient *client, MeshAddress door, Routes *routes, unsigned number) {
  *player = (Player){
      .game.socket = game, .connection = mesh_connection_open(client, door), .routes = routes, .number = number};
  return player->connection != NULL;
}

void player_free(Player *player) {
  mesh_connection_free(player->connection);
  peer_free(&player->game);
}

int player_interests(const Player *player, MeshSocket sockets[PLAYER_SOCKETS]) {
  memset(sockets, 0, PLAYER_SOCKETS * sizeof *sockets);
  sockets[0] = peer_interest(&player->game, mesh_connection_send_space(player->connection) > 0);
  mesh_connection_sockets(player->connection, sockets + 1);
  return mesh_connection_timeout(player->connection);
}

/* Returns true once nothing is left in the library. */
static bool pass_to_game(Player *player) {
  uint8_t bytes[16384];
  peer_flush(&player->game);
  while (peer_has_room(&player->game)) {
    size_t size = mesh_connection_receive(player->connection, bytes, sizeof bytes);
    if (size == 0) return true;
    mc_buffer_append(&player->game.out, bytes, size);
    peer_flush(&player->game);
  }
  return false;
}

static void end_session(Player *player, const MeshStatus *status) {
  player->has_ended = true;
  if (status->state != MESH_TRANSFER) {
    display_say(MESH_INFO, "Session %u ended.", player->number);
    return;
  }
  uint8_t packet[MESH_TRANSFER_PACKET_LIMIT];
  MeshAddress address = status->door;
  display_say(MESH_INFO, "Session %u moves to the door at %s.", player->number, mc_address_text(address).text);
  routes_redirect(player->routes, SERVICE_MAP, &address);
  mc_buffer_append(&player->game.out, packet, mesh_connection_transfer_packet(player->connection, address, packet));
  player->game.close_by = mc_now() + 30 * SECOND;
}

bool player_serve(Player *player, const MeshSocket ready[PLAYER_SOCKETS]) {
  MeshConnection *connection = player->connection;
  uint8_t bytes[16384];
  size_t space =
      player->has_ended ? sizeof bytes : (size_t)mc_min(sizeof bytes, mesh_connection_send_space(connection));
  if (ready[0].read && space > 0) mesh_connection_send(connection, bytes, peer_read(&player->game, bytes, space));
  if (!peer_is_open(&player->game)) mesh_connection_close(connection);

  bool is_due = mesh_connection_timeout(connection) == 0;
  for (size_t i = 1; i < PLAYER_SOCKETS; i++) is_due |= ready[i].read || ready[i].write;
  if (is_due) mesh_connection_process(connection, 0);

  bool is_drained = pass_to_game(player);
  MeshStatus status;
  mesh_connection_status(connection, &status);
  if (status.state < MESH_TRANSFER || !is_drained) return true;
  if (!player->has_ended) end_session(player, &status);
  /* A game that is sent elsewhere closes by itself, and would take our closing for a disconnect. */
  if (status.state == MESH_TRANSFER && mc_now() < player->game.close_by) peer_flush(&player->game);
  else peer_end(&player->game);
  MeshSocket sockets[MESH_SOCKET_LIMIT];
  return peer_is_open(&player->game) || mesh_connection_sockets(connection, sockets) > 0;
}

/* A terminal has the status line for all but the choice of door. An improved quality waits for the next regular line,
 * so that a connection near a threshold does not fill the log. */
void player_log_status(Player *player, const MeshStatus *status) {
  const MeshStatus *logged = &player->logged;
  if (status->state != MESH_CONNECTED) return;
  bool is_news = player->logged_at == 0 || status->door_host != logged->door_host;
  if (!display_is_terminal()) {
    is_news |= strcmp(status->map, logged->map) != 0 || status->map_host != logged->map_host ||
               status->quality > logged->quality || status->resumable != logged->resumable ||
               !status->spare_host != !logged->spare_host || mc_now() - player->logged_at >= LOG_INTERVAL;
  }
  if (!is_news) return;
  char text[STATUS_LIMIT];
  display_describe(status, text);
  display_say(MESH_INFO, "Session %u: %s.", player->number, text);
  player->logged = *status;
  player->logged_at = mc_now();
}
