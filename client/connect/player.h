/* Carries one game client's map connection through libmeshclient, and logs the changes of its status. */
#ifndef CONNECT_PLAYER_H
#define CONNECT_PLAYER_H

#include "connect/peer.h"
#include "connect/routes.h"

enum { PLAYER_SOCKETS = 1 + MESH_SOCKET_LIMIT };

typedef struct {
  Peer game;
  MeshConnection *connection;
  Routes *routes;
  unsigned number; /* Tells game clients apart in messages */
  bool has_ended;  /* The game has been given the session's last bytes. */
  MeshStatus logged;
  uint64_t logged_at;
} Player;

/* Returns false without memory. */
bool player_start(Player *player, Socket game, MeshClient *client, MeshAddress door, Routes *routes, unsigned number);
void player_free(Player *player);
/* Writes PLAYER_SOCKETS entries, which player_serve takes back after polling. Returns the longest wait in ms. */
int player_interests(const Player *player, MeshSocket sockets[PLAYER_SOCKETS]);
/* Returns false once both sides are closed. */
bool player_serve(Player *player, const MeshSocket ready[PLAYER_SOCKETS]);
void player_log_status(Player *player, const MeshStatus *status);

#endif
