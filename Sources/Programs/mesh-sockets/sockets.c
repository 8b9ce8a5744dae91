// Loaded into home's login-server and web-server with LD_PRELOAD, because a door has their public port.
//
// The server listens on 127.0.0.1:$MESH_LISTEN_PORT instead. A login door connects from 127.0.0.2 and sends the player's
// IPv4 address first, which the server then sees as its peer's. Bans, lock-outs and logs therefore work as without a door.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static const uint32_t door_address = 0x7f000002;
// The door writes the address as soon as it is connected.
static const int address_wait_ms = 250;

int bind(int descriptor, const struct sockaddr *address, socklen_t size) {
  const char *port = getenv("MESH_LISTEN_PORT");
  struct sockaddr_in moved;
  if (port != NULL && address != NULL && size >= sizeof moved && address->sa_family == AF_INET) {
    moved = *(const struct sockaddr_in *)address;
    if (moved.sin_port != 0) {
      moved.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
      moved.sin_port = htons((uint16_t)atoi(port));
      return (int)syscall(SYS_bind, descriptor, &moved, sizeof moved);
    }
  }
  return (int)syscall(SYS_bind, descriptor, address, size);
}

int accept(int listener, struct sockaddr *address, socklen_t *size) {
  const int connection = accept4(listener, address, size, 0);
  if (connection < 0 || address == NULL || *size < sizeof(struct sockaddr_in) || address->sa_family != AF_INET) {
    return connection;
  }
  struct in_addr *peer = &((struct sockaddr_in *)address)->sin_addr;
  if (peer->s_addr != htonl(door_address)) return connection;
  struct pollfd wait = {.fd = connection, .events = POLLIN};
  if (poll(&wait, 1, address_wait_ms) == 1 && recv(connection, peer, sizeof *peer, MSG_DONTWAIT) == sizeof *peer) {
    return connection;
  }
  close(connection);
  errno = ECONNABORTED;
  return -1;
}
