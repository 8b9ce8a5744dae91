/* Compares the game's files with the catalogue, in small steps. A check shares no memory with its client. */
#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "io/client.h"

typedef struct {
  char *path;
  size_t listed_at; /* In MeshFileCheck.list */
  MeshFileState state;
  int64_t modified;
} CheckedFile;

struct MeshFileCheck {
  char game_dir[PATH_LIMIT];
  Buffer list; /* A copy of World.files */
  CheckedFile *files;
  size_t count, next;
  WorldFile expected;
  int file; /* Being hashed, or -1 */
  uint64_t hashed;
  /* Holds a crypto_generichash_state, whose alignment malloc does not promise. */
  uint8_t hash_state[sizeof(crypto_generichash_state)];
  uint8_t block[64 * 1024];
};

typedef struct {
  char *name;
  size_t length;
} NameSearch;

MeshFileCheck *mesh_file_check_new(const MeshClient *client, const char *game_dir) {
  const World *world = &client->world;
  MeshFileCheck *check = world->file_count > 0 && strlen(game_dir) < PATH_LIMIT ? calloc(1, sizeof *check) : NULL;
  if (!check) return NULL;
  check->file = -1;
  memcpy(check->game_dir, game_dir, strlen(game_dir));
  mc_buffer_append(&check->list, mc_buffer_bytes(&world->files), world->files.size);
  check->files = check->list.failed ? NULL : calloc(world->file_count, sizeof *check->files);
  Reader list = mc_reader(mc_buffer_bytes(&check->list), check->list.size);
  while (check->files && check->count < world->file_count) {
    CheckedFile *file = &check->files[check->count];
    file->listed_at = check->list.size - list.left;
    mc_world_read_file(&list, &check->expected);
    file->path = strdup(check->expected.path);
    if (!file->path) break;
    check->count++;
  }
  if (check->count == world->file_count) return check;
  mesh_file_check_free(check);
  return NULL;
}

static void close_file(MeshFileCheck *check) {
  if (check->file >= 0) mc_file_close(check->file);
  check->file = -1;
}

void mesh_file_check_free(MeshFileCheck *check) {
  if (!check) return;
  close_file(check);
  for (size_t i = 0; i < check->count; i++) free(check->files[i].path);
  free(check->files);
  mc_buffer_free(&check->list);
  free(check);
}

static void adopt_spelling(void *context, const char *name) {
  NameSearch *search = context;
  if (strlen(name) != search->length) return;
  for (size_t i = 0; i < search->length; i++) {
    if (tolower((unsigned char)name[i]) != tolower((unsigned char)search->name[i])) return;
  }
  memcpy(search->name, name, search->length);
}

/* The game ignores the case of names, also under Wine on a file system that does not. */
static void match_case(char *path, size_t root_length) {
  FileFacts facts;
  for (char *slash = path + root_length; *slash == '/';) {
    NameSearch search = {slash + 1, strcspn(slash + 1, "/")};
    char *end = search.name + search.length, saved = *end;
    *end = '\0';
    if (!mc_file_facts(path, &facts)) {
      *slash = '\0';
      mc_folder_list(path, adopt_spelling, &search);
      *slash = '/';
    }
    *end = saved;
    slash = end;
  }
}

static MeshFileState absence(void) { return errno == ENOENT || errno == ENOTDIR ? MESH_FILE_MISSING : MESH_FILE_UNREADABLE; }

/* Returns MESH_FILE_UNCHECKED once the file is open for hashing. */
static MeshFileState open_next(MeshFileCheck *check, CheckedFile *file) {
  char root[PATH_LIMIT], path[PATH_LIMIT], resolved[PATH_LIMIT];
  FileFacts facts;
  Reader list = mc_reader(mc_buffer_bytes(&check->list) + file->listed_at, check->list.size - file->listed_at);
  mc_world_read_file(&list, &check->expected);
  if (!check->expected.is_safe) return MESH_FILE_OUTSIDE;
  if (!mc_path_resolve(check->game_dir, root)) return absence();
  size_t length = strlen(root);
  if (root[length - 1] == '/') root[--length] = '\0';
  if (!mc_path_join(path, root, file->path)) return absence();
  match_case(path, length);
  if (!mc_path_resolve(path, resolved)) return absence();
  if (strncmp(resolved, root, length) != 0 || resolved[length] != '/') return MESH_FILE_OUTSIDE;
  if (!mc_file_facts(resolved, &facts)) return absence();
  if (!facts.is_regular || facts.size != check->expected.size) return MESH_FILE_DIFFERENT;
  if (file->state == MESH_FILE_INTACT && facts.modified == file->modified) return MESH_FILE_INTACT;
  check->file = mc_file_open(resolved);
  if (check->file < 0) return absence();
  file->modified = facts.modified;
  crypto_generichash_state state;
  crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
  memcpy(check->hash_state, &state, sizeof state);
  check->hashed = 0;
  return MESH_FILE_UNCHECKED;
}

static MeshFileState hash_block(MeshFileCheck *check) {
  long count = mc_file_read(check->file, check->block, sizeof check->block);
  if (count < 0) return MESH_FILE_UNREADABLE;
  check->hashed += (uint64_t)count;
  if (check->hashed > check->expected.size) return MESH_FILE_DIFFERENT;
  crypto_generichash_state state;
  memcpy(&state, check->hash_state, sizeof state);
  if (count > 0) {
    crypto_generichash_update(&state, check->block, (unsigned long long)count);
    memcpy(check->hash_state, &state, sizeof state);
    return MESH_FILE_UNCHECKED;
  }
  uint8_t hash[HASH_SIZE];
  crypto_generichash_final(&state, hash, HASH_SIZE);
  return memcmp(hash, check->expected.hash, HASH_SIZE) == 0 ? MESH_FILE_INTACT : MESH_FILE_DIFFERENT;
}

bool mesh_file_check_step(MeshFileCheck *check) {
  if (check->next == check->count) return false;
  CheckedFile *file = &check->files[check->next];
  file->state = check->file < 0 ? open_next(check, file) : hash_block(check);
  if (file->state == MESH_FILE_UNCHECKED) return true;
  close_file(check);
  return ++check->next < check->count;
}

static bool is_current(const MeshFileCheck *check, const MeshClient *client) {
  const Buffer *list = &client->world.files;
  return list->size == check->list.size && !memcmp(mc_buffer_bytes(list), mc_buffer_bytes(&check->list), list->size);
}

bool mesh_file_check_restart(MeshFileCheck *check, const MeshClient *client) {
  close_file(check);
  check->next = 0;
  return is_current(check, client);
}

const char *mesh_file_check_file(const MeshFileCheck *check, size_t index, MeshFileState *state) {
  if (index >= check->count) return NULL;
  *state = check->files[index].state;
  return check->files[index].path;
}

size_t mesh_file_check_report(const MeshFileCheck *check, MeshClient *client) {
  size_t differing = 0;
  for (size_t i = 0; i < check->count; i++) differing += check->files[i].state != MESH_FILE_INTACT;
  if (check->next == check->count && is_current(check, client)) {
    client->files = (FileReport){differing ? FILES_FAILED : FILES_PASSED, differing, client->world.mark.version};
  }
  return differing;
}
