/* Verifies the signed world and its map objects, and reads the client catalogue. */
#ifndef MC_WORLD_H
#define MC_WORLD_H

#include "core/frames.h"

enum { WORLD_SIZE_LIMIT = 1 << 20, MAP_OBJECT_LIMIT = 256000 + 16 };

typedef struct {
  char name[16];
  uint16_t width, height;
  uint8_t address[HASH_SIZE];
  size_t neighbours_at; /* In World.neighbours */
} WorldMap;

typedef struct {
  WorldMark mark;
  uint64_t network;
  size_t signer; /* The index of the operator's key */
  bool has_catalogue;
  char support_contact[256];
  WorldMap *maps;
  size_t map_count, file_count;
  Buffer files, neighbours; /* Encoded as in the catalogue, and known to be well-formed */
} World;

typedef struct {
  char path[MESH_FILE_PATH_SIZE];
  bool is_safe; /* A relative path that stays in its folder on every system */
  uint64_t size;
  uint8_t hash[HASH_SIZE];
} WorldFile;

typedef enum { WORLD_VALID, WORLD_DAMAGED, WORLD_UNTRUSTED, WORLD_MALFORMED } WorldResult;

/* Checks the root, then the signature, then the content. `world` needs freeing only if the result is WORLD_VALID. */
WorldResult mc_world_open(World *world, Reader document, const uint8_t root[HASH_SIZE], const uint8_t *keys,
                          size_t key_count);
/* Reads a body whose signature has been checked. */
bool mc_world_parse(World *world, Reader body);
void mc_world_free(World *world);
const WorldMap *mc_world_find_map(const World *world, const char *name);
/* Returns the number of maps written, which is at most `limit`. */
size_t mc_world_neighbours(const World *world, const WorldMap *map, const WorldMap **neighbours, size_t limit);
void mc_world_read_file(Reader *files, WorldFile *file);

/* Inflates a map object into width * height cells, and returns whether it is the object of `map`. */
bool mc_map_object_open(const WorldMap *map, Reader object, uint8_t *cells);

/* BLAKE2b-256 over domain, head and tail. */
void mc_hash(uint8_t hash[HASH_SIZE], const char *domain, Reader head, Reader tail);

#endif
