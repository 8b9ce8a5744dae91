#include "io/files.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

bool mc_path_join(char path[PATH_LIMIT], const char *folder, const char *name) {
  if (snprintf(path, PATH_LIMIT, "%s/%s", folder, name) < PATH_LIMIT) return true;
  errno = ENAMETOOLONG;
  return false;
}

bool mc_folder_create_all(const char *path) {
  char partial[PATH_LIMIT];
  FileFacts facts;
  if (mc_file_facts(path, &facts) && facts.is_folder) return true;
  for (size_t i = 1; path[0] && path[i] && i < PATH_LIMIT; i++) {
    if (path[i] != '/' && path[i] != '\\') continue;
    memcpy(partial, path, i);
    partial[i] = '\0';
    mc_folder_create(partial);
  }
  return mc_folder_create(path) || errno == EEXIST;
}

bool mc_file_load(const char *path, size_t limit, Buffer *content) {
  int file = mc_file_open(path);
  if (file < 0) return false;
  uint8_t block[16384];
  long count = 0;
  while (content->size <= limit && (count = mc_file_read(file, block, sizeof block)) > 0) {
    mc_buffer_append(content, block, (size_t)count);
  }
  int error = count < 0 ? errno : content->failed ? ENOMEM : content->size > limit ? EFBIG : 0;
  mc_file_close(file);
  errno = error;
  return error == 0;
}

bool mc_file_store(const char *folder, const char *name, Reader content) {
  char path[PATH_LIMIT], temporary[PATH_LIMIT], temporary_name[128];
  snprintf(temporary_name, sizeof temporary_name, "%s.%08x", name, (unsigned)randombytes_random());
  if (!mc_path_join(path, folder, name) || !mc_path_join(temporary, folder, temporary_name)) return false;
  int file = mc_folder_create_all(folder) ? mc_file_create(temporary) : -1;
  if (file < 0) return false;
  long count;
  while (content.left > 0 && (count = mc_file_write(file, content.next, (unsigned)mc_min(content.left, 1 << 20))) > 0) {
    mc_read_bytes(&content, (size_t)count);
  }
  if (mc_file_close(file) && content.left == 0 && mc_file_rename(temporary, path)) return true;
  int error = errno;
  mc_file_remove(temporary);
  errno = error;
  return false;
}
