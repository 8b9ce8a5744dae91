// The character, party, guild or clan that has an instance.
#pragma once

#include "../../pure/world/instance_list.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

struct InstanceOwner {
  e_instance_mode mode;
  int32 id;

  static InstanceOwner of(const s_instance_data& instance) { return {instance.mode, instance.owner_id}; }

  bool operator<(const InstanceOwner& other) const { return std::tie(mode, id) < std::tie(other.mode, other.id); }

  /// The player's own character, party, guild or clan.
  static int32 id_for(e_instance_mode mode, const map_session_data& sd) {
    const auto& status = sd.status;
    return pick(mode, status.char_id, status.party_id, status.guild_id, status.clan_id);
  }

  /// As the player's shard states it.
  static int32 id_for(e_instance_mode mode, const RemotePlayer& player) {
    return pick(mode, player.character, player.party, player.guild, player.clan);
  }

  template <typename Player>
  bool includes(const Player& player) const {
    return id != 0 && id_for(mode, player) == id;
  }

  /// As the char-server states it. It tells nothing about clans, and nothing about a group that is not loaded here.
  bool excludes(std::uint32_t character) const {
    const auto lacks = [character](const auto& members) {
      return std::none_of(std::begin(members), std::end(members),
                          [&](const auto& member) { return member.char_id == character; });
    };
    if (const party_data* party = mode == IM_PARTY ? party_search(id) : nullptr) return lacks(party->party.member);
    if (const auto guild = mode == IM_GUILD ? guild_search(id) : nullptr) return lacks(guild->guild.member);
    return mode == IM_CHAR && character != static_cast<std::uint32_t>(id);
  }

  /// The id that rAthena has noted for the owner, or 0. Nothing if the owner is not loaded here.
  std::optional<int32> instance() const {
    std::optional<int32> noted;
    with_note([&](const auto& note) { noted = note; });
    return noted;
  }

  void set_instance(int32 instance_id) const {
    with_note([=](auto& note) { note = static_cast<std::remove_reference_t<decltype(note)>>(instance_id); });
  }

  /// A clan has less room for the id.
  static int32 highest_instance_id(e_instance_mode mode) {
    const std::int64_t room = std::numeric_limits<decltype(clan::instance_id)>::max();
    return mode == IM_CLAN ? static_cast<int32>(std::min<std::int64_t>(room, last_instance_id)) : last_instance_id;
  }

  std::vector<map_session_data*> local_members() const {
    std::vector<map_session_data*> members;
    each_local_player([&](map_session_data& sd) {
      if (includes(sd)) members.push_back(&sd);
    });
    return members;
  }

  std::vector<const RemotePlayer*> far_members() const {
    std::vector<const RemotePlayer*> members;
    context.directory.each([&](const RemotePlayer& player) {
      const bool is_member = includes(player) && !excludes(player.character);
      if (is_member && map_charid2sd(player.character) == nullptr) members.push_back(&player);
    });
    return members;
  }

 private:
  template <typename Visit>
  void with_note(Visit visit) const {
    if (map_session_data* sd = mode == IM_CHAR ? map_charid2sd(id) : nullptr) visit(sd->instance_id);
    if (party_data* party = mode == IM_PARTY ? party_search(id) : nullptr) visit(party->instance_id);
    if (const auto guild = mode == IM_GUILD ? guild_search(id) : nullptr) visit(guild->instance_id);
    if (auto* found = mode == IM_CLAN ? clan_search(id) : nullptr) visit(found->instance_id);
  }

  static int32 pick(e_instance_mode mode, int32 character, int32 party, int32 guild, int32 clan) {
    if (mode == IM_CHAR) return character;
    return mode == IM_PARTY ? party : mode == IM_GUILD ? guild : mode == IM_CLAN ? clan : 0;
  }
};

}  // namespace mesh
