// Observes and edits what passes between rAthena and a client.
#pragma once

#include "../../pure/commands/echo.hpp"
#include "wrap.hpp"

namespace mesh {

using PacketHandler = void (*)(int32, map_session_data*);
extern template class Hook<PacketHandler>;

/// Call from `Module::baseline`, with rAthena's handler and `[](PacketHandler original, int32 fd, map_session_data* sd)
/// { ... }`. Packet numbers depend on the client's version, so a handler is named by its function.
/// rAthena recognises the handlers for a connection and a loaded map by their address, so those cannot be wrapped.
/// Returns the numbers of the handler's packets.
inline std::vector<std::uint16_t> wrap_client_packet(PacketHandler stock, Hook<PacketHandler>::Wrapper wrapper) {
  static std::map<PacketHandler, PacketHandler> outermost;
  if (stock == nullptr) return {};
  PacketHandler& current = outermost.emplace(stock, stock).first->second;
  const PacketHandler original = std::exchange(current, Hook<PacketHandler>::wrap(current, std::move(wrapper)));
  std::vector<std::uint16_t> ids;
  for (s_packet_db& entry : packet_db) {
    if (entry.func != original) continue;
    entry.func = current;
    ids.push_back(static_cast<std::uint16_t>(&entry - packet_db));
  }
  return ids;
}

/// The packet that a handler was called for.
inline std::string_view received_packet(int32 fd) {
  const std::string_view rest(reinterpret_cast<const char*>(RFIFOP(fd, 0)), RFIFOREST(fd));
  const int length = packet_db[packet_id(rest)].len;
  return rest.substr(0, length > 0 ? length : packet_field(rest, 2, 2));
}

/// The offset of a field in a packet whose layout depends on the client's version.
inline std::size_t field_offset(std::string_view packet, int field) { return packet_db[packet_id(packet)].pos[field]; }

/// A packet for any handler that takes only a player's name. Older handlers look the name's place up by the packet's id.
inline std::string packet_with_name(const map_session_data& named) {
  const auto entry = std::find_if(std::begin(packet_db), std::end(packet_db), [](const s_packet_db& candidate) {
    return candidate.len == 2 + NAME_LENGTH && candidate.pos[0] == 2;
  });
  const auto id = static_cast<std::uint32_t>(entry != std::end(packet_db) ? entry - std::begin(packet_db) : 0);
  return little_endian(id).substr(0, 2) + std::string(named.status.name, NAME_LENGTH);
}

/// Fills in one of the operator's message texts.
template <typename... Values>
std::string phrase(map_session_data* reader, int32 number, Values... values) {
  char text[CHAT_SIZE_MAX];
  safesnprintf(text, sizeof text, msg_txt(reader, number), values...);
  return text;
}

inline void send_packets(int32 fd, const Packets& packets) {
  if (!session_isValid(fd)) return;
  for (const std::string& packet : packets) {
    WFIFOHEAD(fd, packet.size());
    memcpy(WFIFOP(fd, 0), packet.data(), packet.size());
    WFIFOSET(fd, packet.size());
  }
}

/// Takes back the last packet of `size` bytes that begins with `start`, if it was written in this round of the loop.
inline void unsend_packet(int32 fd, std::string_view start, std::size_t size) {
  if (!session_isValid(fd)) return;
  socket_data& socket = *session[fd];
  const std::size_t at = std::string_view(reinterpret_cast<const char*>(socket.wdata), socket.wdata_size).rfind(start);
  if (at == std::string_view::npos || size > socket.wdata_size - at) return;
  memmove(socket.wdata + at, socket.wdata + at + size, socket.wdata_size - at - size);
  socket.wdata_size -= size;
}

/// While it exists, packets for a client are collected instead of being sent.
class PacketTap {
 public:
  explicit PacketTap(int32 fd) : fd_(fd), socket_(session_isValid(fd) ? session[fd] : nullptr) {
    if (socket_ == nullptr) return;
    saved_ = *socket_;
    outer_ = std::exchange(taps_[fd], this);
    // rAthena flushes a server's buffer after each packet that fills it this far, which reveals where packets end.
    socket_->flag.server = 1;
    socket_->max_wdata = padding + FIFOSIZE_SERVERLINK;
    socket_->wdata = static_cast<uint8*>(aMalloc(socket_->max_wdata));
    socket_->wdata_size = padding;
    socket_->func_send = &on_send;
  }

  PacketTap(const PacketTap&) = delete;
  PacketTap& operator=(const PacketTap&) = delete;

  ~PacketTap() {
    if (socket_ == nullptr) return;
    taps_[fd_] = outer_;
    if (session[fd_] != socket_) {
      aFree(saved_.wdata);
      return;
    }
    aFree(socket_->wdata);
    socket_->flag.server = saved_.flag.server;
    socket_->max_wdata = saved_.max_wdata;
    socket_->wdata = saved_.wdata;
    socket_->wdata_size = saved_.wdata_size;
    socket_->func_send = saved_.func_send;
  }

  Packets take() { return std::exchange(packets_, {}); }

 private:
  static constexpr std::size_t padding = 2 * FIFOSIZE_SERVERLINK;

  static int32 on_send(int32 fd) {
    socket_data& socket = *session[fd];
    if (socket.wdata_size <= padding) return 0;
    taps_[fd]->packets_.emplace_back(reinterpret_cast<const char*>(socket.wdata) + padding,
                                     socket.wdata_size - padding);
    socket.wdata_size = padding;
    return 0;
  }

  static inline std::unordered_map<int32, PacketTap*> taps_;
  int32 fd_;
  socket_data* socket_;
  socket_data saved_{};
  PacketTap* outer_ = nullptr;
  Packets packets_;
};

/// Returns what `action` writes to a client. Nothing is sent.
template <typename Action>
Packets capture_packets(int32 fd, Action action) {
  PacketTap tap(fd);
  action();
  return tap.take();
}

/// The same, but the client gets the packets.
template <typename Action>
Packets watch_packets(int32 fd, Action action) {
  Packets packets = capture_packets(fd, action);
  send_packets(fd, packets);
  return packets;
}

/// Shows a local player the answers in a reply.
inline void show_echo(std::uint32_t character, const Reader& echo, unsigned kinds) {
  const Packets packets = Echo::decode(echo, kinds);
  if (const map_session_data* sd = map_charid2sd(character)) send_packets(sd->fd, packets);
}

}  // namespace mesh
