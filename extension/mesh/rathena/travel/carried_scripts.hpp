// Scripts that wait in `sleep2` or Pandas' `sleep3` cross to another shard with their player.
#pragma once

#include "../../pure/scripts/volunteer_mark.hpp"
#include "../access/context.hpp"

namespace mesh {

class CarriedScripts {
 public:
  /// Ends the player's sleeping scripts here, and returns those that fit into `room` bytes.
  static Writer take(const map_session_data& sd, std::size_t room);
  /// Call when the player is on the map. `sender` is set unless the list comes from class 0.
  static void resume_soon(const map_session_data& sd, std::string list, std::optional<VolunteerMark> sender);

 private:
  static constexpr std::size_t most_scripts = 32;
  static constexpr std::size_t framing = 4;

  static bool is_asleep(const script_state& st);
  static void resume(std::uint32_t character, const Reader& body, std::optional<VolunteerMark> sender);
};

}  // namespace mesh
