#include "core/world.h"

#include <ctype.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "core/text.h"

enum { TRAILER_SIZE = 4 + SIGNATURE_SIZE, CATALOGUE_TRAILER_SIZE = 12, MAP_ENTRY_MINIMUM = 37 };

void mc_hash(uint8_t hash[HASH_SIZE], const char *domain, Reader head, Reader tail) {
  crypto_generichash_state state;
  crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
  crypto_generichash_update(&state, (const uint8_t *)domain, strlen(domain));
  if (head.left > 0) crypto_generichash_update(&state, head.next, head.left);
  if (tail.left > 0) crypto_generichash_update(&state, tail.next, tail.left);
  crypto_generichash_final(&state, hash, HASH_SIZE);
}

/* Windows opens a device for such a name in any folder and with any extension. */
static bool is_device_name(const char *name) {
  char stem[8] = {0};
  size_t length = strcspn(name, "./");
  while (length > 0 && name[length - 1] == ' ') length--;
  if (length >= sizeof stem) return false;
  for (size_t i = 0; i < length; i++) stem[i] = (char)toupper((unsigned char)name[i]);
  if (length == 4 && isdigit((unsigned char)stem[3])) return !strncmp(stem, "COM", 3) || !strncmp(stem, "LPT", 3);
  return !strcmp(stem, "CON") || !strcmp(stem, "PRN") || !strcmp(stem, "AUX") || !strcmp(stem, "NUL") ||
         !strcmp(stem, "CONIN$") || !strcmp(stem, "CONOUT$");
}

static bool is_safe_path(const char *path) {
  if (strpbrk(path, "\\:")) return false;
  for (;;) {
    size_t length = strcspn(path, "/");
    /* Windows ignores dots and spaces at the end of a name. */
    if (strspn(path, ". ") >= length || is_device_name(path)) return false;
    if (path[length] == '\0') return true;
    path += length + 1;
  }
}

void mc_world_read_file(Reader *files, WorldFile *file) {
  uint8_t path[sizeof file->path];
  size_t length = (size_t)mc_read_number(files, 1);
  mc_read_into(files, path, length);
  mc_copy_printable(file->path, path, length);
  file->is_safe = strlen(file->path) == length && !memcmp(file->path, path, length) && is_safe_path(file->path);
  file->size = mc_read_number(files, 8);
  mc_read_into(files, file->hash, HASH_SIZE);
}

static bool read_maps(World *world, Reader table) {
  world->map_count = mc_read_count(&table, table.left / MAP_ENTRY_MINIMUM);
  world->maps = calloc(world->map_count + 1, sizeof *world->maps);
  if (!world->maps) return false;
  for (size_t i = 0; i < world->map_count; i++) {
    WorldMap *map = &world->maps[i];
    size_t length = (size_t)mc_read_number(&table, 1);
    const uint8_t *name = mc_read_bytes(&table, length);
    if (!name || length >= sizeof map->name) return false;
    mc_copy_printable(map->name, name, length);
    map->width = (uint16_t)mc_read_number(&table, 2);
    map->height = (uint16_t)mc_read_number(&table, 2);
    mc_read_into(&table, map->address, HASH_SIZE);
    size_t cells = (size_t)map->width * map->height;
    if (cells == 0 || cells > MESH_LARGE_MAP_CELL_LIMIT) return false;
  }
  return !table.failed;
}

static bool read_catalogue(World *world, Reader catalogue) {
  uint8_t contact[sizeof world->support_contact];
  size_t length = (size_t)mc_read_number(&catalogue, 1);
  mc_read_into(&catalogue, contact, length);
  mc_copy_printable(world->support_contact, contact, length);

  world->file_count = mc_read_count(&catalogue, catalogue.left);
  Reader start = catalogue;
  WorldFile file;
  for (size_t i = 0; i < world->file_count && !catalogue.failed; i++) mc_world_read_file(&catalogue, &file);
  mc_buffer_append(&world->files, start.next, start.left - catalogue.left);

  start = catalogue;
  for (size_t i = 0; i < world->map_count; i++) {
    world->maps[i].neighbours_at = start.left - catalogue.left;
    size_t count = mc_read_count(&catalogue, catalogue.left);
    while (count-- > 0 && !catalogue.failed) mc_read_count(&catalogue, world->map_count - 1);
  }
  mc_buffer_append(&world->neighbours, start.next, start.left - catalogue.left);
  return !catalogue.failed && !world->files.failed && !world->neighbours.failed;
}

