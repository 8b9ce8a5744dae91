/* Doors in virtual time, around one Session. The map-server behind them echoes what it gets. */
#ifndef TESTS_MODEL_H
#define TESTS_MODEL_H

#include "core/session.h"

enum { MODEL_DOORS = 4 };

typedef struct {
  uint64_t host, round_trip;
  bool is_dead, is_silent; /* A silent door's bytes are delayed until it wakes. */
  uint8_t answer;          /* The `end` reason for a resume, or 0 */
  uint64_t answer_delay;
  unsigned opened, resumes_asked;
} ModelDoor;

typedef struct {
  uint32_t serial;
  ModelDoor *door;
  Buffer to_door, to_client;
  uint64_t due_at, ticket_at;
} ModelLink;

typedef struct {
  Session session;
  uint64_t now;
  ModelDoor doors[MODEL_DOORS]; /* Door n has host id n + 1 and port n + 1. The session starts at door 0. */
  ModelLink links[MESH_SOCKET_LIMIT];
  uint32_t owner; /* The serial of the tunnel that has the stream */
  uint32_t handovers; /* A ticket is valid until the next. */
  Buffer stream;
  bool issues_tickets, splits_frames;
  unsigned reports, most_tunnels;
} Model;

/* Sends a login at once. Adjust the doors before the first model_run. */
void model_start(Model *model);
void model_run(Model *model, unsigned milliseconds);
void model_send(Model *model, const char *text);
MeshStatus model_status(const Model *model);
/* Whether the map-server and the game have each got exactly these bytes. */
bool model_echoed(const Model *model, Reader bytes);
/* Whether the client's ticket is unused. If not, the session depends on the door that took the stream. */
bool model_has_valid_ticket(const Model *model);
void model_free(Model *model);

#endif
