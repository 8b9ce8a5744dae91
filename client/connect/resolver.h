/* Looks up the login-server's name on a thread, so that a slow DNS server does not stall other game clients. */
#ifndef CONNECT_RESOLVER_H
#define CONNECT_RESOLVER_H

#include <stdatomic.h>

#include "connect/system.h"

enum { SERVER_ADDRESS_LIMIT = 4 };

typedef struct {
  MeshAddress list[SERVER_ADDRESS_LIMIT];
  size_t count;
} Addresses;

typedef struct {
  const char *name; /* One name, or several with commas between them */
  uint16_t port;
  Addresses known; /* Kept when a later lookup fails */
  Addresses found; /* The thread's, until is_done */
  Thread *thread;
  atomic_bool is_done;
} Resolver;

void resolver_start(Resolver *resolver);
/* Returns false once `known` is up to date. */
bool resolver_is_busy(Resolver *resolver);
void resolver_wait(Resolver *resolver);

#endif
