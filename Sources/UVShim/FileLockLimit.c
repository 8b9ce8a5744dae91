#define _GNU_SOURCE
#include <errno.h>
#include <stddef.h>
#include <sys/resource.h>

#include "UVShim.h"

int uvshim_forbids_file_locks(int pid) {
  struct rlimit limit;
  return prlimit(pid, RLIMIT_LOCKS, NULL, &limit) < 0 ? -errno : limit.rlim_max == 0;
}
