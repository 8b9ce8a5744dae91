// Loaded into mesh-ctl with LD_PRELOAD by tests. It replaces libsodium's random bytes with seeded ones.
// SeededDraws.swift explains why. In any other program it passes the call on.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { counted_sizes = 256 };

static int is_seeded;
static uint64_t key;
// Each size has its own sequence, so a repeated handshake of the inviter does not shift the ring seeds.
static atomic_uint_fast64_t draws[counted_sizes];

// One step of SplitMix64.
static uint64_t mix(uint64_t state, uint64_t value) {
  uint64_t z = (state ^ value) + 0x9e3779b97f4a7c15;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
  z = (z ^ z >> 27) * 0x94d049bb133111eb;
  return z ^ z >> 31;
}

static uint64_t mix_text(uint64_t state, const char *text) {
  for (; *text; text++) state = mix(state, (unsigned char)*text);
  return state;
}

// The first two plain words, such as "world-build-". Paths, ports and tokens differ between runs.
static void name_command(char *name, size_t size, int count, char **words) {
  for (int index = 1, found = 0; index < count && found < 2; index++) {
    if (words[index][strspn(words[index], "abcdefghijklmnopqrstuvwxyz")] != 0) continue;
    const size_t length = strlen(name);
    snprintf(name + length, size - length, "%s-", words[index]);
    found++;
  }
}

// Each command has its own count, so polling with another command shifts nothing.
static uint64_t count_run(const char *folder, const char *command) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%sruns", folder, command);
  const int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (file < 0 || write(file, ".", 1) != 1) {
    perror(path);
    _exit(125);
  }
  // The next run may be another user's.
  fchmod(file, 0666);
  const off_t runs = lseek(file, 0, SEEK_CUR);
  close(file);
  return (uint64_t)runs;
}

__attribute__((constructor)) static void begin(int count, char **words) {
  const char *seed = getenv("DRAWS_SEED"), *folder = getenv("DRAWS_FOLDER");
  char command[64] = "";
  is_seeded = seed && folder && strcmp(program_invocation_short_name, "mesh-ctl") == 0;
  if (is_seeded) {
    name_command(command, sizeof command, count, words);
    key = mix(mix_text(mix_text(0, seed), command), count_run(folder, command));
  }
  // Only these two commands draw in a second mesh-ctl. Nodes and rAthena's servers do not inherit the library.
  if (!strstr(command, "invite-") && !strstr(command, "lab-")) unsetenv("LD_PRELOAD");
}

// The packages link libsodium statically, so only its call of the C library can be replaced.
ssize_t getrandom(void *buffer, size_t size, unsigned flags) {
  if (!is_seeded) return syscall(SYS_getrandom, buffer, size, flags);
  const uint64_t draw = mix(mix(key, size), atomic_fetch_add(&draws[size % counted_sizes], 1));
  for (size_t index = 0; index < size; index++) ((unsigned char *)buffer)[index] = (unsigned char)mix(draw, index);
  return (ssize_t)size;
}
