/* Reads mesh-connect.conf and the flags that override it. No I/O. */
#ifndef CONNECT_SETTINGS_H
#define CONNECT_SETTINGS_H

#include "io/files.h"

enum { SETTINGS_SIZE_LIMIT = 64 * 1024, HOST_NAME_LIMIT = 254 };

typedef struct {
  char server_name[HOST_NAME_LIMIT]; /* Empty if not set, like the folders */
  uint16_t server_port;
  MeshAddress listen;
  uint8_t keys[MESH_KEY_LIMIT * MESH_KEY_SIZE];
  size_t key_count;
  char game_dir[PATH_LIMIT], cache_dir[PATH_LIMIT];
  char error[512]; /* After a failure */
} Settings;

void settings_init(Settings *settings);
/* A relative folder is taken from `base`, unless that is NULL. */
bool settings_set(Settings *settings, const char *key, const char *value, const char *base);
bool settings_parse(Settings *settings, Reader file, const char *base);

#endif
