#ifndef MESH_TEMPLATE_LINK_H
#define MESH_TEMPLATE_LINK_H

#include <stdbool.h>
#include <sys/types.h>

#include "call_filter.h"

// A map-server that has been forked, and waits for its filter.
typedef struct {
  pid_t process;
  int link;
} forked_server;

// Returns a socket that listens at the path.
int template_listen(const char* path);

// Waits until the template has loaded. The fork gets this process's output,
// folder and environment, and the Landlock rules unless `rules` is -1. Returns
// -1 and sets errno if there is no fork.
int fork_request(forked_server* server, const char* path, bool is_trial, char** arguments, int rules);
// Writes the process id to the file `report`, and lets the fork go on.
void fork_hand_over(const forked_server* server, const call_filter* filter, const char* report);
// Lets the fork go on, and waits for its end. Kills it when standard input
// closes.
void fork_attend(const forked_server* server, const call_filter* filter);

#endif
