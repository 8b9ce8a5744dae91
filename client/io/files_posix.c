#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/files.h"

/* O_NONBLOCK keeps a named pipe from blocking the call. */
int mc_file_open(const char *path) { return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); }
int mc_file_create(const char *path) { return open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644); }
long mc_file_read(int file, void *bytes, unsigned capacity) { return read(file, bytes, capacity); }
long mc_file_write(int file, const void *bytes, unsigned size) { return write(file, bytes, size); }
bool mc_file_close(int file) { return close(file) == 0; }
bool mc_file_rename(const char *from, const char *to) { return rename(from, to) == 0; }
bool mc_file_remove(const char *path) { return unlink(path) == 0; }
void mc_file_touch(const char *path) { utimensat(AT_FDCWD, path, NULL, 0); }
bool mc_folder_create(const char *path) { return mkdir(path, 0755) == 0; }

bool mc_file_facts(const char *path, FileFacts *facts) {
  struct stat status;
  if (stat(path, &status) != 0) return false;
  uint64_t modified = (uint64_t)status.st_mtim.tv_sec * 1000000000 + (uint64_t)status.st_mtim.tv_nsec;
  *facts = (FileFacts){(uint64_t)status.st_size, (int64_t)modified, S_ISREG(status.st_mode), S_ISDIR(status.st_mode)};
  return true;
}

void mc_folder_list(const char *path, NameVisitor visit, void *context) {
  DIR *folder = opendir(path);
  if (!folder) return;
  for (const struct dirent *entry; (entry = readdir(folder));) visit(context, entry->d_name);
  closedir(folder);
}

bool mc_path_resolve(const char *path, char resolved[PATH_LIMIT]) {
  char *real = realpath(path, NULL);
  if (!real) return false;
  bool fits = snprintf(resolved, PATH_LIMIT, "%s", real) < PATH_LIMIT;
  free(real);
  if (!fits) errno = ENAMETOOLONG;
  return fits;
}
