// Lets `@` commands find the players of other shards, by the rules with which rAthena finds its own.
#pragma once

#include "../../pure/commands/at_command_table.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

class NamedPlayers : public Module {
 public:
  void install() override {
    for (const AtCommandRow& row : at_command_rows) {
      if (!row.names_player()) continue;
      wrap_at_command(row.name.data(), [&row](AtCommandFunc original, int32 fd, map_session_data* sd,
                                              const char* command, const char* text) {
        const std::string operand = row.operand_in(command + 1, text);
        const RemotePlayer* named = find(row, operand);
        if (named != nullptr && row.method == AtCommandRow::Method::refuse) {
          clif_displaymessage(fd, (named->name + " is too far away. Meet on one map first.").c_str());
          return -1;
        }
        const RemotePlayer* shown = row.method == AtCommandRow::Method::proxy ? named : nullptr;
        if (named == nullptr && row.takes_prefix()) shown = namesake_of(operand);
        // The map of another shard's instance may have no index here yet.
        if (shown != nullptr && mapindex_name2idx(shown->map.c_str(), nullptr) == 0) {
          context.relay.miss(command, "", "", std::exchange(shown, nullptr)->name);
        }
        return with_listed(shown, [&] { return original(fd, sd, command, text); });
      });
    }
  }

  /// The player of another shard whom the operand means, or null.
  static const RemotePlayer* find(const AtCommandRow& row, const std::string& operand) {
    if (row.takes_id()) return find_remote_operand(operand, row.takes_prefix());
    return row.names_player() ? find_remote_player(operand, row.takes_prefix()) : nullptr;
  }

  /// A player of another shard because of whom the start of a local player's name is ambiguous, or null.
  static const RemotePlayer* namesake_of(const std::string& start) {
    if (!battle_config.partial_name_scan || start.empty()) return nullptr;
    const auto matches = context.directory.first_two_with_prefix(start);
    const map_session_data* local = matches.empty() ? nullptr : map_nick2sd(start.c_str(), true);
    return local != nullptr && start != local->status.name ? matches.front() : nullptr;
  }
};

}  // namespace mesh
