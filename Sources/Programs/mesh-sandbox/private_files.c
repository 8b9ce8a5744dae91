// The file system of a program on trial. Writes succeed where a game server makes them, but only in memory.
#define _GNU_SOURCE
#include "private_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exits.h"

// glibc 2.34 has no functions for these.
enum { CALL_OPEN_TREE = 428, CALL_MOVE_MOUNT = 429, CALL_MOUNT_SETATTR = 442 };
enum { TREE_CLONE = 1, FROM_DESCRIPTOR = 4, READ_ONLY = 1, RECURSIVE = 0x8000 };

// Returns a detached copy of the mounts at a path.
static int copy_mounts(int folder, const char *path) {
  return (int)syscall(CALL_OPEN_TREE, folder, path, TREE_CLONE | RECURSIVE | O_CLOEXEC | AT_NO_AUTOMOUNT);
}

static void attach(int mounts, const char *path) {
  if (syscall(CALL_MOVE_MOUNT, mounts, "", AT_FDCWD, path, FROM_DESCRIPTOR) < 0) fail("cannot mount ", path);
}

static bool is_folder(int descriptor) {
  struct stat status;
  return fstat(descriptor, &status) == 0 && S_ISDIR(status.st_mode);
}

// A path below a hidden folder is missing. If it cannot be made, the mount reports that.
static void make_mount_point(const char *path, int like) {
  char parent[PATH_MAX];
  for (const char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
    snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    mkdir(parent, 0755);
  }
  if (is_folder(like)) {
    mkdir(path, 0755);
  } else {
    mknod(path, S_IFREG | 0600, 0);
  }
}

static void enter_empty_folder(const char *path) {
  if (mount("trial", path, "tmpfs", 0, "size=256m") < 0 || chdir(path) < 0) fail("cannot cover ", path);
}

// Shows the entries of `original` in the working folder, read-only. Entries that vanish meanwhile are left out.
static void show_entries(int original, const char *path) {
  DIR *list = fdopendir(openat(original, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (list == NULL) fail("cannot list ", path);
  for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
    const char *name = entry->d_name;
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || entry->d_type == DT_FIFO) continue;
    char target[PATH_MAX] = "";
    if (readlinkat(original, name, target, sizeof target - 1) > 0) {
      if (symlink(target, name) < 0) fail("cannot copy a link of ", path);
      continue;
    }
    const int mounts = copy_mounts(original, name);
    if (mounts < 0) continue;
    make_mount_point(name, mounts);
    if (syscall(CALL_MOVE_MOUNT, mounts, "", AT_FDCWD, name, FROM_DESCRIPTOR) < 0 && errno != ENOENT) {
      fail("cannot mount an entry of ", path);
    }
    close(mounts);
  }
  closedir(list);
}

static void make_scratch(int original, const char *path) {
  enter_empty_folder(path);
  char options[128];
  snprintf(options, sizeof options, "lowerdir=/proc/self/fd/%d,upperdir=upper,workdir=work,userxattr", original);
  struct stat status;
  if (fstat(original, &status) == 0 && mkdir("upper", 0700) == 0 && chmod("upper", status.st_mode | S_IRWXU) == 0 &&
      mkdir("work", 0700) == 0 && mount("trial", path, "overlay", 0, options) == 0) {
    return;
  }
  // Linux refuses an overlay of a folder that has mounts below it. Such a folder takes only new entries.
  enter_empty_folder(path);
  show_entries(original, path);
}

static void set_up(const place *where, int original) {
  make_mount_point(where->path, original);
  if (where->kind == PLACE_READ || where->kind == PLACE_WRITE) {
    attach(original, where->path);
  } else if (!is_folder(original)) {
    if (mount("/dev/null", where->path, NULL, MS_BIND, NULL) < 0) fail("cannot cover ", where->path);
  } else if (where->kind == PLACE_HIDE) {
    enter_empty_folder(where->path);
  } else {
    make_scratch(original, where->path);
  }
}

static int open_original(const place *where) {
  const bool is_shown = where->kind == PLACE_READ || where->kind == PLACE_WRITE;
  const int original = is_shown ? copy_mounts(AT_FDCWD, where->path) : open(where->path, O_PATH | O_CLOEXEC);
  if (original < 0) fail("cannot open ", where->path);
  return original;
}

static int outer_first(const void *left, const void *right) {
  const place *first = left, *second = right;
  const int order = strcmp(first->path, second->path);
  return order != 0 ? order : (int)first->kind - (int)second->kind;
}

void private_files_enter(place *places, size_t count) {
  char folder[PATH_MAX];
  if (getcwd(folder, sizeof folder) == NULL) fail("cannot name the working folder", "");
  if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) fail("cannot change mounts", "");
  // Some containers refuse this. The old /proc lists other processes, but their files are closed to this namespace.
  mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
  qsort(places, count, sizeof *places, outer_first);
  int originals[PLACE_LIMIT] = {0};
  for (size_t index = 0; index < count; index++) {
    if (places[index].kind == PLACE_WRITE) originals[index] = open_original(&places[index]);
  }
  const uint64_t attributes[4] = {READ_ONLY, 0, 0, 0};
  if (syscall(CALL_MOUNT_SETATTR, AT_FDCWD, "/", RECURSIVE, attributes, sizeof attributes) < 0) {
    fail("cannot make files read-only", "");
  }
  for (size_t index = 0; index < count; index++) {
    if (places[index].kind != PLACE_WRITE) originals[index] = open_original(&places[index]);
  }
  for (size_t index = 0; index < count; index++) {
    set_up(&places[index], originals[index]);
    close(originals[index]);
  }
  if (chdir(folder) < 0) fail("cannot enter ", folder);
}
