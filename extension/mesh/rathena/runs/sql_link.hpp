// The socket to the node's SQL proxy. It is one of rAthena's sessions, so an answer wakes the main loop.
#pragma once

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "../../pure/sql/sql_channel.hpp"
#include "../access/session_numbers.hpp"
#include "../scripts/other_shards.hpp"

namespace mesh {

class SqlLink {
 public:
  /// False in a deploy's trial.
  static bool is_offered() { return getenv("MESH_SQL") != nullptr; }

  /// Returns the query's id. A blocking query is then answered, and another one if the database is near and free.
  std::uint32_t ask(std::uint32_t& turn, const SqlQuery& query) {
    if (query.blocks && context.stage != Stage::loading) {
      if (gettick_nocache() < silent_until_) return channel_.refuse(silence);
      const t_tick limit = context.other_shards.is_starting() ? longest_start_up_round : longest_round;
      if (blocked_ >= limit) {
        return channel_.refuse("SQL has stopped the game for " + std::to_string(limit / 1000) + " s");
      }
    }
    receive();
    if (fd_ < 0) connect();
    const std::uint32_t id = channel_.ask(turn, query);
    flush();
    query.blocks ? block_for(id) : linger_for(id);
    return id;
  }

  /// For the extension's own query while the map-server loads. It is repeated until `longest` has passed.
  SqlAnswer read(const std::string& statement, t_tick longest) {
    const t_tick deadline = gettick_nocache() + longest;
    for (;;) {
      std::uint32_t turn = 0;
      const std::uint32_t id = ask(turn, {"athena-mesh", statement, false, false});
      while (!is_answered(id) && gettick_nocache() < deadline) serve(100);
      if (!is_answered(id)) close(silence);
      SqlAnswer answer = take(id);
      release(turn);
      if (!answer.is_passing || gettick_nocache() >= deadline) return answer;
      serve(500);
    }
  }

  bool is_answered(std::uint32_t id) const { return channel_.is_answered(id); }
  SqlAnswer take(std::uint32_t id) { return channel_.take(id); }

  void release(std::uint32_t turn) {
    channel_.release(turn);
    flush();
  }

  /// Waits for the proxy without serving any other socket.
  void serve(int longest) {
    const t_tick start = gettick_nocache();
    pollfd descriptor{fd_, static_cast<short>(has_unsent() ? POLLIN | POLLOUT : POLLIN), 0};
    poll(&descriptor, 1, longest);
    flush();
    receive();
    const t_tick before = std::exchange(blocked_, blocked_ + gettick_nocache() - start);
    if (before / note_interval == blocked_ / note_interval) return;
    // The node takes a map-server for hung only if it prints nothing. `console_silent` must not hide this line.
    puts("[Status]: athena-mesh: waiting for the database.");
    fflush(stdout);
  }

  void begin_round() {
    blocked_ = 0;
    flush();
  }

  bool has_unsent() const { return !channel_.unsent().empty(); }
  /// Whether this round of the main loop has waited long enough for players to notice.
  bool has_delayed_round() const { return blocked_ >= longest_linger; }
  bool has_exhausted_round() const { return blocked_ >= most_lingering; }

 private:
  static constexpr t_tick longest_linger = 100;
  static constexpr t_tick most_lingering = 1000;
  /// The proxy answers a blocking query within 5 s.
  static constexpr t_tick longest_block = 7000;
  static constexpr t_tick pause_after_silence = 30000;
  /// Clients give up after 30 s, and the node after 90 s.
  static constexpr t_tick longest_round = 20000;
  static constexpr t_tick longest_start_up_round = 60000;
  static constexpr t_tick note_interval = 2000;
  static constexpr const char* silence = "the node's SQL proxy does not answer";

  void block_for(std::uint32_t id) {
    const t_tick deadline = gettick_nocache() + longest_block;
    while (!is_answered(id) && (context.stage == Stage::loading || gettick_nocache() < deadline)) serve(100);
    if (is_answered(id)) return;
    silent_until_ = deadline + pause_after_silence;
    close(silence);
  }

  void linger_for(std::uint32_t id) {
    const t_tick deadline = gettick_nocache() + longest_linger;
    while (!is_answered(id) && !channel_.is_slow(id) && !has_exhausted_round() && gettick_nocache() < deadline) {
      serve(10);
    }
  }

  /// OnInit waits for a proxy that is starting.
  void connect() {
    const std::optional<SqlProxy> proxy = SqlProxy::parse(getenv("MESH_SQL"));
    if (!proxy) return;
    while ((fd_ = connect_session(INADDR_LOOPBACK, proxy->port, receive_, parse_)) < 0) {
      if (context.stage != Stage::loading) return;
      serve(200);
    }
    channel_.open(proxy->token);
  }

  int32 on_parse(int32 fd) {
    if (!session[fd]->flag.eof) return 0;
    if (fd == fd_) close();
    do_close(fd);
    return 0;
  }

  void receive() {
    char bytes[65536];
    while (fd_ >= 0) {
      const ssize_t count = recv(fd_, bytes, sizeof bytes, MSG_DONTWAIT);
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
      if (count <= 0) return close();
      silent_until_ = 0;
      try {
        channel_.receive({bytes, static_cast<std::size_t>(count)});
      } catch (const BadMessage& error) {
        close(error.what());
      }
    }
  }

  void flush() {
    if (!has_unsent()) return;
    const ssize_t count = send(fd_, channel_.unsent().data(), channel_.unsent().size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count > 0) return channel_.mark_sent(count);
    if (errno != EAGAIN && errno != EINTR) close();
  }

  void close(const std::string& reason = "the node's SQL proxy has closed the connection") {
    channel_.close(reason);
    shutdown(fd_, SHUT_RDWR);
    set_eof(std::exchange(fd_, -1));
  }

  const RecvFunc receive_ = Hook<RecvFunc>::bind([this](int32) { return receive(), 0; });
  const ParseFunc parse_ = Hook<ParseFunc>::bind([this](int32 fd) { return on_parse(fd); });
  SqlChannel channel_;
  int32 fd_ = -1;
  /// In this round of the main loop.
  t_tick blocked_ = 0;
  t_tick silent_until_ = 0;
};

}  // namespace mesh
