#ifndef MESH_PRIVATE_FILES_H
#define MESH_PRIVATE_FILES_H

#include <stddef.h>

enum { PLACE_LIMIT = 1024 };

// For one path, a later kind covers an earlier one.
typedef enum { PLACE_SCRATCH, PLACE_HIDE, PLACE_READ, PLACE_WRITE } place_kind;

typedef struct {
  place_kind kind;
  // Absolute, and without links.
  const char *path;
} place;

// In a new mount namespace: makes all files read-only, and then sets up the places, which it sorts.
// Ends the process on failure.
void private_files_enter(place *places, size_t count);

#endif
