// Turns a fresh fork of a template into a process like the one that mesh-sandbox would have started.
#pragma once

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "fork_request.hpp"

namespace mesh {

/// Every failure ends the process.
class ForkedProcess {
 public:
  /// What mesh-sandbox has sent with its request. `rules` is a Landlock rule set, or -1.
  struct Files {
    int link = -1, output = -1, errors = -1, rules = -1;
  };

  /// Returns once mesh-sandbox knows this process. `command_line` is the memory from which `ps` reads.
  ForkedProcess(ForkRequest request, Files files, char* command_line, std::size_t size) : request_(std::move(request)) {
    const int nothing = open("/dev/null", O_RDONLY);
    check(dup2(nothing, STDIN_FILENO) >= 0 && dup2(files.output, STDOUT_FILENO) >= 0 &&
              dup2(files.errors, STDERR_FILENO) >= 0,
          "take its console");
    check(setsid() >= 0 && chdir(request_.folder.c_str()) == 0, "enter its folder");
    check(request_.is_trial || prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "follow the node");
    check(files.rules < 0 ||
              (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(landlock_restrict_self, files.rules, 0) == 0),
          "enter its sandbox");
    for (const int file : {nothing, files.output, files.errors, files.rules}) close(file);
    show_arguments(command_line, size);
    clearenv();
    for (const std::string& variable : request_.environment) putenv(strdup(variable.c_str()));
    receive_filter(files.link);
    // mesh-sandbox learns of a trial's end when the link closes.
    if (!request_.is_trial) close(files.link);
  }

  const ForkRequest& request() const { return request_; }

  /// Call when the process has opened the connections that a trial may have.
  void restrict_calls() {
    if (filter_.empty()) return;
    struct sigaction action{};
    action.sa_sigaction = &signal_self;
    action.sa_flags = SA_SIGINFO | SA_NODEFER | SA_ONSTACK;
    const sock_fprog program{static_cast<unsigned short>(filter_.size()), filter_.data()};
    check(sigaction(SIGSYS, &action, nullptr) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0,
          "install its seccomp filter");
  }

  static void check(bool has_worked, const char* step) {
    if (has_worked) return;
    fprintf(stderr, "athena-mesh: a forked map-server cannot %s: %s\n", step, strerror(errno));
    _exit(EXIT_FAILURE);
  }

 private:
  static constexpr long landlock_restrict_self = 446;

  void show_arguments(char* command_line, std::size_t size) const {
    const char* slash = strrchr(command_line, '/');
    std::string line = slash != nullptr ? slash + 1 : command_line;
    for (const std::string& argument : request_.arguments) line += '\0' + argument;
    line.resize(size - 1);
    memcpy(command_line, line.c_str(), size);
  }

  /// The filter follows one byte.
  void receive_filter(int link) {
    char byte = 0;
    filter_.resize(BPF_MAXINSNS);
    iovec parts[] = {{&byte, 1}, {filter_.data(), filter_.size() * sizeof(sock_filter)}};
    msghdr message{};
    message.msg_iov = parts;
    message.msg_iovlen = 2;
    const ssize_t size = send(link, &byte, 1, MSG_NOSIGNAL) == 1 ? recvmsg(link, &message, 0) : -1;
    check(size > 0, "reach mesh-sandbox");
    filter_.resize(static_cast<std::size_t>(size - 1) / sizeof(sock_filter));
  }

  /// Before Landlock 6, the filter turns a signal to the own process into SIGSYS. A timer can send any signal.
  static void signal_self(int, siginfo_t* details, void*) {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = details->si_errno;
    int timer = 0;
    if (event.sigev_signo == 0 || syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) != 0) return;
    // A signal that is blocked stays pending only while its timer exists.
    itimerspec time{{0, 0}, {0, 1}};
    syscall(SYS_timer_settime, timer, 0, &time, nullptr);
    usleep(10000);
  }

  ForkRequest request_;
  std::vector<sock_filter> filter_;
};

}  // namespace mesh
