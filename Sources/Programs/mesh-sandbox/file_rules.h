#ifndef MESH_FILE_RULES_H
#define MESH_FILE_RULES_H

typedef enum { GRANT_READ, GRANT_CREATE, GRANT_WRITE, GRANT_SOCKET } grant_kind;

// Each function returns -1 and sets errno on failure.

// The kernel's Landlock version.
int file_rules_abi(void);
// Returns the descriptor of a rule set that denies everything that version `abi` can deny.
int file_rules_create(int abi);
// Allows access to a file, or to a folder and everything below it.
int file_rules_grant(int rules, int abi, grant_kind kind, const char *path);
int file_rules_enforce(int rules);

#endif
