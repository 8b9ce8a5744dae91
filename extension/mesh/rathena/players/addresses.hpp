// Shows scripts and logs a player's real address instead of the loopback alias that the node connects from.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class Addresses : public Module {
 public:
  void learn(std::uint32_t alias, std::uint32_t real) {
    if (real_.size() == most_addresses) real_.clear();
    real_[alias] = real;
    for (const auto& [account, known] : aliases_) {
      if (known == alias) reveal(account);
    }
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::entry_accepted) return;
    const std::uint32_t account = frame.u32(4);
    const socket_data* socket = socket_of(account);
    if (socket == nullptr || map_id2sd(account) != nullptr) return;
    erase_where(aliases_, [&](auto& entry) { return socket_of(entry.first) == nullptr; });
    aliases_[account] = socket->client_addr;
    reveal(account);
  }

  /// The char-server and the bridge go on seeing the alias.
  void sent_frame(Frame& frame) override {
    const bool is_crossing = frame.command() == command::change_map_server;
    if (!is_crossing && frame.command() != command::return_to_selection) return;
    const auto alias = aliases_.find(frame.u32(2));
    if (alias != aliases_.end()) frame.set(is_crossing ? 29 + MAP_NAME_LENGTH_EXT : 14, htonl(alias->second), 4);
  }

 private:
  static constexpr std::size_t most_addresses = 65536;

  static socket_data* socket_of(std::uint32_t account) {
    const map_session_data* sd = find_player(account);
    return sd != nullptr && sd->fd > 0 && session_isValid(sd->fd) ? session[sd->fd] : nullptr;
  }

  void reveal(std::uint32_t account) {
    socket_data* socket = socket_of(account);
    const auto real = socket != nullptr ? real_.find(socket->client_addr) : real_.end();
    if (real == real_.end()) return;
    socket->client_addr = real->second;
    real_.erase(real);
  }

  /// By alias, until a player connects from it.
  std::unordered_map<std::uint32_t, std::uint32_t> real_;
  /// By account.
  std::unordered_map<std::uint32_t, std::uint32_t> aliases_;
};

}  // namespace mesh
