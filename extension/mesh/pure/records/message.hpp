// The messages between the extension and the node, as ExtensionMessage.swift specifies them.
#pragma once

#include <cassert>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "key.hpp"

namespace mesh {

enum class MessageKind : std::uint8_t { link, put, erase, commit, restore, restored, report, address, relay, miss };

inline constexpr std::size_t message_header_size = 5;
inline constexpr std::size_t longest_payload = 65792;

inline std::string little_endian(std::uint32_t value) {
  return {static_cast<char>(value), static_cast<char>(value >> 8), static_cast<char>(value >> 16),
          static_cast<char>(value >> 24)};
}

inline std::uint32_t read_little_endian(std::string_view bytes) {
  assert(bytes.size() >= 4);
  std::uint32_t value = 0;
  for (int index = 3; index >= 0; --index) value = value << 8 | static_cast<std::uint8_t>(bytes[index]);
  return value;
}

/// The node broke the protocol, which ends the link.
class BadMessage : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// A message from the node. Its payload has the size that its kind requires.
struct Message {
  MessageKind kind;
  /// For `put`, what follows the key.
  std::string_view payload;
  Key key;

  /// Removes a complete message from the front of `bytes`. Throws `BadMessage`.
  static std::optional<Message> take(std::string_view& bytes) {
    if (bytes.size() < message_header_size) return std::nullopt;
    const std::size_t length = read_little_endian(bytes.substr(1));
    if (length > longest_payload) throw BadMessage("a message has " + std::to_string(length) + " bytes");
    if (bytes.size() < message_header_size + length) return std::nullopt;
    Message message{static_cast<MessageKind>(bytes.front()), bytes.substr(message_header_size, length), {}};
    if (!message.decode()) {
      throw BadMessage("a message of kind " + std::to_string(static_cast<int>(message.kind)) + " is malformed");
    }
    bytes.remove_prefix(message_header_size + length);
    return message;
  }

 private:
  bool decode() {
    switch (kind) {
      case MessageKind::link: return payload.size() >= 2;
      case MessageKind::put: {
        std::optional<Key> taken = Key::take(payload);
        if (taken) key = std::move(*taken);
        return taken.has_value();
      }
      case MessageKind::restore: return payload.size() == 1;
      case MessageKind::address: return payload.size() == 8;
      case MessageKind::relay: return true;
      default: return false;
    }
  }
};

/// Messages that wait for the socket.
class Outbox {
 public:
  void add(MessageKind kind, std::string_view payload, std::string_view more = {}) {
    const std::size_t length = payload.size() + more.size();
    assert(length <= longest_payload);
    bytes_.push_back(static_cast<char>(kind));
    bytes_.append(little_endian(static_cast<std::uint32_t>(length))).append(payload).append(more);
    batch_size_ = kind == MessageKind::commit ? 0 : batch_size_ + message_header_size + length;
  }

  /// A login frame, or a frame of the play link.
  void add_bytes(std::string_view bytes) { bytes_.append(bytes); }

  std::string_view waiting() const { return std::string_view(bytes_).substr(sent_); }

  /// The bytes added since the last commit.
  std::size_t batch_size() const { return batch_size_; }

  void mark_sent(std::size_t count) {
    assert(count <= waiting().size());
    sent_ += count;
    // Moving the rest only when it is the smaller part keeps a large backlog linear.
    if (sent_ < bytes_.size() - sent_) return;
    bytes_.erase(0, sent_);
    sent_ = 0;
    if (bytes_.empty() && bytes_.capacity() > retained_capacity) bytes_.shrink_to_fit();
  }

 private:
  static constexpr std::size_t retained_capacity = 4 << 20;

  std::string bytes_;
  std::size_t sent_ = 0;
  std::size_t batch_size_ = 0;
};

}  // namespace mesh
