// The loop of a template map-server. Its standard input is a listening socket, and mesh-sandbox is the other side.
#pragma once

#include <poll.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "forked_process.hpp"

namespace mesh {

class ForkServer {
 public:
  /// After any other code than 1, the node starts no further template of this program.
  static constexpr int exit_not_forkable = 78;
  /// The node waits for it.
  static constexpr const char* ready_line = "[Status]: athena-mesh: the template is ready.";

  /// Says what forks could not share with this process, or returns null.
  static const char* obstacle() {
    struct stat status{};
    // The folder has a link for each thread.
    if (stat("/proc/self/task", &status) != 0 || command_line_size() == 0) return "it cannot read /proc";
    if (status.st_nlink > 3) return "it has threads";
    for (int file = 3; file < watched_files; ++file) {
      if (fstat(file, &status) != 0 || S_ISREG(status.st_mode) || S_ISCHR(status.st_mode) || is_epoll(file)) continue;
      return "it keeps a socket or a pipe of its own open";
    }
    return nullptr;
  }

  [[noreturn]] static void refuse(const char* obstacle) {
    printf("\n[Status]: athena-mesh: this map-server cannot be a template, because %s.\n", obstacle);
    fflush(stdout);
    _exit(exit_not_forkable);
  }

  /// Returns only in a fork. Calls `catch_up` once a second, and before each fork.
  template <typename CatchUp>
  static ForkedProcess serve(CatchUp catch_up) {
    const std::size_t size = command_line_size();
    std::string buffer(ForkRequest::size_limit + 1, '\0');
    const auto earlier = std::signal(SIGCHLD, SIG_IGN);
    printf("\n%s\n", ready_line);
    for (;;) {
      fflush(nullptr);
      const bool is_asked = is_readable(STDIN_FILENO, 1000);
      catch_up();
      if (!is_asked) continue;
      ForkedProcess::Files files;
      files.link = accept4(STDIN_FILENO, nullptr, nullptr, SOCK_CLOEXEC);
      if (files.link < 0 && errno != EINTR && errno != ECONNABORTED) refuse("its standard input is no listener");
      const std::string_view text = receive(files, buffer);
      fflush(nullptr);
      if (!text.empty() && (ForkRequest::is_for_trial(text) ? fork() : fork_sibling()) == 0) {
        std::optional<ForkRequest> request = ForkRequest::parse(text);
        errno = EINVAL;
        ForkedProcess::check(request.has_value(), "read its request");
        std::signal(SIGCHLD, earlier);
        renew_epolls();
        return {std::move(*request), files, program_invocation_name, size};
      }
      // A request has a shard's secrets, which later forks must not inherit.
      explicit_bzero(buffer.data(), buffer.size());
      for (const int file : {files.link, files.output, files.errors, files.rules}) close(file);
    }
  }

 private:
  static constexpr int watched_files = 1024;
  static constexpr int request_milliseconds = 10000;

  static bool is_readable(int file, int milliseconds) {
    pollfd wanted{file, POLLIN, 0};
    return poll(&wanted, 1, milliseconds) == 1;
  }

  static bool is_epoll(int file) {
    epoll_event event{};
    return epoll_wait(file, &event, 1, 0) >= 0;
  }

  /// rAthena can be built with epoll, whose list of sockets forks would share.
  static void renew_epolls() {
    for (int file = 3; file < watched_files; ++file) {
      if (!is_epoll(file)) continue;
      const int fresh = epoll_create1(0);
      ForkedProcess::check(dup2(fresh, file) >= 0, "renew its epoll");
      close(fresh);
    }
  }

  static std::size_t command_line_size() {
    std::ifstream file("/proc/self/cmdline", std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {}).size();
  }

  /// Empty also if the caller has gone meanwhile.
  static std::string_view receive(ForkedProcess::Files& files, std::string& buffer) {
    if (files.link < 0 || !is_readable(files.link, request_milliseconds)) return {};
    int passed[] = {-1, -1, -1};
    alignas(cmsghdr) char control[CMSG_LEN(sizeof passed)];
    iovec data{buffer.data(), buffer.size()};
    msghdr message{};
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    const ssize_t size = recvmsg(files.link, &message, 0);
    const cmsghdr* header = size > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
    if (header == nullptr || header->cmsg_type != SCM_RIGHTS) return {};
    memcpy(passed, CMSG_DATA(header), std::min(sizeof passed, header->cmsg_len - CMSG_LEN(0)));
    files = {files.link, passed[0], passed[1], passed[2]};
    // Without its rules, the fork would have the template's wider sandbox.
    if ((message.msg_flags & MSG_CTRUNC) != 0 || is_readable(files.link, 0)) return {};
    return std::string_view(buffer).substr(0, size);
  }

  /// The node becomes the parent, so it gets the exit status, and the template may end at any time.
  static pid_t fork_sibling() {
    // The C library keeps the thread's id at this address, and does not hear of the fork.
    pid_t* id = nullptr;
    prctl(PR_GET_TID_ADDRESS, &id);
    const auto child = static_cast<pid_t>(syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0L, 0L, 0L, 0L));
    if (child == 0 && id != nullptr) *id = static_cast<pid_t>(syscall(SYS_set_tid_address, id));
    return child;
  }
};

}  // namespace mesh
