#include "io/cache.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/world.h"

enum { HEX_SIZE = 2 * HASH_SIZE, CHECK_SIZE = 8 };

typedef struct {
  char text[HEX_SIZE + 16];
} FileName;

typedef struct {
  FileName name;
  FileFacts facts;
} Entry;

typedef struct {
  const Cache *cache;
  Buffer entries;
} Listing;

static FileName file_name(const uint8_t hash[HASH_SIZE], const char *extension) {
  FileName name;
  sodium_bin2hex(name.text, sizeof name.text, hash, HASH_SIZE);
  snprintf(name.text + HEX_SIZE, sizeof name.text - HEX_SIZE, "%s", extension);
  return name;
}

static FileName object_name(ObjectType type, const uint8_t hash[HASH_SIZE]) {
  return file_name(hash, type == OBJECT_WORLD ? ".world" : ".map");
}

static bool locate(const Cache *cache, FileName name, char path[PATH_LIMIT]) {
  return cache->folder[0] && mc_path_join(path, cache->folder, name.text);
}

bool mc_cache_is_writable(const Cache *cache) { return cache->folder[0] && !cache->is_unwritable; }

static bool store(Cache *cache, FileName name, Reader content) {
  if (!mc_cache_is_writable(cache)) return false;
  if (mc_file_store(cache->folder, name.text, content)) return true;
  cache->is_unwritable = true;
  mc_log(&cache->log, MESH_WARNING, "Cannot write to the cache folder %s: %s. Continuing without a cache.",
         cache->folder, strerror(errno));
  return false;
}

/* Takes objects and their abandoned temporary files, and nothing else that the folder may hold. */
static void list_entry(void *context, const char *name) {
  Listing *listing = context;
  Entry entry = {0};
  char path[PATH_LIMIT];
  if (strspn(name, "0123456789abcdef") != HEX_SIZE || strlen(name) >= sizeof entry.name.text) return;
  if (strncmp(name + HEX_SIZE, ".map", 4) != 0 && strncmp(name + HEX_SIZE, ".world", 6) != 0) return;
  memcpy(entry.name.text, name, strlen(name));
  if (locate(listing->cache, entry.name, path) && mc_file_facts(path, &entry.facts)) {
    mc_buffer_append(&listing->entries, &entry, sizeof entry);
  }
}

static int oldest_first(const void *left, const void *right) {
  int64_t a = ((const Entry *)left)->facts.modified, b = ((const Entry *)right)->facts.modified;
  return (a > b) - (a < b);
}

/* Frees an extra eighth, so that a full cache is not listed for each object. */
static void make_room(Cache *cache, uint64_t size) {
  Listing listing = {.cache = cache};
  mc_folder_list(cache->folder, list_entry, &listing);
  Entry *entries = (void *)listing.entries.memory;
  size_t count = listing.entries.size / sizeof *entries;
  cache->is_measured = true;
  cache->used = 0;
  for (size_t i = 0; i < count; i++) cache->used += entries[i].facts.size;
  if (count > 0 && cache->used + size > cache->limit) {
    qsort(entries, count, sizeof *entries, oldest_first);
    for (size_t i = 0; i < count && cache->used + size > cache->limit - cache->limit / 8; i++) {
      char path[PATH_LIMIT];
      if (locate(cache, entries[i].name, path) && mc_file_remove(path)) cache->used -= entries[i].facts.size;
    }
  }
  mc_buffer_free(&listing.entries);
}

void mc_cache_store(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE], Reader content) {
  if (!mc_cache_is_writable(cache) || content.left > cache->limit) return;
  if (!cache->is_measured || cache->used + content.left > cache->limit) make_room(cache, content.left);
  if (store(cache, object_name(type, hash), content)) cache->used += content.left;
}

bool mc_cache_load(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE], Buffer *content) {
  char path[PATH_LIMIT];
  if (!locate(cache, object_name(type, hash), path)) return false;
  /* An oversized file is returned in part, and then fails verification like any other damage. */
  if (!mc_file_load(path, type == OBJECT_WORLD ? WORLD_SIZE_LIMIT : MAP_OBJECT_LIMIT, content) && errno != EFBIG) {
    return false;
  }
  mc_file_touch(path);
  return true;
}

void mc_cache_remove(Cache *cache, ObjectType type, const uint8_t hash[HASH_SIZE]) {
  char path[PATH_LIMIT];
  if (locate(cache, object_name(type, hash), path)) mc_file_remove(path);
}

/* The key is part of the name, so one server's operator cannot block another's worlds. */
static FileName version_name(const uint8_t key[MESH_KEY_SIZE], uint64_t network) {
  char domain[32];
  uint8_t hash[HASH_SIZE];
  snprintf(domain, sizeof domain, "version/%016" PRIx64, network);
  mc_hash(hash, domain, mc_reader(key, MESH_KEY_SIZE), (Reader){0});
  return file_name(hash, ".version");
}

/* A record is the version and its complement, so that damage cannot raise it and block every world. */
uint64_t mc_cache_newest_version(const Cache *cache, const uint8_t key[MESH_KEY_SIZE], uint64_t network) {
  char path[PATH_LIMIT];
  Buffer content = {0};
  if (locate(cache, version_name(key, network), path)) mc_file_load(path, 8 + CHECK_SIZE, &content);
  Reader reader = mc_reader(mc_buffer_bytes(&content), content.size);
  uint64_t version = mc_read_number(&reader, 8), check = mc_read_number(&reader, CHECK_SIZE);
  mc_buffer_free(&content);
  return !reader.failed && check == ~version ? version : 0;
}

void mc_cache_note_version(Cache *cache, const uint8_t key[MESH_KEY_SIZE], uint64_t network, uint64_t version) {
  Buffer content = {0};
  mc_buffer_number(&content, version, 8);
  mc_buffer_number(&content, ~version, CHECK_SIZE);
  store(cache, version_name(key, network), mc_reader(mc_buffer_bytes(&content), content.size));
  mc_buffer_free(&content);
}
