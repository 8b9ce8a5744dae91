#include "../mesh/pure/process/layout_guard.hpp"

#include <sys/wait.h>

#include "check.hpp"

using mesh::LayoutGuard;

namespace {

struct Ending {
  int status = -1;
  std::string output;
};

template <typename Probe>
Ending run_in_child(Probe probe) {
  int ends[2];
  CHECK(pipe(ends) == 0);
  fflush(nullptr);
  const pid_t child = fork();
  CHECK(child >= 0);
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    LayoutGuard::require("struct example (example.cpp)", probe);
    _exit(EXIT_SUCCESS);
  }
  close(ends[1]);
  Ending ending;
  for (char character = 0; read(ends[0], &character, 1) == 1;) ending.output += character;
  close(ends[0]);
  CHECK(waitpid(child, &ending.status, 0) == child);
  return ending;
}

bool is_refusal(const Ending& ending) {
  return WIFEXITED(ending.status) && WEXITSTATUS(ending.status) == EXIT_FAILURE &&
         ending.output.find("struct example (example.cpp) differs") != std::string::npos;
}

}  // namespace

TEST(a_matching_layout_is_silent) {
  const Ending ending = run_in_child([] { return true; });
  CHECK(ending.status == 0 && ending.output.empty());
}

TEST(a_differing_layout_is_named_and_ends_the_process) {
  CHECK(is_refusal(run_in_child([] { return false; })));
}

TEST(a_probe_that_crashes_counts_as_a_differing_layout) {
  for (const int fault : {SIGSEGV, SIGBUS, SIGABRT}) {
    CHECK(is_refusal(run_in_child([fault] { return raise(fault) == 0; })));
  }
}

TEST(the_earlier_crash_handler_returns_after_a_probe) {
  struct sigaction before{};
  struct sigaction after{};
  sigaction(SIGSEGV, nullptr, &before);
  LayoutGuard::require("anything", [] { return true; });
  sigaction(SIGSEGV, nullptr, &after);
  CHECK(after.sa_handler == before.sa_handler);
}
