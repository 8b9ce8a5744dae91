#include <stdlib.h>
#include <string.h>

#include "tests/check.h"
#include "tests/fuzz.h"

TEST(parsers_survive_mutated_samples) {
  for (const FuzzTarget *target = FUZZ_TARGETS; target->name; target++) {
    Buffer sample = {0};
    target->write_sample(&sample);
    CHECK(target->run(check_reader(&sample)));
    unsigned rejected = 0;
    for (int round = 0; round < 5000; round++) {
      /* An allocation of the exact size shows each read past the end. */
      uint32_t size = round % 4 ? (uint32_t)sample.size : 1 + check_random((uint32_t)sample.size);
      uint8_t *input = malloc(size);
      CHECK(input);
      memcpy(input, mc_buffer_bytes(&sample), size);
      for (uint32_t edits = 1 + check_random(3); edits > 0; edits--) {
        input[check_random(size)] ^= (uint8_t)(round % 2 ? 1u << check_random(8) : check_random(256));
      }
      rejected += !target->run(mc_reader(input, size));
      free(input);
    }
    CHECK(rejected > 0);
    mc_buffer_free(&sample);
  }
}
