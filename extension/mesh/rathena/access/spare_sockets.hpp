// A forked map-server on trial may not open sockets, but must call its char-server after its scripts have loaded.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <vector>

namespace mesh {

class SpareSockets {
 public:
  /// rAthena calls again if its loading has taken longer than its `stall_time`.
  static void open() {
    for (int count = 0; count < 4; ++count) sockets_.push_back(socket(AF_INET, SOCK_STREAM, 0));
  }

  /// The first `socket` call within `connect` gets a spare one, if there is any.
  template <typename Connect>
  static void offer_to(Connect connect) {
    is_offering_ = true;
    connect();
    is_offering_ = false;
  }

  /// Returns -1 without an offer.
  static int take() {
    if (!is_offering_ || sockets_.empty()) return -1;
    const int spare = sockets_.back();
    sockets_.pop_back();
    is_offering_ = false;
    return spare;
  }

 private:
  static inline std::vector<int> sockets_;
  static inline thread_local bool is_offering_ = false;
};

}  // namespace mesh
