// Loaded into home's servers with LD_PRELOAD.
//
// A door has the public port of the login-server and the web-server, which listen on 127.0.0.1:$MESH_LISTEN_PORT instead,
// and only for their own user. The door connects from 127.0.0.2 and sends the player's IPv4 address first, which the server
// then sees as its peer's. Bans, lock-outs and logs therefore work as without a door.
//
// While a server's main loop turns, it sends a byte a second to the socket $MESH_HEARTBEAT.
//
// The char-server idles for a second before it connects to the login-server, and a takeover waits for that. With
// $MESH_SKIP_SECOND, the main loop's first wait therefore ends at once, and the monotonic clock jumps by a second.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const uint32_t door_address = 0x7f000002;
// The door writes the address as soon as it is connected.
static const int address_wait_ms = 250;
// By the door's port, which unlike a descriptor has a small range.
static _Atomic in_addr_t players[UINT16_MAX + 1];

// A server with AddressSanitizer would refuse to start behind another library.
const char *__asan_default_options(void) { return "verify_asan_link_order=0"; }

// MARK: The moved port

// The port is 0 in a server that keeps its own.
static struct sockaddr_in moved_address(void) {
  const char *port = getenv("MESH_LISTEN_PORT");
  return (struct sockaddr_in){
      .sin_family = AF_INET, .sin_port = htons(port ? (uint16_t)atoi(port) : 0), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static bool is_moved(int descriptor) {
  struct sockaddr_in own = {0};
  socklen_t size = sizeof own;
  return getsockname(descriptor, (struct sockaddr *)&own, &size) == 0 && own.sin_family == AF_INET &&
         own.sin_port == moved_address().sin_port;
}

int bind(int descriptor, const struct sockaddr *address, socklen_t size) {
  const struct sockaddr_in moved = moved_address();
  if (moved.sin_port != 0 && address != NULL && size >= sizeof moved && address->sa_family == AF_INET &&
      ((const struct sockaddr_in *)address)->sin_port != 0) {
    return (int)syscall(SYS_bind, descriptor, &moved, sizeof moved);
  }
  return (int)syscall(SYS_bind, descriptor, address, size);
}

// The servers ask for 5, but all clients that have waited for a takeover arrive at once.
int listen(int descriptor, int backlog) {
  return (int)syscall(SYS_listen, descriptor, backlog < SOMAXCONN ? SOMAXCONN : backlog);
}

// Asks the kernel for the other end's socket, as `LocalSockets.user` does for the ports of mesh-home.
static bool is_own_user(struct sockaddr_in peer) {
  const struct sockaddr_in own = moved_address();
  const struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
  } request = {
      {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
      {.sdiag_family = AF_INET,
       .sdiag_protocol = IPPROTO_TCP,
       .id = {.idiag_sport = peer.sin_port,
              .idiag_dport = own.sin_port,
              .idiag_src = {peer.sin_addr.s_addr},
              .idiag_dst = {own.sin_addr.s_addr},
              .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct {
    struct nlmsghdr header;
    struct inet_diag_msg body;
  } reply;
  const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return false;
  const bool is_answered = send(kernel, &request, sizeof request, 0) == sizeof request &&
                           recv(kernel, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply;
  close(kernel);
  // Without that socket, the kernel may name a listener. A closed socket has no inode, and seems to be root's.
  return is_answered && reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY && reply.body.id.idiag_dport == own.sin_port &&
         reply.body.idiag_inode != 0 && reply.body.idiag_uid == geteuid();
}

static bool is_door(struct sockaddr_in peer) { return peer.sin_addr.s_addr == htonl(door_address); }

static bool read_player(int connection, struct sockaddr_in door) {
  struct pollfd wait = {.fd = connection, .events = POLLIN};
  in_addr_t player;
  if (poll(&wait, 1, address_wait_ms) != 1 || recv(connection, &player, sizeof player, MSG_DONTWAIT) != sizeof player) {
    return false;
  }
  players[door.sin_port] = player;
  return true;
}

static void name_peer(struct sockaddr_in peer, struct sockaddr *address, socklen_t *size) {
  if (address == NULL || size == NULL) return;
  if (is_door(peer)) peer.sin_addr.s_addr = players[peer.sin_port];
  memcpy(address, &peer, *size < sizeof peer ? *size : sizeof peer);
  *size = sizeof peer;
}

int accept4(int listener, struct sockaddr *address, socklen_t *size, int flags) {
  if (!is_moved(listener)) return (int)syscall(SYS_accept4, listener, address, size, flags);
  // The web-server, whose listener blocks, would close it after an error.
  do {
    struct sockaddr_in peer;
    const int connection = (int)syscall(SYS_accept4, listener, &peer, &(socklen_t){sizeof peer}, flags);
    if (connection < 0) return connection;
    if (is_own_user(peer) && (!is_door(peer) || read_player(connection, peer))) {
      name_peer(peer, address, size);
      return connection;
    }
    close(connection);
  } while ((fcntl(listener, F_GETFL) & O_NONBLOCK) == 0);
  errno = ECONNABORTED;
  return -1;
}

int accept(int listener, struct sockaddr *address, socklen_t *size) { return accept4(listener, address, size, 0); }

int getpeername(int connection, struct sockaddr *address, socklen_t *size) {
  if (!is_moved(connection)) return (int)syscall(SYS_getpeername, connection, address, size);
  struct sockaddr_in peer;
  if (syscall(SYS_getpeername, connection, &peer, &(socklen_t){sizeof peer}) != 0) return -1;
  name_peer(peer, address, size);
  return 0;
}

// MARK: The main loop

static _Atomic bool has_skipped;

static bool skip_second(void) {
  if (has_skipped || getenv("MESH_SKIP_SECOND") == NULL || gettid() != getpid()) return false;
  has_skipped = true;
  return true;
}

// Without dlsym, because an allocator may ask for the time while it is being loaded.
int clock_gettime(clockid_t clock, struct timespec *now) {
  const int status = (int)syscall(SYS_clock_gettime, clock, now);
  if (status == 0 && clock == CLOCK_MONOTONIC && has_skipped) now->tv_sec += 1;
  return status;
}

static void beat(void) {
  static _Thread_local time_t last;
  const time_t now = time(NULL);
  if (now == last) return;
  last = now;
  const char *descriptor = getenv("MESH_HEARTBEAT");
  if (descriptor != NULL && gettid() == getpid()) send(atoi(descriptor), "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

int select(int count, fd_set *readable, fd_set *writable, fd_set *failed, struct timeval *limit) {
  static _Thread_local __typeof__(select) *original;
  if (original == NULL) original = dlsym(RTLD_NEXT, "select");
  beat();
  struct timeval no_wait = {0};
  return original(count, readable, writable, failed, skip_second() ? &no_wait : limit);
}

int epoll_wait(int descriptor, struct epoll_event *events, int count, int limit) {
  beat();
  return epoll_pwait(descriptor, events, count, skip_second() ? 0 : limit, NULL);
}
