// The players on other shards, as their map-servers last described them.
#pragma once

#include <algorithm>
#include <map>
#include <unordered_map>

#include "../base/codec.hpp"
#include "../base/containers.hpp"
#include "../base/text.hpp"

namespace mesh {

struct RemotePlayer {
  /// Stated by the bridge. `server` is 0 while the player is on the way to another shard.
  std::uint32_t character = 0;
  std::uint32_t account = 0;
  std::string name;
  std::uint32_t group = 0;
  std::uint32_t server = 0;

  /// Stated by the player's map-server. The place may be a second old.
  std::string map;
  std::int16_t x = 0;
  std::int16_t y = 0;
  std::uint16_t job = 0;
  std::uint16_t base_level = 0;
  std::uint16_t job_level = 0;
  std::int32_t party = 0;
  std::int32_t guild = 0;
  std::int32_t clan = 0;
  std::int32_t battleground = 0;
  std::uint32_t partner = 0;
  /// For the `@who` family, which shows them. Empty without a party or guild.
  std::string party_name;
  std::string guild_name;
  bool is_male = false;
  /// With `@hide`.
  bool is_hidden = false;
  bool is_dead = false;
  bool is_autotrading = false;
  bool refuses_calls = false;
  bool is_on_gvg_map = false;
  /// The advertisement on the party booking board, if any.
  std::string booking;
  /// Where a guild master's Charge Shout Flag stands, if anywhere.
  struct Banner {
    std::string map;
    std::int16_t x = 0;
    std::int16_t y = 0;
  } banner;

  /// The part that the map-server states.
  std::string encoded() const {
    Writer body;
    body.text(1, map).integer(2, x).integer(3, y).number(4, job).number(5, base_level).number(6, job_level);
    body.number(7, party).number(8, guild).number(9, clan).number(10, battleground).number(11, partner);
    body.text(12, party_name).text(13, guild_name);
    body.flag(14, is_male).flag(15, is_hidden).flag(16, is_dead).flag(17, is_autotrading);
    body.flag(30, refuses_calls).flag(31, is_on_gvg_map).text(32, booking);
    body.text(33, banner.map).number(34, banner.x).number(35, banner.y);
    return body.bytes();
  }

  /// Throws `BadRecord`.
  void decode(const Reader& body) {
    map = body.text(1, longest_name);
    require(!map.empty(), "the player has no map");
    x = body.integer<std::int16_t>(2, 0);
    y = body.integer<std::int16_t>(3, 0);
    job = body.number<std::uint16_t>(4);
    base_level = body.number<std::uint16_t>(5);
    job_level = body.number<std::uint16_t>(6);
    party = body.number<std::int32_t>(7);
    guild = body.number<std::int32_t>(8);
    clan = body.number<std::int32_t>(9);
    battleground = body.number<std::int32_t>(10);
    partner = body.number<std::uint32_t>(11);
    party_name = body.text(12, longest_name);
    guild_name = body.text(13, longest_name);
    is_male = body.flag(14);
    is_hidden = body.flag(15);
    is_dead = body.flag(16);
    is_autotrading = body.flag(17);
    refuses_calls = body.flag(30);
    is_on_gvg_map = body.flag(31);
    booking = body.bytes(32);
    banner = {body.text(33, longest_name), body.number<std::int16_t>(34), body.number<std::int16_t>(35)};
  }

  static constexpr std::size_t longest_name = 23;
};

/// Never holds a player of this map-server, so look for a local player first. Results are valid until the next change.
class Directory {
 public:
  /// The bridge tracks no more sessions than this.
  static constexpr std::size_t capacity = 65535;

  /// Returns false if the directory is full.
  bool put(RemotePlayer player) {
    erase(player.character);
    if (players_.size() >= capacity) return false;
    by_name_[lower_case(player.name)] = player.character;
    by_account_[player.account] = player.character;
    ++clan_sizes_[player.clan];
    players_.emplace(player.character, std::move(player));
    return true;
  }

  void erase(std::uint32_t character) {
    const RemotePlayer* player = find_character(character);
    if (player == nullptr) return;
    if (find_name(player->name) == player) by_name_.erase(lower_case(player->name));
    if (find_account(player->account) == player) by_account_.erase(player->account);
    if (--clan_sizes_[player->clan] == 0) clan_sizes_.erase(player->clan);
    players_.erase(character);
  }

  const RemotePlayer* find_character(std::uint32_t character) const { return find_value(players_, character); }

  const RemotePlayer* find_account(std::uint32_t account) const {
    const auto found = by_account_.find(account);
    return found != by_account_.end() ? find_character(found->second) : nullptr;
  }

  /// Ignores case, as rAthena does.
  const RemotePlayer* find_name(std::string_view name) const {
    const auto found = by_name_.find(lower_case(name));
    return found != by_name_.end() ? find_character(found->second) : nullptr;
  }

  /// Enough to tell whether the start of a name is ambiguous.
  std::vector<const RemotePlayer*> first_two_with_prefix(std::string_view start) const {
    const std::string prefix = lower_case(start);
    std::vector<const RemotePlayer*> matches;
    for (auto entry = by_name_.lower_bound(prefix); entry != by_name_.end() && matches.size() < 2; ++entry) {
      if (!begins_with(entry->first, prefix)) break;
      matches.push_back(find_character(entry->second));
    }
    return matches;
  }

  /// Calls `visit(player)` in the order of character ids. `visit` must not change the directory.
  template <typename Visit>
  void each(Visit visit) const {
    for (const auto& entry : players_) visit(entry.second);
  }

  template <typename Matches>
  std::size_t count(Matches matches) const {
    return std::count_if(players_.begin(), players_.end(), [&](const auto& entry) { return matches(entry.second); });
  }

  std::size_t size() const { return players_.size(); }
  /// How many players each clan has here. Clan 0 has those without one.
  const std::map<std::int32_t, std::size_t>& clan_sizes() const { return clan_sizes_; }

 private:
  std::map<std::uint32_t, RemotePlayer> players_;
  std::map<std::string, std::uint32_t> by_name_;
  std::unordered_map<std::uint32_t, std::uint32_t> by_account_;
  std::map<std::int32_t, std::size_t> clan_sizes_;
};

}  // namespace mesh
