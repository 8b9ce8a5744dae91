// Tells the node, on standard error, what a map-server was doing when it crashed, hung or gave up.
#pragma once

#include <cxxabi.h>
#include <execinfo.h>
#include <setjmp.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>

#include "program_symbols.hpp"

namespace mesh {

class CrashNotes {
 public:
  using Describe = void (*)(bool is_hang);
  /// The node sends it to a silent map-server.
  static constexpr int hang_signal = SIGURG;

  /// `mark` is a secret of this process, so that a player's text on the console cannot pass for a note.
  static void install(const char* mark, Describe describe) {
    mark_ = mark;
    describe_ = describe;
    symbols_ = ProgramSymbols::of_this_program();
    // The first call loads a library.
    backtrace(frames_.data(), 1);
    // rAthena's handler saves all characters on this stack.
    static char own_stack[8 << 20];
    const stack_t stack{own_stack, 0, sizeof own_stack};
    sigaltstack(&stack, nullptr);
    for (std::size_t index = 0; index < faults.size(); ++index) handle(faults[index], &earlier_[index]);
    handle(hang_signal, nullptr);
    // rAthena exits when it runs out of memory, among other cases.
    atexit([] { write_all(false); });
  }

  [[gnu::format(printf, 2, 3)]] static void note(const char* key, const char* format, ...) {
    char value[256], line[384];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(value, sizeof value, format, arguments);
    va_end(arguments);
    std::replace_if(value, value + strlen(value), [](unsigned char byte) { return byte < ' '; }, '?');
    const int size = snprintf(line, sizeof line, "[Crash %.32s]: %.32s %s\n", mark_, key, value);
    [[maybe_unused]] const ssize_t count = write(STDERR_FILENO, line, size);
  }

  /// Memory may be corrupt and locks held, so a step is abandoned if it faults or takes a second. Steps do not nest.
  template <typename Step>
  static bool attempt(Step step) {
    if (sigsetjmp(escape_, 1) != 0) return end_step(false);
    is_in_step_ = 1;
    alarm(1);
    step();
    return end_step(true);
  }

 private:
  static constexpr std::array<int, 5> faults{SIGSEGV, SIGFPE, SIGBUS, SIGILL, SIGABRT};

  static bool end_step(bool result) {
    is_in_step_ = 0;
    alarm(0);
    return result;
  }

  static void handle(int signal, struct sigaction* earlier) {
    struct sigaction action{};
    action.sa_sigaction = &on_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART;
    sigaction(signal, &action, earlier);
  }

  [[gnu::noinline]] static void on_signal(int signal, siginfo_t* details, void*) {
    if (is_in_step_) siglongjmp(escape_, 1);
    if (signal == SIGALRM) return;
    write_all(signal == hang_signal, __builtin_return_address(0));
    if (signal == hang_signal) raise(SIGKILL);
    for (std::size_t index = 0; index < faults.size(); ++index) sigaction(faults[index], &earlier_[index], nullptr);
    const struct sigaction& earlier = earlier_[std::find(faults.begin(), faults.end(), signal) - faults.begin()];
    if ((earlier.sa_flags & SA_SIGINFO) == 0) return leave(signal, earlier.sa_handler);
    // A sanitizer needs the real fault, and gets it when the instruction runs again.
    if (details->si_code <= 0) raise(signal);
  }

  /// A core takes seconds to write. The process closes its files first, so that its shard can fail over meanwhile.
  /// The signal is delivered when the handler returns, so the core shows the place of the fault.
  static void leave(int signal, void (*handler)(int)) {
    sigset_t held;
    sigemptyset(&held);
    sigaddset(&held, signal);
    sigprocmask(SIG_BLOCK, &held, nullptr);
    if (handler != SIG_DFL && handler != SIG_IGN) handler(signal);
    std::signal(signal, SIG_DFL);
    raise(signal);
    note("signal", "%d", signal);
    for (int file = std::min(getdtablesize(), 1 << 16) - 1; file >= 0; --file) close(file);
  }

  /// The backtrace begins below `handler_return`.
  static void write_all(bool is_hang, void* handler_return = nullptr) {
    if (has_written_) return;
    has_written_ = 1;
    handle(SIGALRM, nullptr);
    // rAthena may have been in the middle of a line.
    [[maybe_unused]] const ssize_t count = write(STDERR_FILENO, "\n", 1);
    describe_(is_hang);
    frames_.fill(nullptr);
    attempt([] { backtrace(frames_.data(), frames_.size()); });
    const auto end = std::find(frames_.begin(), frames_.end(), nullptr);
    const auto handler = std::find(frames_.begin(), end, handler_return);
    for (auto frame = handler == end ? frames_.begin() : handler + 1; frame != end; ++frame) {
      // Except at the fault, an address is that of the instruction after the call.
      const char* address = static_cast<const char*>(*frame) - (frame - handler == 1 ? 0 : 1);
      can_allocate_ = can_allocate_ && attempt([=] { write_frame(address); });
      if (!can_allocate_) attempt([=] { write_frame(address); });
    }
  }

  static void write_frame(const void* address) {
    const ProgramSymbols::Place place = symbols_.find(address);
    const bool demangles = can_allocate_ && strncmp(place.function, "_Z", 2) == 0;
    const char* readable = demangles ? abi::__cxa_demangle(place.function, nullptr, nullptr, nullptr) : nullptr;
    note("frame", "%.140s (%.40s+0x%zx)", readable != nullptr ? readable : place.function, place.file, place.offset);
  }

  static inline const char* mark_ = "";
  static inline Describe describe_ = nullptr;
  static inline ProgramSymbols symbols_;
  static inline std::array<struct sigaction, faults.size()> earlier_{};
  static inline std::array<void*, 36> frames_{};
  static inline sigjmp_buf escape_;
  static inline thread_local volatile std::sig_atomic_t is_in_step_ = 0;
  static inline volatile std::sig_atomic_t has_written_ = 0;
  static inline bool can_allocate_ = true;
};

}  // namespace mesh
