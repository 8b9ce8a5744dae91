// `bg_join` for a player on another shard. A team exists on one map-server, so the script waits for the player.
#pragma once

#include "../forwarding/forwarding.hpp"

namespace mesh {

class FarRecruits {
 public:
  /// Call before `Forwarding::install`.
  static void install() { wrap_script_command("bg_join", &join); }

 private:
  static constexpr t_tick poll_interval = 100;
  /// For the crossing, and for the client to load the map.
  static constexpr t_tick longest_wait = 15000;

  struct Recruit {
    ScriptCommand join;
    std::uint32_t character;
    std::string name;
    t_tick deadline;
  };

  static int32 join(ScriptCommand original, script_state* st) {
    if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
    const std::optional<Argument> id = argument_at(st, 4);
    const RemotePlayer* player = id ? find_remote_character(id->number) : nullptr;
    const map_data* arena = player != nullptr ? map_named(argument_at(st, 1)->text.c_str()) : nullptr;
    if (arena == nullptr || bg_team_db.count(script_getnum(st, 2)) == 0) return original(st);
    if (player->battleground != 0 || !map_getmapflag(arena->m, MF_BATTLEGROUND)) return refuse(st);
    const Recruit recruit{original, player->character, player->name, gettick() + longest_wait};
    const Call warp{"warp", {}, {Argument::of(arena->name), *argument_at(st, 2), *argument_at(st, 3), *id}};
    const auto rest = [recruit](script_state* woken, const ScriptWaits::Replies& replies) {
      return !replies.empty() ? await(woken, recruit) : give_up(woken, recruit);
    };
    const Destination to = Destination::character(recruit.character);
    return ScriptWaits::await_replies(st, {Topic::trusted_call, to, warp.encode().bytes()}, rest);
  }

  static int32 await(script_state* st, const Recruit& recruit) {
    const map_session_data* sd = map_charid2sd(recruit.character);
    if (sd != nullptr && block(*sd).prev != nullptr) return recruit.join(st);
    if (gettick() >= recruit.deadline) return give_up(st, recruit);
    run_later(poll_interval, [recruit, wake = ScriptWaits::wait(st, "a member of a battleground team")] {
      wake([recruit](script_state* woken) { return await(woken, recruit); });
    });
    return SCRIPT_CMD_SUCCESS;
  }

  static int32 give_up(script_state* st, const Recruit& recruit) {
    report_miss(*st, "bg_join", recruit.name);
    return refuse(st);
  }

  static int32 refuse(script_state* st) { return push_result(st, 0); }
};

}  // namespace mesh
