#ifndef MESH_SOCKET_BROKER_H
#define MESH_SOCKET_BROKER_H

#include <sys/types.h>

#include "port_relay.h"

// Ends the process unless it can see which addresses this process and its children call.
void socket_broker_check(pid_t process);
// Answers the calls of `connect` and `listen` that arrive at `calls`, until one of the other descriptors is readable.
void socket_broker_run(int calls, const port_list *ports, int first_end, int second_end);

#endif
