#include "../mesh/pure/base/progress_notes.hpp"

#include <fcntl.h>

#include <chrono>
#include <cstdio>

#include "check.hpp"

TEST(a_computing_process_prints_a_note_and_leaves_no_timer) {
  int ends[2];
  CHECK(pipe2(ends, O_NONBLOCK) == 0);
  fflush(stdout);
  const int output = dup(STDOUT_FILENO);
  dup2(ends[1], STDOUT_FILENO);
  char text[100] = {};
  {
    const mesh::ProgressNotes notes;
    static_cast<void>(mesh::ProgressNotes());
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(120);
    while (read(ends[0], text, sizeof text - 1) < 0 && std::chrono::steady_clock::now() < end) {
      for (volatile int step = 0; step < 1'000'000;) step = step + 1;
    }
  }
  dup2(output, STDOUT_FILENO);
  for (const int descriptor : {output, ends[0], ends[1]}) close(descriptor);
  CHECK(std::string(text) == "[Status]: athena-mesh: still working.\n");
  itimerval timer = {};
  CHECK(getitimer(ITIMER_VIRTUAL, &timer) == 0 && timer.it_value.tv_usec == 0);
}
