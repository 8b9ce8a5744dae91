/* What mesh-connect remembers about a server between runs: its latest doors for --check, and its support contact for
 * errors before a login. */
#ifndef CONNECT_MEMORY_H
#define CONNECT_MEMORY_H

#include "connect/settings.h"

enum { REMEMBERED_DOOR_LIMIT = 4 };

typedef struct {
  MeshAddress doors[REMEMBERED_DOOR_LIMIT]; /* The latest first; port 0 ends the list. */
  char contact[256];
} Memory;

Memory memory_load(const Settings *settings);
/* Saves if something is new. */
void memory_update(Memory *memory, const Settings *settings, MeshAddress door, const MeshClient *client);

#endif
