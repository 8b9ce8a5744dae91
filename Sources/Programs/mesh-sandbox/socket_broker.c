// The network of a trial without namespaces. Its own calls of `connect` and `listen` never reach the kernel. This
// process replaces the caller's socket with one of 127.0.0.1, so changing the address meanwhile gains nothing.
//
// Landlock would not do: Debian 12's cannot restrict the network, and later ones restrict ports but not addresses.
#define _GNU_SOURCE
#include "socket_broker.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "exits.h"

static int open_memory(pid_t process) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/mem", process);
  return open(path, O_RDONLY | O_CLOEXEC);
}

void socket_broker_check(pid_t process) {
  const int memory = open_memory(process);
  if (memory < 0) fail("cannot watch the trial's connections", "");
  close(memory);
}

// The port of 127.0.0.1 that `connect` names, or 0 unless it is one of `ports`.
static uint16_t allowed_port(const struct seccomp_notif *call, const port_list *ports) {
  struct sockaddr_in address;
  const int memory = open_memory((pid_t)call->pid);
  const ssize_t size = pread(memory, &address, sizeof address, (off_t)call->data.args[1]);
  close(memory);
  if (size != sizeof address || address.sin_family != AF_INET || address.sin_addr.s_addr != htonl(INADDR_LOOPBACK)) {
    return 0;
  }
  for (size_t index = 0; index < ports->count; index++) {
    if (ports->numbers[index] == ntohs(address.sin_port)) return ports->numbers[index];
  }
  return 0;
}

// Puts `own` in the place of the caller's socket, with the same flags. Returns 0 or an error number.
static int replace_socket(int calls, const struct seccomp_notif *call, int own) {
  const uint32_t number = (uint32_t)call->data.args[0];
  char path[64];
  snprintf(path, sizeof path, "/proc/%u/fdinfo/%u", call->pid, number);
  FILE *facts = fopen(path, "re");
  if (facts == NULL) return EBADF;
  unsigned flags = 0;
  const int count = fscanf(facts, "pos: %*d flags: %o", &flags);
  fclose(facts);
  if (count != 1) return EBADF;
  const struct seccomp_notif_addfd change = {
      call->id, SECCOMP_ADDFD_FLAG_SETFD, (uint32_t)own, number, flags & O_CLOEXEC};
  if (fcntl(own, F_SETFL, flags & O_NONBLOCK) < 0) return errno;
  return ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &change) < 0 ? errno : 0;
}

// Returns 0 or an error number. A listener gets any free port, so it cannot take the place of the game's.
static int carry_out(int calls, const struct seccomp_notif *call, const port_list *ports) {
  const bool listens = call->data.nr == SYS_listen;
  const uint16_t port = listens ? 0 : allowed_port(call, ports);
  if (!listens && port == 0) return ENETUNREACH;
  const int own = listens ? loopback_listen(0) : loopback_connect(port);
  if (own < 0) return errno;
  const int error = replace_socket(calls, call, own);
  close(own);
  return error;
}

void socket_broker_run(int calls, const port_list *ports, int first_end, int second_end) {
  struct pollfd all[] = {{first_end, POLLIN, 0}, {second_end, POLLIN, 0}, {calls, POLLIN, 0}};
  while (all[0].revents == 0 && all[1].revents == 0) {
    if (poll(all, 3, -1) < 0 && errno != EINTR) fail("cannot wait for the trial", "");
    struct seccomp_notif call = {0};
    // Either request fails if a signal has interrupted the caller.
    if (!(all[2].revents & POLLIN) || ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) continue;
    const struct seccomp_notif_resp answer = {.id = call.id, .error = -carry_out(calls, &call, ports)};
    ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer);
  }
}
