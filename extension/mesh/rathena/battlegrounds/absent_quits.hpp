// Runs a team's quit event for a member who has not come back to this map-server.
#pragma once

#include "../scripts/call_arguments.hpp"
#include "../travel/proxy_player.hpp"

namespace mesh {

/// The event runs without a player, because a script could save a proxy over the real character. The commands that
/// such events usually apply to their player would end the script, so they are answered here.
class AbsentQuits {
 public:
  void install() {
    // Each with the number of arguments that come before the one which names another player.
    const std::pair<const char*, std::size_t> effects[] = {{"bg_leave", 0}, {"bg_desert", 0}, {"percentheal", 2},
                                                           {"heal", 2},     {"warp", 3},      {"dispbottom", 2}};
    for (const auto& [name, count] : effects) {
      wrap_script_command(name, [this, most = count](ScriptCommand original, script_state* st) -> int32 {
        return means_member(st, most) ? SCRIPT_CMD_SUCCESS : original(st);
      });
    }
    for (const char* name : {"getcharid", "strcharinfo"}) {
      wrap_script_command(name, [this](ScriptCommand original, script_state* st) {
        if (!means_member(st, 1)) return original(st);
        ProxyPlayer proxy(*member_);
        proxy.list();
        st->rid = static_cast<int32>(member_->account);
        const int32 result = original(st);
        st->rid = 0;
        return result;
      });
    }
  }

  void run(const std::string& event, const RemotePlayer& member) {
    // Without an NPC's name, rAthena would run the label of every NPC.
    if (event.empty() || event.front() == ':') return;
    member_ = member;
    npc_event_do(event.c_str());
    member_.reset();
  }

 private:
  bool means_member(const script_state* st, std::size_t most_arguments) const {
    return member_ && st->rid == 0 && argument_count(st) <= most_arguments;
  }

  /// During the event.
  std::optional<RemotePlayer> member_;
};

}  // namespace mesh
