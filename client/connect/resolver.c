#include "connect/resolver.h"

#include <stdio.h>
#include <string.h>

#include "connect/settings.h"
#include "io/net.h"

static void look_up(void *context) {
  Resolver *resolver = context;
  Addresses *found = &resolver->found;
  found->count = 0;
  for (const char *next = resolver->name; *next && found->count < SERVER_ADDRESS_LIMIT;) {
    char name[HOST_NAME_LIMIT];
    size_t length = strcspn(next, ",");
    snprintf(name, sizeof name, "%.*s", (int)length, next);
    found->count += mc_net_resolve(name, found->list + found->count, SERVER_ADDRESS_LIMIT - found->count);
    next += length + (next[length] == ',');
  }
  for (size_t i = 0; i < resolver->found.count; i++) resolver->found.list[i].port = resolver->port;
  resolver->is_done = true;
}

void resolver_start(Resolver *resolver) {
  if (resolver_is_busy(resolver)) return;
  resolver->is_done = false;
  resolver->thread = system_thread_start(look_up, resolver);
}

void resolver_wait(Resolver *resolver) {
  if (!resolver->thread) return;
  system_thread_join(resolver->thread);
  resolver->thread = NULL;
  if (resolver->found.count > 0) resolver->known = resolver->found;
}

bool resolver_is_busy(Resolver *resolver) {
  if (resolver->is_done) resolver_wait(resolver);
  return resolver->thread != NULL;
}
