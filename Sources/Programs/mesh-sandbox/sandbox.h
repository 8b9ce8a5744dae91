#ifndef MESH_SANDBOX_H
#define MESH_SANDBOX_H

#include <stdbool.h>

enum { EXIT_USAGE = 64, EXIT_NO_SANDBOX = 125, EXIT_NO_PROGRAM = 126 };
enum { CALL_CLOSE_RANGE = 436 };

// The first Landlock versions that restrict signals and connections to Unix sockets.
enum { ABI_SIGNALS = 6, ABI_UNIX_SOCKETS = 9 };

typedef enum { GRANT_READ, GRANT_CREATE, GRANT_WRITE, GRANT_SOCKET } grant_kind;

// Prints both texts and errno.
_Noreturn void fail(const char *what, const char *path);
_Noreturn void misuse(const char *what, const char *word);
_Noreturn void execute(char **words);

// Takes the words after `--trial`, and returns the exit code.
int trial_run(char **words);

// Each function below returns -1 and sets errno on failure.

// The kernel's Landlock version.
int file_rules_abi(void);
// Returns the descriptor of a rule set that denies everything that version `abi` can deny.
int file_rules_create(int abi);
// Allows access to a file, or to a folder and everything below it.
int file_rules_grant(int rules, int abi, grant_kind kind, const char *path);
int file_rules_enforce(int rules);

// Denies the system calls with which a process could get around Landlock version `abi`.
int call_filter_enforce(int abi, bool allows_unix_sockets);
// Denies the sockets that lead out of a network namespace.
int call_filter_enforce_for_trial(void);

#endif
