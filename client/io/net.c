#include "io/net.h"

#include <assert.h>
#include <string.h>

#ifdef _WIN32
#include <winsock2.h>
#include <ws2tcpip.h>

typedef SOCKET Native;
#define NET(name) WSA##name
enum { SEND_FLAGS = 0, SHUT_WR = SD_SEND, ADDRESS_OPTION = SO_EXCLUSIVEADDRUSE };
static int last_error(void) { return WSAGetLastError(); }
static void set_error(int error) { WSASetLastError(error); }

bool mc_net_start(void) {
  WSADATA data;
  return WSAStartup(MAKEWORD(2, 2), &data) == 0;
}

void mc_net_stop(void) { WSACleanup(); }

uint64_t mc_now(void) {
  LARGE_INTEGER count, rate;
  QueryPerformanceCounter(&count);
  QueryPerformanceFrequency(&rate);
  return 1 + (uint64_t)(count.QuadPart / rate.QuadPart * 1000000 + count.QuadPart % rate.QuadPart * 1000000 / rate.QuadPart);
}

static bool configure(Native socket) {
  u_long on = 1;
  SetHandleInformation((HANDLE)socket, HANDLE_FLAG_INHERIT, 0);
  return ioctlsocket(socket, (long)FIONBIO, &on) == 0;
}

/* WSAPoll refuses an empty set. */
static int poll(struct pollfd *sockets, size_t count, int wait_ms) {
  if (count > 0) return WSAPoll(sockets, (ULONG)count, wait_ms);
  Sleep(wait_ms < 0 ? INFINITE : (DWORD)wait_ms);
  return 0;
}
#else
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

typedef int Native;
#define NET(name) name
#define closesocket close
enum { SEND_FLAGS = MSG_NOSIGNAL, ADDRESS_OPTION = SO_REUSEADDR };
static int last_error(void) { return errno; }
static void set_error(int error) { errno = error; }

bool mc_net_start(void) { return true; }
void mc_net_stop(void) {}

uint64_t mc_now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return 1 + (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

static bool configure(Native socket) {
  return fcntl(socket, F_SETFD, FD_CLOEXEC) == 0 && fcntl(socket, F_SETFL, O_NONBLOCK) == 0;
}
#endif

const char *mc_net_error(void) {
  switch (last_error()) {
  case NET(ECONNREFUSED): return "the connection was refused";
  case NET(ECONNRESET):
  case NET(ECONNABORTED): return "the connection was reset";
  case NET(ETIMEDOUT): return "it does not answer";
  case NET(ENETDOWN):
  case NET(ENETUNREACH):
  case NET(EHOSTUNREACH): return "the network has no route to it";
  case NET(EADDRINUSE): return "another program uses that port";
  case NET(EADDRNOTAVAIL): return "the address is not available";
  case NET(EACCES): return "the system or a firewall forbids it";
  case NET(EMFILE):
  case NET(ENOBUFS): return "too many connections are open";
  default: return "a network error occurred";
  }
}

static bool should_retry(void) {
  int error = last_error();
  return error == NET(EWOULDBLOCK) || error == NET(EINPROGRESS) || error == NET(EINTR);
}

void mc_net_close(Socket *socket) {
  int error = last_error();
  if (*socket != NO_SOCKET) closesocket((Native)*socket);
  *socket = NO_SOCKET;
  set_error(error);
}

static bool enable(Socket socket, int level, int option) {
  int on = 1;
  return setsockopt((Native)socket, level, option, (const char *)&on, sizeof on) == 0;
}

static Socket prepare(Native native) {
  Socket socket = (Socket)native;
  if (socket != NO_SOCKET && !(configure(native) && enable(socket, IPPROTO_TCP, TCP_NODELAY))) mc_net_close(&socket);
  return socket;
}

static struct sockaddr_in native_address(MeshAddress address) {
  struct sockaddr_in native = {.sin_family = AF_INET, .sin_port = htons(address.port)};
  memcpy(&native.sin_addr, address.ip, sizeof address.ip);
  return native;
}

Socket mc_net_connect(MeshAddress address) {
  struct sockaddr_in native = native_address(address);
  Socket result = prepare(socket(AF_INET, SOCK_STREAM, 0));
  if (result == NO_SOCKET) return result;
  if (connect((Native)result, (struct sockaddr *)&native, sizeof native) != 0 && !should_retry()) mc_net_close(&result);
  return result;
}

Socket mc_net_listen(MeshAddress *address) {
  struct sockaddr_in native = native_address(*address);
  socklen_t size = sizeof native;
  Socket result = prepare(socket(AF_INET, SOCK_STREAM, 0));
  if (result == NO_SOCKET) return result;
  if (enable(result, SOL_SOCKET, ADDRESS_OPTION) && bind((Native)result, (struct sockaddr *)&native, size) == 0 &&
      listen((Native)result, 128) == 0 && getsockname((Native)result, (struct sockaddr *)&native, &size) == 0) {
    address->port = ntohs(native.sin_port);
  } else {
    mc_net_close(&result);
  }
  return result;
}

Socket mc_net_accept(Socket listener) { return prepare(accept((Native)listener, NULL, NULL)); }

bool mc_net_is_connected(Socket socket) {
  int error = 0;
  socklen_t size = sizeof error;
  if (getsockopt((Native)socket, SOL_SOCKET, SO_ERROR, (char *)&error, &size) != 0) return false;
  set_error(error);
  return error == 0;
}

/* Winsock counts in int. */
static unsigned short clamp(size_t size) { return size > UINT16_MAX ? UINT16_MAX : (unsigned short)size; }
static long outcome(long count) { return count >= 0 ? count : should_retry() ? NET_AGAIN : NET_ERROR; }

long mc_net_read(Socket socket, void *bytes, size_t capacity) {
  return outcome(recv((Native)socket, bytes, clamp(capacity), 0));
}

long mc_net_write(Socket socket, const void *bytes, size_t size) {
  return outcome(send((Native)socket, bytes, clamp(size), SEND_FLAGS));
}

void mc_net_end_writing(Socket socket) { shutdown((Native)socket, SHUT_WR); }

void mc_net_poll(MeshSocket *sockets, size_t count, int wait_ms) {
  struct pollfd native[NET_POLL_LIMIT];
  size_t used = 0;
  assert(count <= NET_POLL_LIMIT);
  for (size_t i = 0; i < count; i++) {
    short events = (short)((sockets[i].read ? POLLIN : 0) | (sockets[i].write ? POLLOUT : 0));
    if (events) native[used++] = (struct pollfd){.fd = (Native)sockets[i].handle, .events = events};
  }
  bool any = poll(used ? native : NULL, used, wait_ms) > 0;
  used = 0;
  for (size_t i = 0; i < count; i++) {
    if (!sockets[i].read && !sockets[i].write) continue;
    int ready = any ? native[used++].revents : 0;
    sockets[i].read = sockets[i].read && (ready & (POLLIN | POLLHUP | POLLERR));
    sockets[i].write = sockets[i].write && (ready & (POLLOUT | POLLHUP | POLLERR));
  }
}

size_t mc_net_resolve(const char *name, MeshAddress *addresses, size_t limit) {
  struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *list;
  if (getaddrinfo(name, NULL, &hints, &list) != 0) return 0;
  size_t count = 0;
  for (const struct addrinfo *item = list; item && count < limit; item = item->ai_next) {
    memcpy(addresses[count++].ip, (const char *)item->ai_addr + offsetof(struct sockaddr_in, sin_addr), 4);
  }
  freeaddrinfo(list);
  return count;
}