bool mc_world_parse(World *world, Reader body) {
  Reader header = body;
  const uint8_t *magic = mc_read_bytes(&header, 4);
  *world = (World){.network = mc_read_number(&header, 8)};
  world->mark.version = mc_read_number(&header, 8);
  if (header.failed || memcmp(magic, "MW", 2) != 0) return false;
  if (memcmp(body.next + body.left - 4, "MCC1", 4) != 0) return true;

  size_t end = body.left - CATALOGUE_TRAILER_SIZE;
  Reader offsets = mc_reader(body.next + end, CATALOGUE_TRAILER_SIZE);
  size_t table = (size_t)mc_read_number(&offsets, 4), catalogue = (size_t)mc_read_number(&offsets, 4);
  world->has_catalogue = table <= end && catalogue <= end &&
                         read_maps(world, mc_reader(body.next + table, end - table)) &&
                         read_catalogue(world, mc_reader(body.next + catalogue, end - catalogue));
  if (world->has_catalogue) return true;
  mc_world_free(world);
  return false;
}

/* Returns the index of the key that signed the body, or key_count. */
static size_t find_signer(Reader body, const uint8_t *trailer, const uint8_t *keys, size_t key_count) {
  static const char domain[] = "mesh-world/1";
  Buffer message = {0};
  mc_buffer_append(&message, domain, sizeof domain - 1);
  mc_buffer_append(&message, body.next, body.left);
  size_t index = 0;
  for (; index < key_count; index++) {
    const uint8_t *key = keys + index * MESH_KEY_SIZE;
    uint8_t id[HASH_SIZE];
    mc_hash(id, "mesh-operator/1", mc_reader(key, MESH_KEY_SIZE), (Reader){0});
    if (message.failed || memcmp(id, trailer, 4) != 0) continue;
    if (crypto_sign_verify_detached(trailer + 4, mc_buffer_bytes(&message), message.size, key) == 0) break;
  }
  mc_buffer_free(&message);
  return index;
}

WorldResult mc_world_open(World *world, Reader document, const uint8_t root[HASH_SIZE], const uint8_t *keys,
                          size_t key_count) {
  if (document.left <= TRAILER_SIZE || document.left > WORLD_SIZE_LIMIT) return WORLD_DAMAGED;
  Reader body = mc_reader(document.next, document.left - TRAILER_SIZE);
  uint8_t hash[HASH_SIZE];
  mc_hash(hash, "world/1", body, (Reader){0});
  if (memcmp(hash, root, HASH_SIZE) != 0) return WORLD_DAMAGED;
  size_t signer = find_signer(body, body.next + body.left, keys, key_count);
  if (signer == key_count) return WORLD_UNTRUSTED;
  if (!mc_world_parse(world, body)) return WORLD_MALFORMED;
  world->signer = signer;
  memcpy(world->mark.root, root, HASH_SIZE);
  return WORLD_VALID;
}

void mc_world_free(World *world) {
  free(world->maps);
  mc_buffer_free(&world->files);
  mc_buffer_free(&world->neighbours);
  *world = (World){0};
}

const WorldMap *mc_world_find_map(const World *world, const char *name) {
  for (size_t i = 0; i < world->map_count; i++) {
    if (strcmp(world->maps[i].name, name) == 0) return &world->maps[i];
  }
  return NULL;
}

size_t mc_world_neighbours(const World *world, const WorldMap *map, const WorldMap **neighbours, size_t limit) {
  Reader list = mc_reader(mc_buffer_bytes(&world->neighbours), world->neighbours.size);
  mc_read_bytes(&list, map->neighbours_at);
  size_t count = (size_t)mc_min(mc_read_count(&list, list.left), limit);
  for (size_t i = 0; i < count; i++) neighbours[i] = &world->maps[mc_read_count(&list, world->map_count - 1)];
  return count;
}

bool mc_map_object_open(const WorldMap *map, Reader object, uint8_t *cells) {
  const uint8_t *start = object.next;
  bool size_matches = mc_read_number(&object, 2) == map->width;
  size_matches &= mc_read_number(&object, 2) == map->height;
  size_t length = (size_t)mc_read_number(&object, 4);
  const uint8_t *stream = mc_read_bytes(&object, length), *check = mc_read_bytes(&object, 8);
  if (!size_matches || !check || object.left > 0 || length + 16 > MAP_OBJECT_LIMIT) return false;
  uint8_t hash[HASH_SIZE];
  mc_hash(hash, "map-object/1", mc_reader(start, 8 + length), (Reader){0});
  if (memcmp(hash, check, 8) != 0) return false;
  uLongf expected = (uLongf)map->width * map->height, inflated = expected;
  if (uncompress(cells, &inflated, stream, (uLong)length) != Z_OK || inflated != expected) return false;
  mc_hash(hash, "map/1", mc_reader(start, 4), mc_reader(cells, inflated));
  return memcmp(hash, map->address, HASH_SIZE) == 0;
}
