#ifndef MESH_TRIAL_H
#define MESH_TRIAL_H

#include <stddef.h>
#include <stdint.h>

enum { PLACE_LIMIT = 1024, PORT_LIMIT = 40 };

// For one path, a later kind covers an earlier one.
typedef enum { PLACE_SCRATCH, PLACE_HIDE, PLACE_READ, PLACE_WRITE } place_kind;

typedef struct {
  place_kind kind;
  // Absolute, and without links.
  const char *path;
} place;

typedef struct {
  size_t count;
  uint16_t numbers[PORT_LIMIT];
  int listeners[PORT_LIMIT];
} port_list;

// These functions end the process on failure.

// In a new mount namespace: makes all files read-only, and then sets up the places, which it sorts.
void private_files_enter(place *places, size_t count);

// In a new network namespace: listens at the ports of its 127.0.0.1.
void port_relay_listen(port_list *ports);
// Outside it: leads each connection to the same port of this 127.0.0.1, until one of the descriptors is readable.
void port_relay_run(const port_list *ports, int first_end, int second_end);

#endif
