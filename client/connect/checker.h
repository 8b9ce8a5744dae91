/* Runs the file check on a thread of low priority, and tells the player the result. */
#ifndef CONNECT_CHECKER_H
#define CONNECT_CHECKER_H

#include <stdatomic.h>

#include "connect/system.h"

typedef struct {
  MeshClient *client;
  const char *game_dir;
  MeshFileCheck *check; /* The thread's while that runs */
  Thread *thread;
  atomic_bool is_done, is_cancelled;
  uint64_t network, version; /* Of the world that was checked last */
  bool is_wanted, has_result;
  size_t differing;
} Checker;

/* Checks each new world, and again once is_wanted is set. */
void checker_tick(Checker *checker);
void checker_free(Checker *checker);

#endif
