// mesh-sandbox restricts itself and then executes a program. The process id does not change, so the parent's signals,
// the exit status, /proc readings and the parent-death signal work as they do without a sandbox.
#define _GNU_SOURCE
#include <errno.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "call_filter.h"
#include "exits.h"
#include "file_rules.h"
#include "template_link.h"
#include "trial.h"

static const char usage[] =
    "Usage: mesh-sandbox [OPTION]... -- PROGRAM [ARGUMENT]...\n"
    "       mesh-sandbox [--max-abi N] --probe\n"
    "       mesh-sandbox --trial [OPTION]... -- PROGRAM [ARGUMENT]...\n"
    "\n"
    "Runs PROGRAM with access to the given paths only. mesh-node starts map-servers this way.\n"
    "\n"
    "  --read PATH     Allow reading and executing.\n"
    "  --create PATH   Allow reading, writing and creating files.\n"
    "  --write PATH    Also allow creating folders and deleting.\n"
    "  --socket PATH   Allow connecting to Unix sockets. Before Landlock 9 this allows every path.\n"
    "  --max-abi N     Use no Landlock version above N, to test the behaviour of an older kernel.\n"
    "  --probe         Check that the kernel supports the sandbox, and print the Landlock version.\n"
    "  --unconfined    As the first option: use no sandbox.\n"
    "\n"
    "A template is a map-server that has loaded the game's databases, and forks the others.\n"
    "\n"
    "  --listen PATH   PROGRAM is a template. Its standard input listens at PATH.\n"
    "  --from PATH     Let the template at PATH fork, instead of running PROGRAM.\n"
    "  --report FILE   Write the fork's process id to FILE, and exit. Without a template, run PROGRAM.\n"
    "\n"
    "Without --report, the fork is on trial: it can open no sockets, and is killed when standard input closes.\n"
    "\n"
    "With --trial, PROGRAM has no network, and sees all files read-only. All its processes are killed when it ends,\n"
    "or when standard input closes. mesh-ctl tries map-servers this way.\n"
    "\n"
    "  --scratch PATH  Accept writes, and discard them at the end.\n"
    "  --hide PATH     Show it as empty.\n"
    "  --read PATH     Show it, although it is in a hidden folder.\n"
    "  --write PATH    Allow real writes.\n"
    "  --port N        Allow connecting to this TCP port of 127.0.0.1.\n"
    "  --no-namespaces Restrict only the network, and take no paths. PROGRAM must be mesh-sandbox, for the rest.\n"
    "  --no-isolation  Only kill the processes.\n"
    "  --listen PATH   As the first option: PROGRAM is a template.\n"
    "\n"
    "A folder includes everything below it. Paths that do not exist are skipped.\n"
    "Exit codes: 64 wrong usage, 124 no fork, 125 no sandbox, 126 PROGRAM cannot be executed, or that of PROGRAM.\n";

// Returns -1 for any other word.
static int grant_of_option(const char *option) {
  static const char *const names[] = {
      [GRANT_READ] = "--read", [GRANT_CREATE] = "--create", [GRANT_WRITE] = "--write", [GRANT_SOCKET] = "--socket"};
  for (int kind = GRANT_READ; kind <= GRANT_SOCKET; kind++) {
    if (strcmp(option, names[kind]) == 0) return kind;
  }
  return -1;
}

// Root keeps CAP_DAC_OVERRIDE for a tree that belongs to another user. It does not override Landlock.
static int drop_capabilities(void) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[2] = {{0, 0, 0}, {0, 0, 0}};
  if (syscall(SYS_capget, &header, sets) < 0) return -1;
  const __u32 kept = sets[0].effective & (1u << CAP_DAC_OVERRIDE);
  const struct __user_cap_data_struct reduced[2] = {{kept, kept, 0}, {0, 0, 0}};
  return (int)syscall(SYS_capset, &header, reduced);
}

typedef struct {
  // Pairs of option and value.
  char **options;
  int count;
  bool is_confined;
  int abi;
  const char *listen, *from, *report;
  // Of Landlock, or -1.
  int rules;
  bool allows_unix_sockets;
} launch;

static void make_rules(launch *plan) {
  const int abi = file_rules_abi();
  if (abi < 0) fail("Landlock is not available", "");
  if (plan->abi > abi) plan->abi = abi;
  plan->rules = file_rules_create(plan->abi);
  if (plan->rules < 0) fail("cannot create Landlock rules", "");
  for (int index = 0; index < plan->count; index += 2) {
    const int kind = grant_of_option(plan->options[index]);
    if (kind < 0) continue;
    if (kind == GRANT_SOCKET) plan->allows_unix_sockets = true;
    const char *path = plan->options[index + 1];
    // The program could not open a missing or inaccessible path either.
    if (file_rules_grant(plan->rules, plan->abi, (grant_kind)kind, path) < 0 && errno != ENOENT && errno != EACCES) {
      fail("cannot allow ", path);
    }
  }
}

