/* A minimal test runner. A failed check ends the run. */
#ifndef TESTS_CHECK_H
#define TESTS_CHECK_H

#include "core/bytes.h"

void check_register(const char *name, void (*run)(void));
_Noreturn void check_fail(const char *file, int line, const char *condition);
/* From a generator that is seeded anew for each test. */
uint32_t check_random(uint32_t bound);
Reader check_reader(const Buffer *buffer);

#define TEST(name) \
  static void name(void); \
  __attribute__((constructor)) static void register_##name(void) { check_register(#name, name); } \
  static void name(void)

#define CHECK(condition) ((condition) ? (void)0 : check_fail(__FILE__, __LINE__, #condition))
#define TEXT(literal) mc_reader((const uint8_t *)(literal), sizeof(literal) - 1)

#endif
