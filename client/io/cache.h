/* Objects on disk, named by their hash. Beyond the size limit, the least recently used are deleted.
 * Several processes may share a folder. The caller verifies what it reads. */
#ifndef MC_CACHE_H
#define MC_CACHE_H

#include "core/frames.h"
#include "core/text.h"
#include "io/files.h"

typedef struct {
  char folder[PATH_LIMIT]; /* Empty: no cache */
  uint64_t limit, used;
  bool is_measured, is_unwritable;
  Log log;
} Cache;

bool mc_cache_is_writable(const Cache *cache);
bool mc_cache_load(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE], Buffer *content);
void mc_cache_store(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE], Reader content);
void mc_cache_remove(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE]);

/* The newest version that this key has signed for this network, or 0. These records are never evicted. */
uint64_t mc_cache_newest_version(const Cache *cache, const uint8_t key[MESH_KEY_SIZE], uint64_t network);
void mc_cache_note_version(Cache *cache, const uint8_t key[MESH_KEY_SIZE], uint64_t network, uint64_t version);

#endif
