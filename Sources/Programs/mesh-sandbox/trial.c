// `mesh-sandbox --trial`. This process stays outside and relays the ports. Its child, the keeper, is the first process
// of new namespaces, and starts the program.
//
// Where user namespaces are denied, this process brokers the program's sockets instead, and the program enters the
// sandbox of a real map-server. That is the second choice, because it refuses the writes that namespaces only discard.
#define _GNU_SOURCE
#include "trial.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "call_filter.h"
#include "exits.h"
#include "port_relay.h"
#include "private_files.h"
#include "socket_broker.h"
#include "template_link.h"

typedef enum { BY_NAMESPACES, BY_BROKER, NOT_ISOLATED } isolation;

typedef struct {
  isolation isolation;
  place places[PLACE_LIMIT];
  size_t place_count;
  port_list ports;
  // Where the broker gets the program's calls.
  int calls;
  // The socket of a template, or 0.
  int listener;
  char **program;
} trial;

static void add_option(trial *plan, const char *option, const char *value) {
  if (strcmp(option, "--port") == 0) {
    char *rest = NULL;
    const long port = strtol(value, &rest, 10);
    if (*rest != '\0' || port < 1 || port > UINT16_MAX) misuse("--port needs 1 to 65535, not ", value);
    if (plan->ports.count == PORT_LIMIT) misuse("too many ports", "");
    plan->ports.numbers[plan->ports.count++] = (uint16_t)port;
    return;
  }
  static const char *const names[] = {
      [PLACE_SCRATCH] = "--scratch", [PLACE_HIDE] = "--hide", [PLACE_READ] = "--read", [PLACE_WRITE] = "--write"};
  int kind = PLACE_SCRATCH;
  while (kind <= PLACE_WRITE && strcmp(option, names[kind]) != 0) kind++;
  if (kind > PLACE_WRITE) misuse("unknown option ", option);
  if (plan->isolation == BY_BROKER) misuse("--no-namespaces excludes ", option);
  if (plan->place_count == PLACE_LIMIT) misuse("too many paths", "");
  char *path = realpath(value, NULL);
  if (path == NULL && errno != ENOENT && errno != EACCES) fail("cannot find ", value);
  // What the user cannot write to needs no copy, and neither does the home folder `/`.
  if (path == NULL || (kind == PLACE_SCRATCH && (strcmp(path, "/") == 0 || access(path, R_OK | W_OK) != 0))) {
    free(path);
    return;
  }
  plan->places[plan->place_count++] = (place){(place_kind)kind, path};
}

static void read_options(trial *plan, char **words) {
  if (words[0] != NULL && words[1] != NULL && strcmp(words[0], "--listen") == 0) {
    plan->listener = template_listen(words[1]);
    words += 2;
  }
  if (*words != NULL && strcmp(*words, "--no-namespaces") == 0) plan->isolation = BY_BROKER;
  if (*words != NULL && strcmp(*words, "--no-isolation") == 0) plan->isolation = NOT_ISOLATED;
  if (plan->isolation != BY_NAMESPACES) words++;
  for (; *words != NULL && strcmp(*words, "--") != 0; words += 2) {
    if (plan->isolation == NOT_ISOLATED) misuse("--no-isolation excludes ", words[0]);
    if (words[1] == NULL) misuse("a value is missing after ", words[0]);
    add_option(plan, words[0], words[1]);
  }
  if (words[0] == NULL || words[1] == NULL) misuse("no program given", "");
  plan->program = words + 1;
}

static void write_process_file(pid_t process, const char *name, const char *text) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/%s", process, name);
  const int file = open(path, O_WRONLY | O_CLOEXEC);
  if (file < 0 || write(file, text, strlen(text)) < 0) fail("cannot write the namespace's ", name);
  close(file);
}

// Ids keep their numbers. Only root may map others than its own, which it needs for other users' files.
static void map_ids(pid_t keeper, const char *name, unsigned own) {
  char text[4096], path[64];
  snprintf(text, sizeof text, "%u %u 1\n", own, own);
  snprintf(path, sizeof path, "/proc/self/%s", name);
  FILE *ranges = geteuid() == 0 ? fopen(path, "re") : NULL;
  if (ranges != NULL) {
    unsigned first, count;
    for (size_t size = 0; size < sizeof text && fscanf(ranges, "%u %*u %u", &first, &count) == 2;) {
      size += (size_t)snprintf(text + size, sizeof text - size, "%u %u %u\n", first, first, count);
    }
    fclose(ranges);
  }
  write_process_file(keeper, name, text);
}

