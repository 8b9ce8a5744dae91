// The only way out of a trial's network: a few TCP ports of 127.0.0.1.
#define _GNU_SOURCE
#include "port_relay.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exits.h"

// A connection has the sides `n` and `n ^ 1`. A stock map-server makes four connections.
enum { SIDE_LIMIT = 2 * 128 };

typedef struct {
  int socket;
  // What it has sent, and the other side has not taken yet.
  char bytes[16384];
  size_t start, end;
} side;

static side sides[SIDE_LIMIT];

static struct sockaddr_in loopback(uint16_t port) {
  return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static int discard(int descriptor) {
  const int error = errno;
  close(descriptor);
  errno = error;
  return -1;
}

int loopback_listen(uint16_t port) {
  const struct sockaddr_in address = loopback(port);
  const int own = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (own < 0) return -1;
  const int result = bind(own, (const struct sockaddr *)&address, sizeof address);
  return result < 0 || listen(own, SIDE_LIMIT) < 0 ? discard(own) : own;
}

// It connects in the background, because mesh-ctl may not be accepting yet.
int loopback_connect(uint16_t port) {
  const struct sockaddr_in address = loopback(port);
  const int own = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), yes = 1;
  if (own < 0) return -1;
  setsockopt(own, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  const int result = connect(own, (const struct sockaddr *)&address, sizeof address);
  return result < 0 && errno != EINPROGRESS ? discard(own) : own;
}

void port_relay_listen(port_list *ports) {
  const int control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq interface = {.ifr_name = "lo", .ifr_flags = IFF_UP};
  if (ioctl(control, SIOCSIFFLAGS, &interface) < 0) fail("cannot set up a private network", "");
  close(control);
  for (size_t index = 0; index < ports->count; index++) {
    ports->listeners[index] = loopback_listen(ports->numbers[index]);
    if (ports->listeners[index] < 0) fail("cannot listen in the private network", "");
  }
}

static void disconnect(size_t index) {
  close(sides[index].socket);
  close(sides[index ^ 1].socket);
  sides[index].socket = sides[index ^ 1].socket = -1;
}

static void admit(int listener, uint16_t port) {
  const int inner = accept(listener, NULL, NULL);
  if (inner < 0) return;
  size_t index = 0;
  while (index < SIDE_LIMIT && sides[index].socket >= 0) index += 2;
  if (index == SIDE_LIMIT) {
    fprintf(stderr, "mesh-sandbox: a trial can have only %d connections\n", SIDE_LIMIT / 2);
    close(inner);
    return;
  }
  const int outer = loopback_connect(port), yes = 1;
  sides[index] = (side){.socket = inner};
  sides[index + 1] = (side){.socket = outer};
  setsockopt(inner, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  if (outer < 0) disconnect(index);
}

static struct pollfd awaited_by(size_t index) {
  return sides[index].start == sides[index].end ? (struct pollfd){sides[index].socket, POLLIN, 0}
                                                : (struct pollfd){sides[index ^ 1].socket, POLLOUT, 0};
}

static void forward(size_t index) {
  side *from = &sides[index];
  ssize_t size;
  if (from->start == from->end) {
    size = recv(from->socket, from->bytes, sizeof from->bytes, MSG_DONTWAIT);
    from->start = 0;
    from->end = size > 0 ? (size_t)size : 0;
  } else {
    const int to = sides[index ^ 1].socket;
    size = send(to, from->bytes + from->start, from->end - from->start, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (size > 0) from->start += (size_t)size;
  }
  if (size == 0 || (size < 0 && errno != EAGAIN)) disconnect(index);
}

void port_relay_run(const port_list *ports, int first_end, int second_end) {
  for (size_t index = 0; index < SIDE_LIMIT; index++) sides[index].socket = -1;
  struct pollfd all[2 + SIDE_LIMIT + PORT_LIMIT] = {{first_end, POLLIN, 0}, {second_end, POLLIN, 0}};
  struct pollfd *const streams = all + 2, *const listeners = streams + SIDE_LIMIT;
  for (size_t index = 0; index < ports->count; index++) {
    listeners[index] = (struct pollfd){ports->listeners[index], POLLIN, 0};
  }
  while (all[0].revents == 0 && all[1].revents == 0) {
    for (size_t index = 0; index < SIDE_LIMIT; index++) streams[index] = awaited_by(index);
    if (poll(all, 2 + SIDE_LIMIT + ports->count, -1) < 0 && errno != EINTR) fail("cannot wait for sockets", "");
    for (size_t index = 0; index < SIDE_LIMIT; index++) {
      if (streams[index].revents != 0 && sides[index].socket >= 0) forward(index);
    }
    for (size_t index = 0; index < ports->count; index++) {
      if (listeners[index].revents != 0) admit(ports->listeners[index], ports->numbers[index]);
    }
  }
}
