#ifndef MESH_CALL_FILTER_H
#define MESH_CALL_FILTER_H

#include <linux/filter.h>
#include <stdbool.h>
#include <sys/types.h>

// A fork has its template's filter as well as its own.
typedef enum { ROLE_ALONE, ROLE_TEMPLATE, ROLE_FORK, ROLE_FORK_ON_TRIAL } program_role;

typedef struct {
  struct sock_filter steps[512];
  unsigned short count;
} call_filter;

// Denies the system calls with which a process could get around Landlock version `abi`.
call_filter call_filter_make(int abi, bool allows_unix_sockets, program_role role, pid_t process);
// Denies the sockets that lead out of a network namespace.
call_filter call_filter_make_for_trial(void);

// Returns -1 and sets errno on failure.
int call_filter_enforce(call_filter filter);
// Denies every way into the network but `connect` and `listen`, and leaves these to another process. Returns the
// descriptor at which they arrive, or -1 with errno.
int call_filter_divert_network(void);

#endif
