/* A growing byte queue and a bounds-checked reader. Both remember a failure, so callers check once at the end. */
#ifndef MC_BYTES_H
#define MC_BYTES_H

#include "meshclient.h"

typedef struct {
  uint8_t *memory;
  size_t start, size, capacity;
  bool failed; /* Memory ran out, and bytes are missing. */
} Buffer;

typedef struct {
  const uint8_t *next;
  size_t left;
  bool failed;
} Reader;

uint8_t *mc_buffer_bytes(const Buffer *buffer);
void mc_buffer_append(Buffer *buffer, const void *bytes, size_t size);
/* Appends `width` bytes, little-endian. */
void mc_buffer_number(Buffer *buffer, uint64_t value, size_t width);
void mc_buffer_consume(Buffer *buffer, size_t size);
void mc_buffer_free(Buffer *buffer);

Reader mc_reader(const uint8_t *bytes, size_t size);
/* Returns NULL if too few bytes are left. */
const uint8_t *mc_read_bytes(Reader *reader, size_t size);
void mc_read_into(Reader *reader, void *to, size_t size);
uint64_t mc_read_number(Reader *reader, size_t width);
/* Reads an unsigned LEB128 number, and fails above `limit`. */
size_t mc_read_count(Reader *reader, size_t limit);
MeshAddress mc_read_address(Reader *reader);

void mc_put_address(uint8_t to[6], MeshAddress address);
bool mc_same_address(MeshAddress left, MeshAddress right);
bool mc_address_is_usable(MeshAddress address);

static inline uint64_t mc_min(uint64_t left, uint64_t right) { return left < right ? left : right; }
static inline uint64_t mc_max(uint64_t left, uint64_t right) { return left > right ? left : right; }

#endif
