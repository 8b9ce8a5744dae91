// Limits where a volunteer's scripts may send the players of this shard. A host controls the players on its maps.
#pragma once

#include "../../pure/commands/call.hpp"
#include "proxy_player.hpp"

namespace mesh {

/// Whether a call with method `guarded` is harmless. `actor` is a visitor of the sender, or 0.
inline bool may_warp(const Call& call, std::uint32_t actor) {
  const std::size_t position = call.command == "mapwarp" ? 1 : call.command == "areawarp" ? 5 : 0;
  const Argument& destination = call.arguments.at(position);
  if (!destination.is_text()) return false;
  const std::string map = destination.text.substr(0, destination.text.rfind(".gat"));
  if (remote_map_index(map) == 0 || RemoteMaps::is_operators(map)) return true;
  if (actor == 0 || position != 0) return false;
  // The visitor takes companions along.
  const auto id = static_cast<int32>(call.arguments.size() > 3 ? call.arguments[3].number : 0);
  const auto includes_actor = [actor](const auto& members) {
    return std::any_of(std::begin(members), std::end(members),
                       [&](const auto& member) { return member.char_id == actor; });
  };
  const auto in_party = [&](int32 party) {
    return party_search(party) && includes_actor(party_search(party)->party.member);
  };
  if (call.command == "warpparty") return in_party(id);
  if (call.command == "warpguild") return guild_search(id) != nullptr && includes_actor(guild_search(id)->guild.member);
  const map_session_data* sd = map_charid2sd(id);
  return sd != nullptr && (static_cast<std::uint32_t>(sd->status.partner_id) == actor || in_party(sd->status.party_id));
}

}  // namespace mesh