static void enter_sandbox(const launch *plan) {
  // The node's control socket recognises sandboxed clients by this limit: Linux does not use it, children inherit it,
  // and raising it needs a capability.
  const struct rlimit mark = {0, 0};
  if (setrlimit(RLIMIT_LOCKS, &mark) < 0) fail("cannot mark the process", "");
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("cannot forbid new privileges", "");
  if (drop_capabilities() < 0) fail("cannot drop capabilities", "");
  if (file_rules_enforce(plan->rules) < 0) fail("cannot enforce Landlock rules", "");
  closefrom(3);
  const program_role role = plan->listen != NULL ? ROLE_TEMPLATE : ROLE_ALONE;
  if (call_filter_enforce(call_filter_make(plan->abi, plan->allows_unix_sockets, role, getpid())) < 0) {
    fail("cannot install the seccomp filter", "");
  }
}

// Returns only if the program is to be run instead.
static void fork_from_template(const launch *plan, char **arguments) {
  const bool is_trial = plan->report == NULL;
  forked_server server;
  if (fork_request(&server, plan->from, is_trial, arguments, plan->rules) < 0) {
    fprintf(stderr, "mesh-sandbox: the template has not forked (%s), so the map-server loads alone\n", strerror(errno));
    if (is_trial) _exit(EXIT_NO_FORK);
    return;
  }
  const program_role role = is_trial ? ROLE_FORK_ON_TRIAL : ROLE_FORK;
  const call_filter filter = plan->is_confined
                                 ? call_filter_make(plan->abi, plan->allows_unix_sockets, role, server.process)
                                 : (call_filter){.count = 0};
  is_trial ? fork_attend(&server, &filter) : fork_hand_over(&server, &filter, plan->report);
  _exit(EXIT_SUCCESS);
}

// `value` is NULL at the end of the words.
static void read_option(launch *plan, const char *option, const char *value) {
  const char **path = strcmp(option, "--listen") == 0   ? &plan->listen
                      : strcmp(option, "--from") == 0   ? &plan->from
                      : strcmp(option, "--report") == 0 ? &plan->report
                                                        : NULL;
  const bool is_abi = strcmp(option, "--max-abi") == 0;
  if (path == NULL && !is_abi && grant_of_option(option) < 0) misuse("unknown option ", option);
  if (value == NULL) misuse("a value is missing after ", option);
  if (path != NULL) *path = value;
  if (!is_abi) return;
  char *rest = NULL;
  const long number = strtol(value, &rest, 10);
  if (*rest != '\0' || number < 1 || number > 1000) misuse("--max-abi needs 1 to 1000, not ", value);
  plan->abi = (int)number;
}

int main(int count, char **arguments) {
  if (count > 1 && strcmp(arguments[1], "--trial") == 0) return trial_run(arguments + 2);
  launch plan = {.is_confined = count < 2 || strcmp(arguments[1], "--unconfined") != 0, .abi = 1000, .rules = -1};
  int end = plan.is_confined ? 1 : 2;
  plan.options = arguments + end;
  for (; end < count && strcmp(arguments[end], "--") != 0 && strcmp(arguments[end], "--probe") != 0; end += 2) {
    if (strcmp(arguments[end], "--help") == 0 || strcmp(arguments[end], "-h") == 0) return fputs(usage, stdout) < 0;
    read_option(&plan, arguments[end], arguments[end + 1]);
    plan.count += 2;
  }
  const bool is_probe = end < count && strcmp(arguments[end], "--probe") == 0;
  if (!is_probe && end + 1 >= count) misuse("no program given", "");
  if (plan.is_confined) make_rules(&plan);
  if (plan.from != NULL && !is_probe) fork_from_template(&plan, arguments + end + 2);
  if (plan.listen != NULL && dup2(template_listen(plan.listen), STDIN_FILENO) < 0) fail("cannot pass ", plan.listen);
  if (plan.is_confined) {
    enter_sandbox(&plan);
  } else if (plan.listen != NULL) {
    // A program that still has an inherited socket refuses to be a template.
    closefrom(3);
  }
  if (is_probe) _exit(dprintf(STDOUT_FILENO, "%d\n", plan.abi) < 0);
  execute(arguments + end + 1);
}
