#include "tests/check.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

static struct {
  const char *name;
  void (*run)(void);
} tests[128];
static size_t count;
static const char *current;
static uint64_t seed = 1, state;

void check_register(const char *name, void (*run)(void)) {
  tests[count].name = name;
  tests[count++].run = run;
}

void check_fail(const char *file, int line, const char *condition) {
  printf("failed: %s: %s:%d: %s (MESH_SEED=%llu)\n", current, file, line, condition, (unsigned long long)seed);
  fflush(stdout);
  _Exit(1);
}

uint32_t check_random(uint32_t bound) {
  state = state * 6364136223846793005u + 1442695040888963407u;
  return (uint32_t)(state >> 33) % bound;
}

Reader check_reader(const Buffer *buffer) { return mc_reader(mc_buffer_bytes(buffer), buffer->size); }

int main(void) {
  const char *text = getenv("MESH_SEED");
  if (text) seed = strtoull(text, NULL, 10);
  if (sodium_init() < 0) return 1;
  for (size_t i = 0; i < count; i++) {
    current = tests[i].name;
    state = seed;
    tests[i].run();
    printf("passed: %s\n", current);
    fflush(stdout);
  }
  return 0;
}
