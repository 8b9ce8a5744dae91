// Carries the extension's messages over rAthena's char-link, and passes the frames inside them to and from rAthena.
#pragma once

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "../../pure/base/hook.hpp"
#include "../../pure/records/message.hpp"
#include "../../version.hpp"
#include "context.hpp"

extern int32 char_fd;

namespace mesh {

class Link {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_message(const Message&) = 0;
    virtual void on_sent_frame(Frame&) = 0;
  };

  /// The place of the extension's mark in a login frame.
  static constexpr std::size_t announcement = 50;

  explicit Link(Listener& listener) : listener_(listener) {}
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  /// Whether rAthena has connected and its login frame still waits for an announcement. Ask only if no link is open.
  static bool has_new_connection() {
    if (!session_isActive(char_fd)) return false;
    const Frame first(session[char_fd]->wdata, session[char_fd]->wdata_size);
    return first.size() >= login_size && first.command() == command::login && first.u8(announcement) == 0;
  }

  static void announce(bool speaks_protocol) {
    const std::uint8_t mark[] = {'M', 'X', protocol_version, speaks_protocol};
    memcpy(session[char_fd]->wdata + announcement, mark, sizeof mark);
  }

  /// Takes over a new connection.
  void attach() {
    announce(true);
    socket_data& socket = *session[char_fd];
    std::string written(reinterpret_cast<const char*>(socket.wdata), socket.wdata_size);
    outbox_ = {};
    login_ = written.substr(0, login_size);
    outbox_.add_bytes(login_);
    for (std::size_t start = login_size; start < written.size(); start += longest_payload) {
      outbox_.add(MessageKind::link, std::string_view(written).substr(start, longest_payload));
    }
    stock_parse_ = std::exchange(socket.func_parse, parse_);
    socket.func_send = send_;
    socket.wdata_size = 0;
    realloc_writefifo(char_fd, padding + FIFOSIZE_SERVERLINK);
    socket.wdata_size = padding;
    require_flush_after_each_frame();
  }

  bool is_open() const { return session_isActive(char_fd) && session[char_fd]->func_send == send_; }
  Outbox& outbox() { return outbox_; }
  const std::string& login() const { return login_; }

  void close(const std::string& reason) {
    ShowError("athena-mesh: closing the link to the node: %s.\n", reason.c_str());
    set_eof(char_fd);
  }

  /// Gives rAthena one frame from the char-server.
  void deliver(Frame& frame) {
    if (!is_open()) return;
    socket_data& socket = *session[char_fd];
    const auto buffer = std::make_tuple(socket.rdata, socket.rdata_pos, socket.rdata_size);
    std::tie(socket.rdata, socket.rdata_pos, socket.rdata_size) = std::make_tuple(frame.data(), 0, frame.size());
    stock_parse_(char_fd);
    std::tie(socket.rdata, socket.rdata_pos, socket.rdata_size) = buffer;
  }

  /// Sends a frame to the char-server as rAthena would.
  static void write(const std::string& frame) {
    if (!session_isActive(char_fd)) return;
    WFIFOHEAD(char_fd, frame.size());
    std::memcpy(WFIFOP(char_fd, 0), frame.data(), frame.size());
    WFIFOSET(char_fd, frame.size());
  }

  /// Writes what the socket takes without blocking.
  void flush() {
    if (!is_open()) outbox_ = {};
    if (!send_waiting(outbox_, char_fd)) close("it has not read 256 MiB");
  }

  /// Returns false if too much is left.
  static bool send_waiting(Outbox& outbox, int32 fd) {
    const std::string_view waiting = outbox.waiting();
    if (waiting.empty()) return true;
    const ssize_t count = send(fd, waiting.data(), waiting.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count > 0) {
      outbox.mark_sent(count);
      session[fd]->wdata_tick = last_tick;
    } else if (errno != EAGAIN && errno != EINTR) {
      set_eof(fd);
    }
    return outbox.waiting().size() <= most_waiting;
  }

  /// Waits a moment for messages from the node and handles them, without serving any other socket.
  void receive() {
    if (!is_open()) return;
    pollfd descriptor{char_fd, POLLIN, 0};
    if (poll(&descriptor, 1, 10) <= 0) return;
    session[char_fd]->func_recv(char_fd);
    if (is_open()) on_parse(char_fd);
    if (is_open()) RFIFOFLUSH(char_fd);
  }

  /// Blocks until everything is written. Returns false if the link fails or the time runs out.
  bool drain(const Budget& budget) {
    for (flush(); is_open() && !outbox_.waiting().empty(); flush()) {
      if (budget.spent() || !wait_and_discard(POLLOUT)) return false;
    }
    return is_open();
  }

  /// Blocks until the node has closed its side. Exiting with unread input would reset the connection, and the node
  /// could lose what it has not read yet.
  void finish(const Budget& budget) {
    if (!is_open()) return;
    shutdown(char_fd, SHUT_WR);
    while (!budget.spent() && wait_and_discard(0)) {
    }
  }

 private:
  static constexpr std::size_t login_size = 60;
  static constexpr std::size_t most_waiting = 256 << 20;
  /// rAthena flushes a server's write buffer after any frame that fills it this far. Keeping that many unused bytes at
  /// its front shows the extension each frame as it is written, without a table of frame lengths.
  static constexpr std::size_t padding = 2 * FIFOSIZE_SERVERLINK;

  void require_flush_after_each_frame() {
    is_probing_ = true;
    WFIFOSET(char_fd, 2);
    is_probing_ = false;
    if (session[char_fd]->wdata_size == padding) return;
    ShowFatalError(
        "athena-mesh: this rAthena's socket buffers are not supported. Undo the changes to them in socket.cpp.\n");
    exit(EXIT_FAILURE);
  }

  int32 on_send(int32 fd) {
    socket_data& socket = *session[fd];
    if (socket.wdata_size <= padding) return 0;
    Frame frame(socket.wdata + padding, socket.wdata_size - padding);
    socket.wdata_size = padding;
    if (!is_probing_) listener_.on_sent_frame(frame);
    return 0;
  }

  int32 on_parse(int32 fd) {
    if (fd != char_fd || session[fd]->flag.eof) return stock_parse_(fd);
    std::string_view bytes(reinterpret_cast<const char*>(RFIFOP(fd, 0)), RFIFOREST(fd));
    const std::size_t available = bytes.size();
    try {
      while (is_open()) {
        const std::optional<Message> message = Message::take(bytes);
        if (!message) break;
        listener_.on_message(*message);
      }
    } catch (const BadMessage& error) {
      close(error.what());
    }
    RFIFOSKIP(fd, available - bytes.size());
    // rAthena's parser also sends the keepalives.
    Frame nothing(session[fd]->rdata, 0);
    deliver(nothing);
    return 0;
  }

  /// Returns false at the end of the input.
  static bool wait_and_discard(short events) {
    pollfd descriptor{char_fd, static_cast<short>(events | POLLIN), 0};
    poll(&descriptor, 1, 20);
    char discarded[65536];
    const ssize_t count = recv(char_fd, discarded, sizeof discarded, MSG_DONTWAIT);
    return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
  }

  const SendFunc send_ = Hook<SendFunc>::bind([this](int32 fd) { return on_send(fd); });
  const ParseFunc parse_ = Hook<ParseFunc>::bind([this](int32 fd) { return on_parse(fd); });
  Listener& listener_;
  std::string login_;
  Outbox outbox_;
  ParseFunc stock_parse_ = nullptr;
  bool is_probing_ = false;
};

}  // namespace mesh
