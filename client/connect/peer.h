/* A socket with a queue of bytes to write. */
#ifndef CONNECT_PEER_H
#define CONNECT_PEER_H

#include "core/bytes.h"
#include "io/net.h"

/* Nothing more is read for a peer whose queue holds this much. */
enum { PEER_QUEUE_LIMIT = 32 * 1024 };

typedef struct {
  Socket socket; /* NO_SOCKET once the other side has closed */
  Buffer out;
  uint64_t close_by; /* 0 until peer_end */
} Peer;

bool peer_is_open(const Peer *peer);
bool peer_has_room(const Peer *peer);
MeshSocket peer_interest(const Peer *peer, bool read);
/* Returns 0 if nothing is waiting or the socket has closed. */
size_t peer_read(Peer *peer, uint8_t *bytes, size_t capacity);
void peer_flush(Peer *peer);
/* Call repeatedly: delivers the queue, and closes once the other side has, or after 10 s. */
void peer_end(Peer *peer);
void peer_free(Peer *peer);

#endif
