// One connection to the node for all players' packets, with one write per round.
#pragma once

#include <thread>

#include "../../pure/process/huge_heap.hpp"
#include "link.hpp"
#include "play_sessions.hpp"

namespace mesh {

/// It is separate from the char-link, so that play never waits behind saves. While it is down, the node opens sockets.
class PlayLink {
 public:
  PlayLink() {
    if (is_offered() && !PlaySessions::suit_this_tree) {
      ShowStatus("athena-mesh: this tree has changed socket_data, so each player keeps a socket.\n");
    }
  }

  /// Call once per round, while the char-link is open. `login` is that link's first frame, with the password.
  void connect(std::string_view login) {
    if (fd_ >= 0 || !is_offered() || !PlaySessions::suit_this_tree || gettick_nocache() < next_connect_) return;
    next_connect_ = gettick_nocache() + connect_interval;
    sockaddr_in node{};
    socklen_t size = sizeof node;
    if (getpeername(char_fd, reinterpret_cast<sockaddr*>(&node), &size) != 0) return;
    fd_ = connect_session(ntohl(node.sin_addr.s_addr), ntohs(node.sin_port), receive_, parse_);
    if (fd_ < 0) return;
    if (!heap_) heap_.emplace();
    unread_.clear();
    sessions_.begin_link();
    outbox_ = {};
    outbox_.add_bytes(std::string(login).replace(Link::announcement, 4, "MP\1\1"));
  }

  /// Call once per round, before rAthena waits for packets. Returns whether that wait must be short.
  bool begin_round() {
    if (const int pause = std::exchange(writes_, 0) / crowd; pause > 0) ease_crowd(std::min(pause, longest_pause));
    patience_ = Budget(longest_wait);
    last_round_ = last_tick;
    return sessions_.catch_up() || !outbox_.waiting().empty();
  }

  /// Writes what the socket takes without blocking.
  void flush() {
    sessions_.report_closed();
    write();
  }

  /// Blocks until everything is written, the link fails or the time runs out.
  void drain(const Budget& budget) {
    sessions_.report_closed();
    write_all(budget);
  }

 private:
  static bool is_offered() {
    const char* version = getenv("ATHENA_MESH_PLAY_LINK");
    return version != nullptr && atoi(version) >= 2;
  }

  static constexpr t_tick connect_interval = 1000;
  static constexpr std::size_t largest_write = 512 << 10;
  /// In one round. The node kills a map-server that is silent for 10 s.
  static constexpr std::chrono::seconds longest_wait{5};
  /// A round that has written to so many players is followed by a pause of 1 ms, and so on.
  static constexpr int crowd = 200;
  static constexpr int longest_pause = 5;

  /// Each round visits everybody in sight of an action, here and in the node. After a pause, more actions share that.
  void ease_crowd(int milliseconds) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(milliseconds);
    heap_->extend();
    std::this_thread::sleep_until(end);
  }

  void write() {
    if (!session_isActive(fd_)) outbox_ = {};
    if (!Link::send_waiting(outbox_, fd_)) close("it has not read 256 MiB");
  }

  void write_all(const Budget& budget) {
    for (write(); !outbox_.waiting().empty() && !budget.spent(); write()) {
      pollfd descriptor{fd_, POLLOUT, 0};
      poll(&descriptor, 1, 20);
    }
  }

  /// A crowd's round can have more output than the socket takes. A busy node then slows the game, as `send` would.
  void keep_pace() {
    ++writes_;
    if (outbox_.waiting().size() >= largest_write) write_all(patience_);
  }

  void close(const char* reason) const {
    ShowError("athena-mesh: closing the players' link to the node: %s.\n", reason);
    set_eof(fd_);
  }

  int32 receive(int32 fd) {
    if (!session_isActive(fd)) return 0;
    if (last_tick - last_round_ > 1) sessions_.excuse_silence(last_tick - last_round_);
    char buffer[65536];
    const ssize_t count = recv(fd, buffer, sizeof buffer, MSG_DONTWAIT);
    if (count <= 0) {
      if (count == 0 || (errno != EAGAIN && errno != EINTR)) set_eof(fd);
      return 0;
    }
    std::string_view bytes = unread_.append(buffer, count);
    try {
      while (const std::optional<PlayFrame> frame = PlayFrame::take(bytes)) sessions_.handle(*frame);
    } catch (const BadMessage& error) {
      close(error.what());
    }
    unread_.erase(0, unread_.size() - bytes.size());
    return 0;
  }

  int32 parse(int32 fd) {
    if (!session[fd]->flag.eof) return 0;
    do_close(std::exchange(fd_, -1));
    sessions_.close_all();
    return 0;
  }

  const RecvFunc receive_ = Hook<RecvFunc>::bind([this](int32 fd) { return receive(fd); });
  const ParseFunc parse_ = Hook<ParseFunc>::bind([this](int32 fd) { return parse(fd); });
  Outbox outbox_;
  PlaySessions sessions_{outbox_, [this] { keep_pace(); }};
  Budget patience_{longest_wait};
  std::string unread_;
  /// From the first link on, so it has the players.
  std::optional<HugeHeap> heap_;
  /// To players, in this round.
  int writes_ = 0;
  int32 fd_ = -1;
  t_tick next_connect_ = 0;
  /// When rAthena last read its sockets.
  time_t last_round_ = 0;
};

}  // namespace mesh
