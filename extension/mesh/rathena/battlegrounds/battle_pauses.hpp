// Stops a battle while a member is on the way back, so that nothing is decided or rewarded without that member.
#pragma once

#include "../runs/script_waits.hpp"
#include "team_seats.hpp"

namespace mesh {

/// Fighters, timers and logouts stand still, which a second crash cannot harm. A script that something else has
/// started, such as the clock, waits in the first command that would miss the member.
class BattlePauses : public Module {
 public:
  explicit BattlePauses(const TeamSeats& seats) : seats_(seats) {}

  void install() override {
    const auto names_team = [this](script_state* st) { return awaits_team(script_getnum(st, 2)); };
    for (const char* name : {"bg_warp", "bg_destroy", "bg_getareausers", "bg_get_data"}) delay(name, names_team);
    for (const char* name : {"getmapusers", "getareausers", "mapwarp", "areawarp", "areapercentheal"}) {
      delay(name, [this](script_state* st) { return names_arena(st, 0); });
    }
    for (const char* name : {"getmapunits", "getareaunits"}) {
      delay(name, [this](script_state* st) { return names_arena(st, 1) && (script_getnum(st, 2) & BL_PC) != 0; });
    }
    delay("addrid", [this](script_state* st) { return names_arena(st, 2); });
    wrap_script_command("bg_get_data", [this](ScriptCommand original, script_state* st) -> int32 {
      const int32 team = script_getnum(st, 2);
      if (script_getnum(st, 3) != 0 || bg_team_db.count(team) == 0) return original(st);
      push_result(st, static_cast<int64>(bg_team_db.at(team)->members.size()) + seats_.missing_from(team));
      return SCRIPT_CMD_SUCCESS;
    });
  }

  /// A quit event can end the battle, and cannot wait.
  void baseline() override {
    context.client_holds.install([this](const map_session_data& sd) {
      return sd.bg_id != 0 && !session_isActive(sd.fd) && block(sd).prev != nullptr && arenas().count(block(sd).m) > 0;
    });
  }

  void before_timers(std::int64_t now) override {
    const std::set<int16> paused = arenas();
    const bool tells = now >= next_notice_;
    if (paused.empty() || tells) next_notice_ = now + notice_interval;
    for (const int16 arena : paused) {
      hold_timers(*map_getmapdata(arena), now);
      map_foreachinmap(&hold_fighter, arena, BL_CHAR, t_tick{now + step}, static_cast<int>(tells));
    }
  }

 private:
  using Condition = std::function<bool(script_state*)>;

  /// Longer than a round of the main loop.
  static constexpr t_tick step = 200;
  static constexpr t_tick notice_interval = 5000;

  std::set<int16> arenas() const {
    std::set<int16> found;
    seats_.each_awaited([&](int32, int16 id) {
      if (is_battle_map(id)) found.insert(id);
    });
    return found;
  }

  bool awaits_team(int32 id) const {
    bool found = false;
    seats_.each_awaited([&](int32 team, int16) { found |= team == id; });
    return found;
  }

  bool names_arena(script_state* st, std::size_t index) const {
    const std::set<int16> paused = arenas();
    const std::optional<Argument> name = paused.empty() ? std::nullopt : argument_at(st, index);
    const map_data* named = name ? map_named(name->text.c_str()) : nullptr;
    return named != nullptr && paused.count(named->m) > 0;
  }

  static void delay(const char* name, const Condition& misses_member) {
    wrap_script_command(name, [name, misses_member](ScriptCommand original, script_state* st) {
      if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
      if (!misses_member(st)) return original(st);
      // A call of another shard has no code.
      const bool can_wait = st->script->script_size > 0 && context.script_runs.can_wait(context.script_runs.of(*st));
      if (can_wait) return await(original, st, misses_member);
      report(std::string(name) + " in '" + caller_of(*st) + "' could not wait for a member of a battleground team");
      return original(st);
    });
  }

  static int32 await(ScriptCommand command, script_state* st, const Condition& misses_member) {
    if (!misses_member(st)) return command(st);
    run_later(step, [command, misses_member, wake = ScriptWaits::wait(st, "a member of a battleground team")] {
      wake([command, misses_member](script_state* woken) { return await(command, woken, misses_member); });
    });
    return SCRIPT_CMD_SUCCESS;
  }

  static int32 hold_fighter(block_list* fighter, va_list arguments) {
    const t_tick until = va_arg(arguments, t_tick);
    const bool tells = va_arg(arguments, int) != 0;
    unit_data& unit = *unit_bl2ud(fighter);
    for (t_tick* tick : {&unit.canact_tick, &unit.attackabletime, &unit.canmove_tick}) *tick = std::max(*tick, until);
    if (tells && fighter->type == BL_PC) {
      clif_displaymessage(object_at<map_session_data>(*fighter).fd,
                          "The battle waits for players who are reconnecting.");
    }
    return 0;
  }

  /// Whether the NPC is on the map, or its script has the map's name.
  static bool serves(const npc_data* npc, const map_data& arena) {
    if (npc == nullptr || npc->subtype != NPCTYPE_SCRIPT || npc->u.scr.script == nullptr) return false;
    const script_code& code = *npc->u.scr.script;
    return block(*npc).m == arena.m || memmem(code.script_buf, code.script_size, arena.name, strlen(arena.name) + 1);
  }

  /// Moves the arena's NPC timers and sleeping scripts together, which keeps their order and distances.
  static void hold_timers(const map_data& arena, t_tick now) {
    const TimerFunc npc_timer = timer_function("npc_timerevent");
    std::vector<int32> held;
    t_tick first = now + step;
    each_timer([&](int32 id, const TimerData& timer) {
      if (timer.func != npc_timer && timer.func != &run_script_timer) return;
      const int32 npc = timer.func == npc_timer ? timer.id : reinterpret_cast<const script_state*>(timer.data)->oid;
      if (!serves(map_id2nd(npc), arena)) return;
      held.push_back(id);
      first = std::min(first, timer.tick);
    });
    if (first > now) return;
    for (const int32 id : held) settick_timer(id, get_timer(id)->tick + now + step - first);
  }

  const TeamSeats& seats_;
  t_tick next_notice_ = 0;
};

}  // namespace mesh
