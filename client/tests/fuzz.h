/* A fuzz target for each parser. libFuzzer runs them (client/test --fuzz), and so does fuzz_test.c. */
#ifndef TESTS_FUZZ_H
#define TESTS_FUZZ_H

#include "core/bytes.h"

typedef struct {
  const char *name;
  /* Returns true if the input was understood. Aborts on a broken invariant. */
  bool (*run)(Reader input);
  void (*write_sample)(Buffer *sample);
} FuzzTarget;

/* Ends with an empty entry. */
extern const FuzzTarget FUZZ_TARGETS[];

#endif
