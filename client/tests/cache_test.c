#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "io/cache.h"
#include "tests/check.h"

static bool locate(const Cache *cache, uint8_t id, char path[PATH_LIMIT]) {
  char hex[65], name[80];
  FileFacts facts;
  snprintf(name, sizeof name, "%s.map", sodium_bin2hex(hex, sizeof hex, (uint8_t[HASH_SIZE]){id}, HASH_SIZE));
  return mc_path_join(path, cache->folder, name) && mc_file_facts(path, &facts);
}

static void remove_entry(void *folder, const char *name) {
  char path[PATH_LIMIT];
  if (mc_path_join(path, folder, name)) mc_file_remove(path);
}

TEST(the_cache_evicts_its_least_recently_used_objects_only) {
  static const uint8_t object[1000], key[MESH_KEY_SIZE] = {1}, other_key[MESH_KEY_SIZE] = {2};
  Cache cache = {.folder = "/tmp/meshclient-XXXXXX", .limit = 8000};
  char path[PATH_LIMIT];
  Buffer content = {0};
  CHECK(mkdtemp(cache.folder) && mc_file_store(cache.folder, "own.map", mc_reader(object, sizeof object)));
  mc_cache_note_version(&cache, key, 5, 42);
  for (uint8_t id = 1; id <= 9; id++) {
    if (id == 9) CHECK(mc_cache_load(&cache, OBJECT_MAP, (uint8_t[HASH_SIZE]){1}, &content) && content.size == 1000);
    mc_cache_store(&cache, OBJECT_MAP, (uint8_t[HASH_SIZE]){id}, mc_reader(object, sizeof object));
    CHECK(locate(&cache, id, path) && utimensat(AT_FDCWD, path, (struct timespec[]){{id, 0}, {id, 0}}, 0) == 0);
  }
  for (uint8_t id = 1; id <= 9; id++) CHECK(locate(&cache, id, path) == (id != 2 && id != 3));
  CHECK(mc_cache_newest_version(&cache, key, 5) == 42);
  CHECK(mc_cache_newest_version(&cache, key, 6) == 0 && mc_cache_newest_version(&cache, other_key, 5) == 0);
  CHECK(mc_path_join(path, cache.folder, "own.map") && mc_file_remove(path));
  mc_folder_list(cache.folder, remove_entry, cache.folder);
  remove(cache.folder);
  mc_buffer_free(&content);
}
