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

#include "sandbox.h"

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
    "\n"
    "With --trial, PROGRAM has no network, and sees all files read-only. All its processes are killed when it ends,\n"
    "or when standard input closes. mesh-ctl tries map-servers this way.\n"
    "\n"
    "  --scratch PATH  Accept writes, and discard them at the end.\n"
    "  --hide PATH     Show it as empty.\n"
    "  --read PATH     Show it, although it is in a hidden folder.\n"
    "  --write PATH    Allow real writes.\n"
    "  --port N        Allow connecting to this TCP port of 127.0.0.1.\n"
    "  --no-isolation  Only kill the processes. This needs no user namespaces.\n"
    "\n"
    "A folder includes everything below it. Paths that do not exist are skipped.\n"
    "Exit codes: 64 wrong usage, 125 no sandbox, 126 PROGRAM cannot be executed, otherwise that of PROGRAM.\n";

_Noreturn void fail(const char *what, const char *path) {
  fprintf(stderr, "mesh-sandbox: %s%s: %s\n", what, path, strerror(errno));
  _exit(EXIT_NO_SANDBOX);
}

_Noreturn void misuse(const char *what, const char *word) {
  fprintf(stderr, "mesh-sandbox: %s%s (see --help)\n", what, word);
  _exit(EXIT_USAGE);
}

_Noreturn void execute(char **words) {
  execv(words[0], words);
  fprintf(stderr, "mesh-sandbox: cannot execute %s: %s\n", words[0], strerror(errno));
  _exit(EXIT_NO_PROGRAM);
}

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

// `options` holds pairs of option and value. Returns the Landlock version in use.
static int enter_sandbox(char **options, int count, int highest_abi) {
  int abi = file_rules_abi();
  if (abi < 0) fail("Landlock is not available", "");
  if (abi > highest_abi) abi = highest_abi;
  const int rules = file_rules_create(abi);
  if (rules < 0) fail("cannot create Landlock rules", "");
  bool allows_unix_sockets = false;
  for (int index = 0; index < count; index += 2) {
    const int kind = grant_of_option(options[index]);
    if (kind < 0) continue;
    if (kind == GRANT_SOCKET) allows_unix_sockets = true;
    const char *path = options[index + 1];
    // The program could not open a missing or inaccessible path either.
    if (file_rules_grant(rules, abi, (grant_kind)kind, path) < 0 && errno != ENOENT && errno != EACCES) {
      fail("cannot allow ", path);
    }
  }
  // The node's control socket recognises sandboxed clients by this limit: Linux does not use it, children inherit it,
  // and raising it needs a capability.
  const struct rlimit mark = {0, 0};
  if (setrlimit(RLIMIT_LOCKS, &mark) < 0) fail("cannot mark the process", "");
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("cannot forbid new privileges", "");
  if (drop_capabilities() < 0) fail("cannot drop capabilities", "");
  if (file_rules_enforce(rules) < 0) fail("cannot enforce Landlock rules", "");
  if (syscall(CALL_CLOSE_RANGE, 3, ~0u, 0) < 0) fail("cannot close inherited files", "");
  if (call_filter_enforce(abi, allows_unix_sockets) < 0) fail("cannot install the seccomp filter", "");
  return abi;
}

int main(int count, char **arguments) {
  if (count > 1 && strcmp(arguments[1], "--trial") == 0) return trial_run(arguments + 2);
  int highest_abi = 1000;
  int end = 1;
  for (; end < count && strcmp(arguments[end], "--") != 0 && strcmp(arguments[end], "--probe") != 0; end += 2) {
    const char *option = arguments[end];
    if (strcmp(option, "--help") == 0 || strcmp(option, "-h") == 0) return fputs(usage, stdout) < 0;
    const bool is_abi = strcmp(option, "--max-abi") == 0;
    if (!is_abi && grant_of_option(option) < 0) misuse("unknown option ", option);
    if (end + 1 == count) misuse("a value is missing after ", option);
    if (!is_abi) continue;
    char *rest = NULL;
    const long value = strtol(arguments[end + 1], &rest, 10);
    if (*rest != '\0' || value < 1 || value > 1000) misuse("--max-abi needs 1 to 1000, not ", arguments[end + 1]);
    highest_abi = (int)value;
  }
  const bool is_probe = end < count && strcmp(arguments[end], "--probe") == 0;
  if (!is_probe && end + 1 >= count) misuse("no program given", "");
  const int abi = enter_sandbox(arguments + 1, end - 1, highest_abi);
  if (is_probe) _exit(dprintf(STDOUT_FILENO, "%d\n", abi) < 0);
  execute(arguments + end + 1);
}
