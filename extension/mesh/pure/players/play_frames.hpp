// The frames of the play link, as PlayFrame.swift specifies them, and a player's waiting input.
#pragma once

#include <algorithm>
#include <deque>

#include "../records/message.hpp"

namespace mesh {

struct PlayFrame {
  enum class Kind : std::uint8_t { open = 1, data, close, shared };

  static constexpr std::size_t header_size = 12;
  static constexpr std::size_t longest_payload = 65535 - header_size;

  Kind kind;
  std::uint64_t connection;
  std::string_view payload;

  /// Removes a complete frame of the node from the front of `bytes`. Throws `BadMessage`.
  static std::optional<PlayFrame> take(std::string_view& bytes) {
    if (bytes.size() < header_size) return std::nullopt;
    const std::uint32_t code = read_little_endian(bytes) & 0xffff;
    const std::size_t size = read_little_endian(bytes) >> 16;
    const bool is_valid = (code == 1 && size == header_size + 4) || (code == 2 && size > header_size) ||
                          (code == 3 && size == header_size);
    if (!is_valid) throw BadMessage("a frame of kind " + std::to_string(code) + " is malformed");
    if (bytes.size() < size) return std::nullopt;
    const PlayFrame frame{
        static_cast<Kind>(code),
        read_little_endian(bytes.substr(4)) | std::uint64_t{read_little_endian(bytes.substr(8))} << 32,
        bytes.substr(header_size, size - header_size)};
    bytes.remove_prefix(size);
    return frame;
  }

  /// A long payload takes several frames.
  void add_to(Outbox& outbox) const {
    std::string_view rest = payload;
    do {
      const std::string_view part = rest.substr(0, longest_payload);
      const std::size_t size = header_size + part.size();
      char header[header_size] = {static_cast<char>(kind), 0, static_cast<char>(size), static_cast<char>(size >> 8)};
      for (int index = 0; index < 8; ++index) header[4 + index] = static_cast<char>(connection >> 8 * index);
      outbox.add_bytes({header, header_size});
      outbox.add_bytes(part);
      rest.remove_prefix(part.size());
    } while (!rest.empty());
  }
};

/// rAthena disconnects a client whose buffer ends inside a packet. Each piece from the node holds whole packets.
class WaitingInput {
 public:
  static constexpr std::size_t most_bytes = 256 << 10;

  bool empty() const { return pieces_.empty(); }

  /// False beyond the limit.
  bool add(std::string_view piece) {
    if (size_ + piece.size() > most_bytes) return false;
    size_ += piece.size();
    pieces_.emplace_back(piece);
    return true;
  }

  /// Appends whole pieces to a buffer, and returns its new size. A piece that would never fit is cut, as by a socket.
  std::size_t fill(std::uint8_t* buffer, std::size_t used, std::size_t capacity) {
    // rAthena also disconnects a client whose buffer is full.
    while (!pieces_.empty() && (used == 0 || used + pieces_.front().size() < capacity)) {
      const std::size_t count = std::min(pieces_.front().size(), capacity);
      std::copy_n(pieces_.front().begin(), count, buffer + used);
      used += count;
      size_ -= count;
      if (pieces_.front().erase(0, count).empty()) pieces_.pop_front();
    }
    return used;
  }

 private:
  std::deque<std::string> pieces_;
  std::size_t size_ = 0;
};

}  // namespace mesh
