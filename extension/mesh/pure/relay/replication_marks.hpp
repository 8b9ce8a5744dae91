// Tells when the replicas have the shard's state as of some moment.
#pragma once

#include "relay.hpp"

namespace mesh {

/// A relay message leaves its host only after the replicas have its batch, so the map-server sends one to itself.
class ReplicationMarks {
 public:
  static constexpr std::int64_t resend_interval = 1000;

  explicit ReplicationMarks(Relay& link) : relay_(link) {
    relay_.on(Topic::replicated, [this](const RelayMessage& message) {
      if (message.source == relay_.self()) reached_ = std::max(reached_, Reader(message.body).number(1));
    });
  }

  /// Stands for the next checkpoint.
  std::uint64_t mark() { return wanted_ = sent_ + 1; }
  bool has_reached(std::uint64_t mark) const { return reached_ >= mark; }

  /// Call before the batch ends.
  void send(std::int64_t now) {
    if (has_reached(wanted_) || (sent_ == wanted_ && now < next_resend_) || !relay_.is_ready()) return;
    relay_.send(Topic::replicated, Destination::server(relay_.self()), Writer().number(1, wanted_).bytes());
    sent_ = wanted_;
    next_resend_ = now + resend_interval;
  }

 private:
  Relay& relay_;
  std::uint64_t wanted_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t reached_ = 0;
  std::int64_t next_resend_ = 0;
};

}  // namespace mesh
