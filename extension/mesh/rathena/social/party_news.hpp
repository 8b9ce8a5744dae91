// What rAthena tells a party through a member's own session, for a member on another shard.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

/// Calls `action(entry)` with the proxy in its place in the party. Returns false if the roster does not list it.
template <typename Action>
bool as_member(party_data& party, const ProxyPlayer& member, Action action) {
  const int32 index = party_getmemberid(&party, member.get());
  if (index < 0) return false;
  member->status.party_id = party.party.party_id;
  map_session_data* local = std::exchange(party.data[index].sd, member.get());
  action(party.party.member[index]);
  party.data[index].sd = local;
  return true;
}

/// For a member who has joined or logged in.
inline void introduce_member(party_data& party, std::uint32_t character) {
  const RemotePlayer* remote = context.directory.find_character(character);
  if (remote == nullptr || party_getavailablesd(&party) == nullptr) return;
  const ProxyPlayer member(*remote);
  as_member(party, member, [&](party_member&) { clif_party_member_info(party, *member); });
}

/// The char-server passes on neither a death nor a new job or level.
inline void tell_party(const RemotePlayer& before, const RemotePlayer& now) {
  const bool has_advanced = before.job != now.job || before.base_level != now.base_level;
  party_data* party = has_advanced || before.is_dead != now.is_dead ? party_search(now.party) : nullptr;
  if (party == nullptr) return;
  const ProxyPlayer member(now);
  as_member(*party, member, [&](party_member& entry) {
    entry.class_ = member->status.class_;
    entry.lv = now.base_level;
    if (has_advanced) clif_party_job_and_level(*member);
    if (before.is_dead != now.is_dead) clif_party_dead(*member);
  });
}

}  // namespace mesh
