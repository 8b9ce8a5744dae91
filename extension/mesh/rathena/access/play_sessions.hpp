// rAthena's sessions for the players of the play link, who have no socket of their own.
#pragma once

#include "../../pure/base/hook.hpp"
#include "../../pure/players/shared_output.hpp"
#include "session_numbers.hpp"

extern ParseFunc default_func_parse;

namespace mesh {

class PlaySessions {
  struct StockSession {
    std::uint32_t flags_and_address[2];
    std::size_t buffers_and_sizes[7];
    time_t ticks[2];
    void* functions_and_data[4];
  };

 public:
  /// A fork that has added fields to a session sets or uses them in its socket code, which these sessions would bypass.
  static constexpr bool suit_this_tree = sizeof(socket_data) == sizeof(StockSession);

  PlaySessions(Outbox& outbox, std::function<void()> after_output)
      : outbox_(outbox), after_output_(std::move(after_output)) {}
  PlaySessions(const PlaySessions&) = delete;
  PlaySessions& operator=(const PlaySessions&) = delete;

  void handle(const PlayFrame& frame) {
    if (frame.kind == PlayFrame::Kind::open) return open(frame.connection, read_little_endian(frame.payload));
    const auto found = descriptors_.find(frame.connection);
    if (found == descriptors_.end()) return;
    const int32 fd = found->second;
    Player& player = *players_[fd];
    if (player.has_left || !is_open(fd)) return;
    player.has_left = frame.kind == PlayFrame::Kind::close || !player.input.add(frame.payload);
    if (!player.has_left) session[fd]->func_recv(fd);
    if (player.has_left || !player.input.empty()) behind_.insert(fd);
  }

  /// After a pause, a quiet player's packet may be far behind in the link, and rAthena would time that player out.
  void excuse_silence(time_t seconds) {
    for (const auto& [connection, fd] : descriptors_) {
      if (is_open(fd)) session[fd]->rdata_tick = std::min(last_tick, session[fd]->rdata_tick + seconds);
    }
  }

  /// The node has nothing in the slots of a new link.
  void begin_link() { output_ = {}; }

  /// The link is gone.
  void close_all() {
    for (const auto& [connection, fd] : descriptors_) {
      players_[fd]->has_left = true;
      behind_.insert(fd);
    }
  }

  /// Call once per round. As with a socket, a close takes effect in the round after the last packet. Returns whether
  /// rAthena has anything new to read.
  bool catch_up() {
    const bool has_news = !behind_.empty();
    int logouts = 0;
    erase_where(behind_, [&](int32 fd) {
      if (!is_open(fd)) return true;
      if (players_[fd]->has_left && session_isActive(fd) && ++logouts > logouts_per_round) return false;
      session[fd]->func_recv(fd);
      return players_[fd]->input.empty() && !players_[fd]->has_left;
    });
    return has_news;
  }

  /// Tells the node of the sessions that rAthena has closed.
  void report_closed() {
    for (const int32 fd : flushed_) {
      if (!is_open(fd)) forget(fd);
    }
    flushed_.clear();
  }

 private:
  /// Each saves about 100 kB, and the saves of one round must fit into one batch.
  static constexpr int logouts_per_round = 64;
  /// Those of rAthena's own sessions.
  static constexpr std::size_t read_buffer = 2 << 10;
  static constexpr std::size_t write_buffer = 16 << 10;

  struct Player {
    std::uint64_t connection = 0;
    const socket_data* socket = nullptr;
    WaitingInput input;
    bool has_left = false;
  };

  bool is_open(int32 fd) const { return players_[fd] && session[fd] != nullptr && session[fd] == players_[fd]->socket; }

  void open(std::uint64_t connection, std::uint32_t address) {
    if (descriptors_.count(connection) > 0) throw BadMessage("a connection was opened twice");
    const int32 fd = reserve_session_number();
    if (fd == 0) {
      report("Refused a player: no file descriptor below MAXCONN (" + std::to_string(MAXCONN) + ") is free");
      return PlayFrame{PlayFrame::Kind::close, connection, {}}.add_to(outbox_);
    }
    forget(fd);
    auto* socket = static_cast<socket_data*>(aCalloc(1, sizeof(socket_data)));
    socket->rdata = static_cast<uint8*>(aCalloc(read_buffer, 1));
    socket->wdata = static_cast<uint8*>(aCalloc(write_buffer, 1));
    socket->max_rdata = read_buffer;
    socket->max_wdata = write_buffer;
    socket->rdata_tick = socket->wdata_tick = last_tick;
    socket->client_addr = address;
    socket->func_recv = receive_;
    socket->func_send = send_;
    socket->func_parse = default_func_parse;
    session[fd] = socket;
    fd_max = std::max(fd_max, fd + 1);
    players_[fd] = std::make_unique<Player>(Player{connection, socket, {}, false});
    descriptors_[connection] = fd;
  }

  void forget(int32 fd) {
    if (!players_[fd]) return;
    PlayFrame{PlayFrame::Kind::close, players_[fd]->connection, {}}.add_to(outbox_);
    descriptors_.erase(players_[fd]->connection);
    players_[fd].reset();
  }

  int32 receive(int32 fd) {
    if (!is_open(fd) || !session_isActive(fd)) return 0;
    Player& player = *players_[fd];
    socket_data& socket = *session[fd];
    if (player.input.empty() && player.has_left) set_eof(fd);
    socket.rdata_size = player.input.fill(socket.rdata, socket.rdata_size, socket.max_rdata);
    socket.rdata_tick = last_tick;
    return 0;
  }

  /// rAthena also calls this just before it frees a session.
  int32 send(int32 fd) {
    socket_data& socket = *session[fd];
    const std::string_view output(reinterpret_cast<const char*>(socket.wdata), std::exchange(socket.wdata_size, 0));
    if (!players_[fd]) return 0;
    output_.add(players_[fd]->connection, output, outbox_);
    socket.wdata_tick = last_tick;
    // The next session may get the same descriptor and the same memory.
    if (socket.flag.eof) players_[fd]->socket = nullptr;
    flushed_.push_back(fd);
    after_output_();
    return 0;
  }

  const RecvFunc receive_ = Hook<RecvFunc>::bind([this](int32 fd) { return receive(fd); });
  const SendFunc send_ = Hook<SendFunc>::bind([this](int32 fd) { return send(fd); });
  Outbox& outbox_;
  SharedOutput output_;
  const std::function<void()> after_output_;
  /// By descriptor.
  std::array<std::unique_ptr<Player>, MAXCONN> players_;
  std::unordered_map<std::uint64_t, int32> descriptors_;
  /// Sessions with waiting input, or a waiting close.
  std::set<int32> behind_;
  std::vector<int32> flushed_;
};

}  // namespace mesh
