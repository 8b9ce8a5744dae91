/* Files with UTF-8 paths, on POSIX and Windows. On failure, errno holds the cause. */
#ifndef MC_FILES_H
#define MC_FILES_H

#include "core/bytes.h"

enum { PATH_LIMIT = 4096 };

typedef struct {
  uint64_t size;
  int64_t modified; /* In the system's finest unit */
  bool is_regular, is_folder;
} FileFacts;

typedef void (*NameVisitor)(void *context, const char *name);

/* ---- One version for each system ---- */

/* Both return a descriptor, or -1. Creating fails if the file exists. */
int mc_file_open(const char *path);
int mc_file_create(const char *path);
long mc_file_read(int file, void *bytes, unsigned capacity);
long mc_file_write(int file, const void *bytes, unsigned size);
bool mc_file_close(int file);
bool mc_file_facts(const char *path, FileFacts *facts);
bool mc_file_rename(const char *from, const char *to);
bool mc_file_remove(const char *path);
void mc_file_touch(const char *path);
bool mc_folder_create(const char *path);
void mc_folder_list(const char *path, NameVisitor visit, void *context);
/* The absolute path without links, with '/' between names. */
bool mc_path_resolve(const char *path, char resolved[PATH_LIMIT]);

/* ---- Built on those ---- */

bool mc_path_join(char path[PATH_LIMIT], const char *folder, const char *name);
bool mc_folder_create_all(const char *path);
/* Appends the whole file. Fails with EFBIG beyond `limit`. */
bool mc_file_load(const char *path, size_t limit, Buffer *content);
/* Replaces the file in one step, so that other processes never see a part. Creates its folder. */
bool mc_file_store(const char *folder, const char *name, Reader content);

#endif