// Sends or receives the descriptors that the outer process serves. Fails if the other process has ended.
static bool pass_listeners(trial *plan, int link, bool sends) {
  int *const listeners = plan->isolation == BY_BROKER ? &plan->calls : plan->ports.listeners;
  const size_t size = (plan->isolation == BY_BROKER ? 1 : plan->ports.count) * sizeof(int);
  union {
    char bytes[CMSG_SPACE(sizeof plan->ports.listeners)];
    struct cmsghdr header;
  } control = {{0}};
  control.header = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  char byte = 0;
  struct iovec data = {&byte, 1};
  struct msghdr message = {
      .msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_SPACE(size)};
  memcpy(control.bytes + CMSG_LEN(0), listeners, size);
  const ssize_t passed = sends ? sendmsg(link, &message, MSG_NOSIGNAL) : recvmsg(link, &message, 0);
  memcpy(listeners, control.bytes + CMSG_LEN(0), size);
  return passed == 1;
}

static void isolate(trial *plan) {
  private_files_enter(plan->places, plan->place_count);
  port_relay_listen(&plan->ports);
  // Root could otherwise undo the mounts, by itself or through the keeper.
  if (prctl(PR_CAPBSET_DROP, CAP_SYS_ADMIN, 0, 0, 0) < 0 || prctl(PR_CAPBSET_DROP, CAP_SYS_PTRACE, 0, 0, 0) < 0 ||
      prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) {
    fail("cannot drop privileges", "");
  }
  if (call_filter_enforce(call_filter_make_for_trial()) < 0) fail("cannot install the seccomp filter", "");
}

static void divert_network(trial *plan) {
  plan->calls = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ? -1 : call_filter_divert_network();
  if (plan->calls < 0) fail("cannot restrict the network with seccomp", "");
}

static int wait_for(pid_t child) {
  int status = 0;
  for (pid_t ended; (ended = wait(&status)) != child;) {
    if (ended < 0 && errno != EINTR) fail("cannot wait for the program", "");
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static _Noreturn void keep(trial *plan, int link) {
  char byte;
  // The byte comes once the ids are mapped.
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || read(link, &byte, 1) != 1) _exit(EXIT_NO_SANDBOX);
  if (plan->isolation == BY_NAMESPACES) isolate(plan);
  if (plan->isolation == BY_BROKER) divert_network(plan);
  if (!pass_listeners(plan, link, true)) _exit(EXIT_NO_SANDBOX);
  const pid_t child = fork();
  if (child < 0) fail("cannot start ", plan->program[0]);
  if (child > 0) _exit(wait_for(child));
  const int input = plan->listener != 0 ? plan->listener : open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (dup2(input, STDIN_FILENO) < 0) fail("cannot open ", "/dev/null");
  closefrom(3);
  execute(plan->program);
}

// Without a PID namespace, the program's processes become children of this one when their parents end.
static void end_orphans(void) {
  while (waitpid(-1, NULL, WNOHANG) >= 0) {
    DIR *list = opendir("/proc");
    if (list == NULL) fail("cannot list ", "/proc");
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
      const pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
      // Only a running child gives 0.
      if (process <= 0 || waitpid(process, NULL, WNOHANG) != 0) continue;
      kill(process, SIGKILL);
      waitpid(process, NULL, 0);
    }
    closedir(list);
  }
}

int trial_run(char **words) {
  static trial plan;
  read_options(&plan, words);
  int link[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, link) < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0) {
    fail("cannot prepare the trial", "");
  }
  const long namespaces = CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID | CLONE_NEWIPC;
  const bool has_namespaces = plan.isolation == BY_NAMESPACES;
  const pid_t keeper = has_namespaces ? (pid_t)syscall(SYS_clone, namespaces | SIGCHLD, 0L, 0L, 0L, 0L) : fork();
  if (keeper < 0) fail(has_namespaces ? "cannot create user namespaces" : "cannot start a process", "");
  close(link[keeper == 0 ? 0 : 1]);
  if (keeper == 0) keep(&plan, link[1]);
  if (has_namespaces) {
    if (geteuid() != 0) write_process_file(keeper, "setgroups", "deny");
    map_ids(keeper, "uid_map", geteuid());
    map_ids(keeper, "gid_map", getegid());
  }
  if (plan.isolation == BY_BROKER) socket_broker_check(keeper);
  // The link closes when the keeper exits, after its status is fixed.
  if (send(link[0], "", 1, MSG_NOSIGNAL) == 1 && pass_listeners(&plan, link[0], false)) {
    plan.isolation == BY_BROKER ? socket_broker_run(plan.calls, &plan.ports, STDIN_FILENO, link[0])
                                : port_relay_run(&plan.ports, STDIN_FILENO, link[0]);
  }
  kill(keeper, SIGKILL);
  const int status = wait_for(keeper);
  end_orphans();
  return status;
}
