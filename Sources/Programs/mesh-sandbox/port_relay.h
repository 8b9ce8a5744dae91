#ifndef MESH_PORT_RELAY_H
#define MESH_PORT_RELAY_H

#include <stddef.h>
#include <stdint.h>

enum { PORT_LIMIT = 40 };

typedef struct {
  size_t count;
  uint16_t numbers[PORT_LIMIT];
  int listeners[PORT_LIMIT];
} port_list;

// Each returns a TCP socket of 127.0.0.1 that does not block, or -1 with errno.
int loopback_listen(uint16_t port);
int loopback_connect(uint16_t port);

// These functions end the process on failure.

// In a new network namespace: listens at the ports of its 127.0.0.1.
void port_relay_listen(port_list *ports);
// Outside it: leads each connection to the same port of this 127.0.0.1, until one of the descriptors is readable.
void port_relay_run(const port_list *ports, int first_end, int second_end);

#endif
