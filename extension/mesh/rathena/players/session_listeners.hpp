// Lets modules see a player leave. `Sessions` calls them.
#pragma once

#include "../access/context.hpp"

namespace mesh {

struct SessionListeners {
  using Listener = std::function<void(map_session_data&)>;

  /// Called when a player is about to cross, and has not been freed yet. Only a player who crosses to this same
  /// map-server can still have a shop or a battleground team.
  static inline std::vector<Listener> on_departure;
  /// Called when a player logs out.
  static inline std::vector<Listener> on_logout;
};

}  // namespace mesh
