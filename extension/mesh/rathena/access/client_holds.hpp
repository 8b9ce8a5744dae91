// Postpones a client's packets and its logout.
#pragma once

#include <unistd.h>

#include "client_packets.hpp"

extern ParseFunc default_func_parse;

namespace mesh {

/// rAthena kicks a client only if the session's parser is its own. An open session therefore has another parser only at
/// the moment when the main loop is about to call it.
class ClientHolds {
 public:
  /// Called when a player's connection has closed and nothing holds it. It may begin a new hold.
  std::function<void(map_session_data&)> before_logout;

  /// Call from `Module::baseline`. A client waits for as long as any `is_held` says so.
  void install(std::function<bool(const map_session_data&)> is_held) {
    reasons_.push_back(std::move(is_held));
    follow();
  }

  /// Makes `current` work even if nothing holds clients.
  void follow() {
    if (stock_parse_ == nullptr) stock_parse_ = default_func_parse;
  }

  /// The session whose packet or logout rAthena is handling, or 0.
  int32 current() const { return parsing_; }

  /// `serve_sockets`, with the holds in force.
  void serve(t_tick longest_wait) {
    if (stock_parse_ == nullptr) return serve_sockets(longest_wait);
    intercept_after(0);
    serve_sockets(longest_wait);
    if (session_isValid(next_) && session[next_]->func_parse == intercept_) session[next_]->func_parse = next_parse_;
  }

  /// Call when a hold begins. rAthena handles up to three packets in a row, so this hides those after the current one.
  void interrupt() {
    if (!session_isActive(parsing_) || hidden_ > 0 || RFIFOREST(parsing_) < 2 || !is_held(parsing_)) return;
    hidden_ = RFIFOREST(parsing_) - received_packet(parsing_).size();
    session[parsing_]->rdata_size -= hidden_;
  }

  /// The players who have sent something that waits.
  std::vector<const map_session_data*> waiting_players() const {
    std::vector<const map_session_data*> players;
    for (const int32 fd : behind_) {
      if (session_isValid(fd) && is_held(fd)) players.push_back(player_of(fd));
    }
    return players;
  }

  /// Whether a client that has been released has something waiting.
  bool has_backlog() const {
    return std::any_of(behind_.begin(), behind_.end(),
                       [this](int32 fd) { return session_isValid(fd) && !is_held(fd); });
  }

 private:
  /// rAthena disconnects a client that fills its buffer.
  static constexpr std::size_t most_held_bytes = 64 << 10;

  static map_session_data* player_of(int32 fd) { return static_cast<map_session_data*>(session[fd]->session_data); }

  bool is_held(int32 fd) const {
    const map_session_data* sd = player_of(fd);
    return sd != nullptr && std::any_of(reasons_.begin(), reasons_.end(), [sd](auto& holds) { return holds(*sd); });
  }

  /// rAthena parses the sessions in the order of their numbers.
  void intercept_after(int32 fd) {
    for (next_ = fd + 1; next_ < fd_max; ++next_) {
      if (session[next_] == nullptr) continue;
      next_parse_ = std::exchange(session[next_]->func_parse, intercept_);
      return;
    }
  }

  int32 intercept(int32 fd) {
    socket_data& socket = *session[fd];
    socket.func_parse = next_parse_;
    const bool is_client = next_parse_ == stock_parse_;
    if (is_client && socket.func_recv != receive_) own_receive_[fd] = std::exchange(socket.func_recv, receive_);
    guard_logout(socket);
    const int32 result = is_client ? parse(fd) : next_parse_(fd);
    intercept_after(fd);
    return result;
  }

  int32 receive(int32 fd) {
    const int32 result = own_receive_[fd](fd);
    guard_logout(*session[fd]);
    return result;
  }

  /// rAthena parses a closed session out of turn.
  void guard_logout(socket_data& socket) const {
    if (socket.flag.eof && socket.func_parse == stock_parse_) socket.func_parse = parse_;
  }

  int32 parse(int32 fd) {
    const std::size_t before = RFIFOREST(fd);
    // Every round parses every session. A look at each idle player would cost more than the round itself.
    if ((before > 0 || session[fd]->flag.eof) && is_held(fd)) return hold(fd);
    if (session[fd]->flag.eof && player_of(fd) != nullptr && before_logout) {
      before_logout(*player_of(fd));
      if (is_held(fd)) return hold(fd);
    }
    parsing_ = fd;
    const int32 result = stock_parse_(fd);
    parsing_ = 0;
    const std::size_t hidden = std::exchange(hidden_, 0);
    if (session[fd] != nullptr) session[fd]->rdata_size += hidden;
    if (session[fd] == nullptr || RFIFOREST(fd) == before) behind_.erase(fd);
    return result;
  }

  int32 hold(int32 fd) {
    socket_data& socket = *session[fd];
    if (socket.rdata_size == 0 && !socket.flag.eof) return 0;
    behind_.insert(fd);
    if (socket.max_rdata < most_held_bytes) realloc_fifo(fd, most_held_bytes, socket.max_wdata);
    if (socket.flag.eof) silence(fd);
    return 0;
  }

  /// A closed connection is always readable, which would make the main loop spin. An empty pipe takes its place.
  static void silence(int32 fd) {
    static int ends[2];
    static const bool has_pipe = pipe(ends) == 0;
    flush_fifo(fd);
    if (has_pipe) dup2(ends[0], fd);
  }

  const ParseFunc intercept_ = Hook<ParseFunc>::bind([this](int32 fd) { return intercept(fd); });
  const ParseFunc parse_ = Hook<ParseFunc>::bind([this](int32 fd) { return parse(fd); });
  const RecvFunc receive_ = Hook<RecvFunc>::bind([this](int32 fd) { return receive(fd); });
  std::vector<std::function<bool(const map_session_data&)>> reasons_;
  ParseFunc stock_parse_ = nullptr;
  /// By session, because those of the play link have another one than sockets.
  std::array<RecvFunc, MAXCONN> own_receive_{};
  /// The session that has `intercept`, and its own parser.
  int32 next_ = 0;
  ParseFunc next_parse_ = nullptr;
  std::set<int32> behind_;
  int32 parsing_ = 0;
  std::size_t hidden_ = 0;
};

}  // namespace mesh
