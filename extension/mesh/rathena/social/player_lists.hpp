// `@who`, `@whogm`, `@users` and their variants, for the players of all shards.
#pragma once

#include "../../pure/commands/command_line.hpp"
#include "presence.hpp"

namespace mesh {

class PlayerLists : public Module {
 public:
  void install() override {
    for (const char* name : {"who", "who2", "who3", "whomap", "whomap2", "whomap3"}) wrap_at_command(name, &who);
    wrap_at_command("whogm", &who_gm);
    wrap_at_command("users", &users);
  }

 private:
  using Player = map_session_data*;

  static std::vector<RemotePlayer> everybody() {
    std::vector<RemotePlayer> players;
    context.directory.each([&](const RemotePlayer& player) { players.push_back(player); });
    each_local_player([&](map_session_data& sd) { players.push_back(describe_player(sd)); });
    std::sort(players.begin(), players.end(), [](const auto& a, const auto& b) { return a.account < b.account; });
    return players;
  }

  static s_player_group& group_of(const RemotePlayer& player) {
    static s_player_group unknown{};
    const auto group = player_group_db.find(player.group);
    return group != nullptr ? *group : unknown;
  }

  static bool has_in_name(const RemotePlayer& player, const std::string& part) {
    return lower_case(player.name).find(lower_case(part)) != std::string::npos;
  }

  /// The texts for none, one and several are consecutive, starting with `first`.
  template <typename... Values>
  static std::string total(Player sd, int32 first, int32 count, Values... values) {
    return count < 2 ? phrase(sd, first + count, values...) : phrase(sd, first + 2, count, values...);
  }

  static std::string entry(Player sd, const RemotePlayer& player, char style) {
    std::string line;
    if (style == '3' && pc_has_permission(sd, PC_PERM_WHO_DISPLAY_AID)) {
      line = phrase(sd, 912, player.character, player.account);
    }
    line += phrase(sd, 343, player.name.c_str());
    if (player.group > 0) line += phrase(sd, 344, group_of(player).name.c_str());
    if (style == '2') return line + phrase(sd, 347, player.base_level, player.job_level, job_name(player.job));
    if (style == '3') return line + phrase(sd, 348, player.map.c_str(), player.x, player.y);
    if (!player.party_name.empty()) line += phrase(sd, 345, player.party_name.c_str());
    if (!player.guild_name.empty()) line += phrase(sd, 346, player.guild_name.c_str());
    return line;
  }

  static int32 who(AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
    const bool is_for_map = strstr(command, "map") != nullptr;
    std::string place = is_for_map ? CommandLine::first_word(text) : "";
    const uint16 remote = remote_map_index(place);
    if (is_for_map ? remote == 0 : context.directory.size() == 0) return original(fd, sd, command, text);
    if (is_for_map) place = mapindex_id2name(remote);
    const std::string part = CommandLine::first_word(CommandLine::after_words(text, is_for_map ? 1 : 0));
    const char style = strchr(command, '2') != nullptr ? '2' : strchr(command, '3') != nullptr ? '3' : '1';
    int32 count = 0;
    for (const RemotePlayer& player : everybody()) {
      s_player_group& group = group_of(player);
      const bool is_hidden = player.is_hidden || group.has_permission(PC_PERM_HIDE_SESSION);
      if (is_hidden && static_cast<int32>(group.level) > pc_get_group_level(sd)) continue;
      if (!has_in_name(player, part) || (is_for_map && player.map != place)) continue;
      clif_displaymessage(fd, entry(sd, player, style).c_str());
      ++count;
    }
    clif_displaymessage(fd, (is_for_map ? total(sd, 54, count, place.c_str()) : total(sd, 28, count)).c_str());
    return 0;
  }

  static int32 who_gm(AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
    if (context.directory.size() == 0) return original(fd, sd, command, text);
    const auto show = [&](const std::string& line) { clif_displaymessage(fd, line.c_str()); };
    const auto or_none = [&](const std::string& name) { return name.empty() ? msg_txt(sd, 917) : name.c_str(); };
    int32 count = 0;
    for (const RemotePlayer& player : everybody()) {
      const auto level = static_cast<int32>(group_of(player).level);
      const bool is_superior = level > pc_get_group_level(sd);
      if (level == 0 || !has_in_name(player, text) || (is_superior && player.is_hidden)) continue;
      ++count;
      if (is_superior) {
        show(phrase(sd, 913, player.name.c_str()));
        continue;
      }
      show(phrase(sd, 914, player.name.c_str(), level, player.map.c_str(), player.x, player.y));
      show(phrase(sd, 915, player.base_level, job_name(player.job), player.job_level));
      show(phrase(sd, 916, or_none(player.party_name), or_none(player.guild_name)));
    }
    show(total(sd, 150, count));
    return 0;
  }

  static int32 users(AtCommandFunc original, int32 fd, Player sd, const char* command, const char* text) {
    if (context.directory.size() == 0) return original(fd, sd, command, text);
    const std::vector<RemotePlayer> players = everybody();
    // In the order of the map index. Another shard's instances have no index here, and come last.
    std::map<std::pair<uint16, std::string>, int32> counts;
    for (const RemotePlayer& player : players) {
      const uint16 index = player.map.size() < MAP_NAME_LENGTH ? mapindex_name2idx(player.map.c_str(), nullptr) : 0;
      ++counts[{index != 0 ? index : UINT16_MAX, player.map}];
    }
    char line[CHAT_SIZE_MAX];
    for (const auto& [place, count] : counts) {
      safesnprintf(line, sizeof line, "%s: %d (%.2f%%)", place.second.c_str(), count, 100.0 * count / players.size());
      clif_displaymessage(sd->fd, line);
    }
    clif_displaymessage(sd->fd, ("all: " + std::to_string(players.size())).c_str());
    return 0;
  }
};

}  // namespace mesh
