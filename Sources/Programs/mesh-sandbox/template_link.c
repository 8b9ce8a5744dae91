// The socket of a template map-server, and the request for a fork.
// extension/mesh/pure/process/fork_server.hpp is the other side.
#define _GNU_SOURCE
#include "template_link.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "exits.h"

enum { REQUEST_LIMIT = 65536 };
// The node starts a template and its first fork in the same moment.
enum { CONNECT_TRIES = 1000, CONNECT_PAUSE_MICROSECONDS = 10000 };

// A socket's address has room for only 107 bytes, so it names the folder by a
// descriptor, which stays open.
static struct sockaddr_un address_of(const char* path, const char* ending) {
  const char* slash = strrchr(path, '/');
  if (path[0] != '/' || strlen(slash) > 64) misuse("a socket needs an absolute path and a short name, not ", path);
  char folder[PATH_MAX];
  snprintf(folder, sizeof folder, "%.*s/", (int)(slash - path), path);
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  const int descriptor = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d%s%s", descriptor, slash, ending);
  return address;
}

int template_listen(const char* path) {
  // The socket gets its name once it listens, so a refused connection means
  // that the template has ended.
  const struct sockaddr_un draft = address_of(path, ".new");
  const int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  unlink(draft.sun_path);
  if (bind(listener, (const struct sockaddr*)&draft, sizeof draft) < 0 || listen(listener, SOMAXCONN) < 0 ||
      rename(draft.sun_path, path) < 0) {
    fail("cannot listen at ", path);
  }
  return listener;
}

static int connect_to(int link, const char* path) {
  const struct sockaddr_un address = address_of(path, "");
  const int yes = 1;
  if (setsockopt(link, SOL_SOCKET, SO_PASSCRED, &yes, sizeof yes) < 0) return -1;
  for (int tries = 1; connect(link, (const struct sockaddr*)&address, sizeof address) < 0; tries++) {
    if (errno != ENOENT || tries == CONNECT_TRIES) return -1;
    usleep(CONNECT_PAUSE_MICROSECONDS);
  }
  return 0;
}

static void add_word(struct iovec* request, const char* word) {
  const size_t size = strlen(word) + 1;
  if (size <= REQUEST_LIMIT && request->iov_len <= REQUEST_LIMIT - size) {
    memcpy((char*)request->iov_base + request->iov_len, word, size);
  }
  request->iov_len += size;
}

static int send_request(int link, bool is_trial, char** arguments, int rules) {
  static char text[REQUEST_LIMIT];
  char folder[PATH_MAX];
  if (getcwd(folder, sizeof folder) == NULL) return -1;
  struct iovec request = {text, 0};
  add_word(&request, is_trial ? "trial" : "server");
  add_word(&request, folder);
  for (char** word = arguments; *word != NULL; word++) add_word(&request, *word);
  add_word(&request, "");
  for (char** word = environ; *word != NULL; word++) add_word(&request, *word);
  if (request.iov_len > REQUEST_LIMIT) return errno = E2BIG, -1;
  const int files[] = {STDOUT_FILENO, STDERR_FILENO, rules};
  const size_t size = (rules < 0 ? 2 : 3) * sizeof(int);
  union {
    char bytes[CMSG_SPACE(sizeof files)];
    struct cmsghdr header;
  } control = {{0}};
  control.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(control.bytes + CMSG_LEN(0), files, size);
  const struct msghdr message = {
      .msg_iov = &request, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_SPACE(size)};
  return sendmsg(link, &message, MSG_NOSIGNAL) < 0 ? -1 : 0;
}

// The kernel names the sender, so the template cannot name another process.
static pid_t receive_sender(int link) {
  union {
    char bytes[CMSG_SPACE(sizeof(struct ucred))];
    struct cmsghdr header;
  } control = {{0}};
  char byte;
  struct iovec data = {&byte, 1};
  struct msghdr message = {
      .msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  struct ucred sender = {0};
  if (recvmsg(link, &message, 0) == 1 && control.header.cmsg_type == SCM_CREDENTIALS) {
    memcpy(&sender, control.bytes + CMSG_LEN(0), sizeof sender);
  }
  return sender.pid > 0 ? sender.pid : (errno = ECONNRESET, -1);
}

int fork_request(forked_server* server, const char* path, bool is_trial, char** arguments, int rules) {
  server->link = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (connect_to(server->link, path) < 0 || send_request(server->link, is_trial, arguments, rules) < 0) return -1;
  server->process = receive_sender(server->link);
  return server->process < 0 ? -1 : 0;
}

// A first byte keeps the message from being empty.
static void release(const forked_server* server, const call_filter* filter) {
  char byte = 0;
  struct iovec parts[] = {{&byte, 1}, {(void*)filter->steps, filter->count * sizeof filter->steps[0]}};
  const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
  if (sendmsg(server->link, &message, MSG_NOSIGNAL) < 0) fail("the forked map-server has ended", "");
}

static int write_number(const char* path, int number) {
  const int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
  return file < 0 || dprintf(file, "%d", number) < 0 ? -1 : close(file);
}

void fork_hand_over(const forked_server* server, const call_filter* filter, const char* report) {
  if (write_number(report, server->process) < 0) fail("cannot write ", report);
  release(server, filter);
}

void fork_attend(const forked_server* server, const call_filter* filter) {
  // When one end closes, however this process ends, the kernel signals the
  // owner of the other end.
  int lifeline[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, lifeline) < 0) fail("cannot watch the trial", "");
  for (int index = 0; index < 2; index++) {
    if (fcntl(lifeline[index], F_SETOWN, server->process) < 0 || fcntl(lifeline[index], F_SETSIG, SIGKILL) < 0 ||
        fcntl(lifeline[index], F_SETFL, O_ASYNC) < 0) {
      fail("cannot watch the trial", "");
    }
  }
  // If memory runs out, the kernel is to end the trial and not the game.
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/oom_score_adj", server->process);
  write_number(path, 1000);
  release(server, filter);
  struct pollfd ends[] = {{server->link, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
  while (poll(ends, 2, -1) < 0 && errno == EINTR) continue;
  close(lifeline[0]);
  poll(ends, 1, -1);
}
