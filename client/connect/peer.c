#include "connect/peer.h"

#include "core/tunnel.h"

static const uint64_t CLOSE_TIMEOUT = 10 * SECOND;

bool peer_is_open(const Peer *peer) { return peer->socket != NO_SOCKET; }
bool peer_has_room(const Peer *peer) { return peer->out.size < PEER_QUEUE_LIMIT; }

MeshSocket peer_interest(const Peer *peer, bool read) {
  return (MeshSocket){peer->socket, peer_is_open(peer) && (read || peer->close_by), peer_is_open(peer) && peer->out.size > 0};
}

void peer_free(Peer *peer) {
  mc_net_close(&peer->socket);
  mc_buffer_free(&peer->out);
}

size_t peer_read(Peer *peer, uint8_t *bytes, size_t capacity) {
  long count = peer_is_open(peer) ? mc_net_read(peer->socket, bytes, capacity) : NET_AGAIN;
  if (count == 0 || count == NET_ERROR) peer_free(peer);
  return count > 0 ? (size_t)count : 0;
}

/* After a write error, reading delivers the last bytes and then closes the socket. */
void peer_flush(Peer *peer) {
  if (peer->out.failed || !peer_is_open(peer)) peer_free(peer);
  while (peer->out.size > 0) {
    long count = mc_net_write(peer->socket, mc_buffer_bytes(&peer->out), peer->out.size);
    if (count == NET_AGAIN) return;
    mc_buffer_consume(&peer->out, count == NET_ERROR ? peer->out.size : (size_t)count);
  }
}

/* Closing with unread input resets the connection, and Windows then discards what the game has not yet read. */
void peer_end(Peer *peer) {
  uint8_t ignored[4096];
  if (peer->close_by == 0) peer->close_by = mc_now() + CLOSE_TIMEOUT;
  peer_read(peer, ignored, sizeof ignored);
  peer_flush(peer);
  if (peer_is_open(peer) && peer->out.size == 0) mc_net_end_writing(peer->socket);
  if (mc_now() >= peer->close_by) peer_free(peer);
}
