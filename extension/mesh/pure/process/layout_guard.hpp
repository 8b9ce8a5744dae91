// Ends the process with a clear message if a probe finds, or crashes on, a layout that the extension does not expect.
#pragma once

#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace mesh {

class LayoutGuard {
 public:
  /// `probe` may read through the copied layout but must not write through it. `subject` names the type and its file.
  template <typename Probe>
  static void require(const std::string& subject, Probe probe) {
    const LayoutGuard guard(subject);
    if (!probe()) refuse(0);
  }

  LayoutGuard(const LayoutGuard&) = delete;
  LayoutGuard& operator=(const LayoutGuard&) = delete;

 private:
  static constexpr std::array<int, 3> faults{SIGSEGV, SIGBUS, SIGABRT};

  explicit LayoutGuard(const std::string& subject) {
    message_ = "[Fatal Error]: athena-mesh: in this rAthena, " + subject +
               " differs from the extension's copy. Undo that change.\n";
    fflush(nullptr);
    struct sigaction action{};
    action.sa_handler = &refuse;
    for (std::size_t index = 0; index < faults.size(); ++index) sigaction(faults[index], &action, &earlier_[index]);
  }

  ~LayoutGuard() {
    for (std::size_t index = 0; index < faults.size(); ++index) sigaction(faults[index], &earlier_[index], nullptr);
  }

  [[noreturn]] static void refuse(int) {
    [[maybe_unused]] const ssize_t count = write(STDERR_FILENO, message_.data(), message_.size());
    _exit(EXIT_FAILURE);
  }

  static inline std::string message_;
  std::array<struct sigaction, faults.size()> earlier_{};
};

}  // namespace mesh
