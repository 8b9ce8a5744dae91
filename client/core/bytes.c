#include "core/bytes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* An empty buffer larger than this gives its memory back. */
enum { KEPT_CAPACITY = 64 * 1024 };

uint8_t *mc_buffer_bytes(const Buffer *buffer) {
  static uint8_t nothing[1];
  return buffer->memory ? buffer->memory + buffer->start : nothing;
}

static bool make_room(Buffer *buffer, size_t size) {
  if (buffer->start + buffer->size + size <= buffer->capacity) return true;
  if (buffer->start > 0) memmove(buffer->memory, buffer->memory + buffer->start, buffer->size);
  buffer->start = 0;
  /* Spare room keeps a queue that is always nearly full from moving at each append. */
  size_t needed = buffer->size + size;
  if (needed + needed / 8 <= buffer->capacity) return true;
  size_t capacity = needed + needed / 2 + 256;
  uint8_t *memory = realloc(buffer->memory, capacity);
  if (!memory) return false;
  buffer->memory = memory;
  buffer->capacity = capacity;
  return true;
}

void mc_buffer_append(Buffer *buffer, const void *bytes, size_t size) {
  if (size == 0 || buffer->failed) return;
  buffer->failed = !make_room(buffer, size);
  if (buffer->failed) return;
  memcpy(buffer->memory + buffer->start + buffer->size, bytes, size);
  buffer->size += size;
}

void mc_buffer_number(Buffer *buffer, uint64_t value, size_t width) {
  uint8_t bytes[8];
  assert(width <= sizeof bytes);
  for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (uint8_t)(value >> 8 * i);
  mc_buffer_append(buffer, bytes, width);
}

void mc_buffer_consume(Buffer *buffer, size_t size) {
  assert(size <= buffer->size);
  buffer->start += size;
  buffer->size -= size;
  if (buffer->size > 0) return;
  buffer->start = 0;
  if (buffer->capacity > KEPT_CAPACITY && !buffer->failed) mc_buffer_free(buffer);
}

void mc_buffer_free(Buffer *buffer) {
  free(buffer->memory);
  *buffer = (Buffer){0};
}

Reader mc_reader(const uint8_t *bytes, size_t size) { return (Reader){bytes, size, false}; }

const uint8_t *mc_read_bytes(Reader *reader, size_t size) {
  if (reader->failed || size > reader->left) {
    reader->failed = true;
    return NULL;
  }
  const uint8_t *bytes = reader->next;
  reader->next += size;
  reader->left -= size;
  return bytes;
}

void mc_read_into(Reader *reader, void *to, size_t size) {
  const uint8_t *bytes = mc_read_bytes(reader, size);
  if (bytes) memcpy(to, bytes, size);
  else memset(to, 0, size);
}

uint64_t mc_read_number(Reader *reader, size_t width) {
  const uint8_t *bytes = mc_read_bytes(reader, width);
  uint64_t value = 0;
  for (size_t i = 0; bytes && i < width; i++) value |= (uint64_t)bytes[i] << 8 * i;
  return value;
}

size_t mc_read_count(Reader *reader, size_t limit) {
  uint64_t value = 0;
  for (int shift = 0; shift < 35; shift += 7) {
    uint64_t byte = mc_read_number(reader, 1);
    value |= (byte & 0x7f) << shift;
    if (value > limit) break;
    if (byte < 0x80) return reader->failed ? 0 : (size_t)value;
  }
  reader->failed = true;
  return 0;
}

MeshAddress mc_read_address(Reader *reader) {
  MeshAddress address;
  mc_read_into(reader, address.ip, sizeof address.ip);
  address.port = (uint16_t)mc_read_number(reader, 2);
  return address;
}

void mc_put_address(uint8_t to[6], MeshAddress address) {
  memcpy(to, address.ip, 4);
  to[4] = (uint8_t)address.port;
  to[5] = (uint8_t)(address.port >> 8);
}

bool mc_same_address(MeshAddress left, MeshAddress right) {
  return left.port == right.port && memcmp(left.ip, right.ip, sizeof left.ip) == 0;
}

bool mc_address_is_usable(MeshAddress address) { return address.port != 0 && address.ip[0] != 0; }
