// Preloaded into the bench's map-servers. Adds the nanoseconds in the file MESH_CLOCK_LEAD to the time of day and to
// the monotonic clock, which rAthena's timers follow.
#define _GNU_SOURCE

#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;

static int (*system_clock)(clockid_t, struct timespec*);
static const _Atomic int64_t* lead;

// Also called on first use, because another library's constructor may read the clock earlier.
__attribute__((constructor)) static void attach(void) {
  if (lead != NULL) return;
  const char* path = getenv("MESH_CLOCK_LEAD");
  const int file = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  void* shared = file >= 0 ? mmap(NULL, sizeof *lead, PROT_READ, MAP_SHARED, file, 0) : MAP_FAILED;
  system_clock = (int (*)(clockid_t, struct timespec*))dlsym(RTLD_NEXT, "clock_gettime");
  if (shared == MAP_FAILED || system_clock == NULL) {
    fputs("[Fatal Error]: the stepped clock cannot map the file in MESH_CLOCK_LEAD\n", stderr);
    _exit(EXIT_FAILURE);
  }
  close(file);
  lead = shared;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  attach();
  const int result = system_clock(clock, now);
  if (result != 0 || (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC)) return result;
  const int64_t nanoseconds = now->tv_nsec + atomic_load(lead);
  now->tv_sec += nanoseconds / second;
  now->tv_nsec = nanoseconds % second;
  return 0;
}

int gettimeofday(struct timeval* restrict now, void* restrict zone) {
  (void)zone;
  struct timespec exact = {0};
  const int result = clock_gettime(CLOCK_REALTIME, &exact);
  now->tv_sec = exact.tv_sec;
  now->tv_usec = exact.tv_nsec / 1000;
  return result;
}

time_t time(time_t* now) {
  struct timespec exact = {0};
  clock_gettime(CLOCK_REALTIME, &exact);
  if (now != NULL) *now = exact.tv_sec;
  return exact.tv_sec;
}
