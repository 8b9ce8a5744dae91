#ifndef MESH_SANDBOX_H
#define MESH_SANDBOX_H

#include <linux/filter.h>
#include <stdbool.h>
#include <sys/types.h>

enum { EXIT_USAGE = 64, EXIT_NO_FORK = 124, EXIT_NO_SANDBOX = 125, EXIT_NO_PROGRAM = 126 };
enum { CALL_CLOSE_RANGE = 436, CALL_RESTRICT_SELF = 446 };

// The first Landlock versions that restrict signals and connections to Unix sockets.
enum { ABI_SIGNALS = 6, ABI_UNIX_SOCKETS = 9 };

typedef enum { GRANT_READ, GRANT_CREATE, GRANT_WRITE, GRANT_SOCKET } grant_kind;

// A fork has its template's filter as well as its own.
typedef enum { ROLE_ALONE, ROLE_TEMPLATE, ROLE_FORK, ROLE_FORK_ON_TRIAL } program_role;

typedef struct {
  struct sock_filter steps[512];
  unsigned short count;
} call_filter;

// Prints both texts and errno.
_Noreturn void fail(const char *what, const char *path);
_Noreturn void misuse(const char *what, const char *word);
_Noreturn void execute(char **words);

// Takes the words after `--trial`, and returns the exit code.
int trial_run(char **words);

// Denies the system calls with which a process could get around Landlock version `abi`.
call_filter call_filter_make(int abi, bool allows_unix_sockets, program_role role, pid_t process);
// Denies the sockets that lead out of a network namespace.
call_filter call_filter_make_for_trial(void);

// Each function below returns -1 and sets errno on failure.

// The kernel's Landlock version.
int file_rules_abi(void);
// Returns the descriptor of a rule set that denies everything that version `abi` can deny.
int file_rules_create(int abi);
// Allows access to a file, or to a folder and everything below it.
int file_rules_grant(int rules, int abi, grant_kind kind, const char *path);
int file_rules_enforce(int rules);

int call_filter_enforce(call_filter filter);

#endif
