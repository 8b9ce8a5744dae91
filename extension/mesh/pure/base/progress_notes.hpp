// Shows the node that a long task is making progress.
#pragma once

#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <ctime>
#include <string_view>

namespace mesh {

/// While it exists and the process computes, a line is printed every two seconds. The node takes ten seconds without
/// output for a hang, and parts of a script reload print nothing.
class ProgressNotes {
 public:
  ProgressNotes() {
    last_note_ = seconds();
    struct sigaction action = {};
    action.sa_handler = &note;
    action.sa_flags = SA_RESTART;
    sigaction(SIGVTALRM, &action, &earlier_);
    // This timer counts only the process's own computing, so it interrupts no wait for the database.
    const itimerval interval = {{0, 100'000}, {0, 100'000}};
    setitimer(ITIMER_VIRTUAL, &interval, &earlier_timer_);
  }

  ~ProgressNotes() {
    setitimer(ITIMER_VIRTUAL, &earlier_timer_, nullptr);
    sigaction(SIGVTALRM, &earlier_, nullptr);
  }

  ProgressNotes(const ProgressNotes&) = delete;
  ProgressNotes& operator=(const ProgressNotes&) = delete;

 private:
  static std::sig_atomic_t seconds() {
    timespec now = {};
    clock_gettime(CLOCK_MONOTONIC, &now);
    return static_cast<std::sig_atomic_t>(now.tv_sec);
  }

  static void note(int) {
    constexpr std::string_view line = "[Status]: athena-mesh: still working.\n";
    const int error = errno;
    if (seconds() - last_note_ >= 2 && write(STDOUT_FILENO, line.data(), line.size()) > 0) last_note_ = seconds();
    errno = error;
  }

  static inline volatile std::sig_atomic_t last_note_ = 0;
  struct sigaction earlier_ = {};
  /// A reload can run scripts that reload something else.
  itimerval earlier_timer_ = {};
};

}  // namespace mesh
