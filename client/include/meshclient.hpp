// A C++11 wrapper of libmeshclient, for a game's own loop.
#ifndef MESHCLIENT_HPP
#define MESHCLIENT_HPP

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "meshclient.h"

class P2PConnection {
public:
  // Throws std::runtime_error where mesh_client_new fails.
  explicit P2PConnection(const MeshOptions &options = MeshOptions())
      : client_(mesh_client_new(&options), mesh_client_free), connection_(nullptr, mesh_connection_free) {
    if (!client_) throw std::runtime_error("libmeshclient could not start: invalid options, or no memory");
  }

  // Starts a new session at the map address that the char-server sent. Ends the current one.
  bool connectToHost(const MeshAddress &door) {
    unread_.clear();
    return open(door);
  }

  // The same, for "a.b.c.d:port".
  bool connectToHost(const std::string &door) {
    MeshAddress address;
    return mesh_address_parse(door.c_str(), &address) && connectToHost(address);
  }

  // Starts moving the current session to one of doors(). The game does not notice.
  bool connectToHost(uint64_t hostId) { return connection_ && mesh_connection_move(connection_.get(), hostId); }

  // Follows the session if the mesh has sent it to another door. receive() then ends with the game's change-server
  // packet, which the game answers with its map login as usual.
  bool handleMapTransfer() {
    const MeshStatus now = status();
    if (now.state != MESH_TRANSFER) return false;
    uint8_t bytes[4096];
    while (size_t size = mesh_connection_receive(connection_.get(), bytes, sizeof bytes)) {
      unread_.insert(unread_.end(), bytes, bytes + size);
    }
    unread_.insert(unread_.end(), bytes, bytes + mesh_connection_transfer_packet(connection_.get(), now.door, bytes));
    return open(now.door);
  }

  // Moves bytes, measures doors, resumes and downloads. Call it once a frame.
  MeshStatus monitorConnection(int waitMilliseconds = 0) {
    if (connection_) mesh_connection_process(connection_.get(), waitMilliseconds);
    return status();
  }

  // Reports the connection's quality to the mesh ahead of schedule, and returns it.
  MeshStatus reportStatus() {
    if (connection_) mesh_connection_report(connection_.get());
    return status();
  }

  // Returns the number of bytes accepted.
  size_t send(const void *bytes, size_t size) {
    return connection_ ? mesh_connection_send(connection_.get(), bytes, size) : 0;
  }

  size_t receive(void *bytes, size_t capacity) {
    if (unread_.empty()) return connection_ ? mesh_connection_receive(connection_.get(), bytes, capacity) : 0;
    const size_t size = (std::min)(capacity, unread_.size());
    std::copy_n(unread_.begin(), size, static_cast<uint8_t *>(bytes));
    unread_.erase(unread_.begin(), unread_.begin() + static_cast<std::ptrdiff_t>(size));
    return size;
  }

  // Ends the session. Further calls of monitorConnection deliver what is still queued.
  void close() {
    if (connection_) mesh_connection_close(connection_.get());
  }

  MeshStatus status() const {
    MeshStatus result = MeshStatus();
    result.state = MESH_CLOSED;
    if (connection_) mesh_connection_status(connection_.get(), &result);
    return result;
  }

  std::vector<MeshDoor> doors() const {
    std::vector<MeshDoor> result(MESH_DOOR_LIMIT);
    result.resize(connection_ ? mesh_connection_doors(connection_.get(), result.data()) : 0);
    return result;
  }

  // For the rest of the C interface. connection() changes with each session, and is null before the first.
  MeshClient *client() const { return client_.get(); }
  MeshConnection *connection() const { return connection_.get(); }

private:
  bool open(const MeshAddress &door) {
    connection_.reset(mesh_connection_open(client_.get(), door));
    return connection_ && status().state != MESH_FAILED;
  }

  std::unique_ptr<MeshClient, void (*)(MeshClient *)> client_;
  std::unique_ptr<MeshConnection, void (*)(MeshConnection *)> connection_;
  std::vector<uint8_t> unread_;  // From the door before a transfer
};

#endif
