// NPCs without a map exist on every shard. This keeps their clock events, timers and waiting scripts to one.
#pragma once

#include "../forwarding/forwarding.hpp"
#include "../script_state/clock_events.hpp"

namespace mesh {

/// Each of these stays on one shard, whose records carry it across a failover. The clock moves to the leader's shard.
/// Timers and sleeping scripts belong to the shard that started them, or to the home shard if OnInit did.
class MaplessNpcs {
 public:
  explicit MaplessNpcs(ClockEvents& clock) : clock_(clock) {
    clock.npcs_with_clock = [this](std::int64_t minute) {
      if (!is_alone()) return LabelFilter::Npcs::with_map;
      hold_clock(minute, OtherShards::own_map());
      return LabelFilter::Npcs::all;
    };
  }

  void install(Forwarding& forwarding) {
    context.shared_values.on(clock_key, [this](const std::string&, const std::string& value) {
      const auto minute = Reader(value).number<std::int64_t>(1);
      if (minute <= ClockEvents::current_minute() + 1) last_minute_ = std::max(last_minute_, minute);
      clock_holder_ = Reader(value).text(2, MAP_NAME_LENGTH);
    });
    context.shared_values.on(timer_prefix, [](const std::string& key, const std::string&) {
      if (npc_data* npc = npc_name2id(key.substr(strlen(timer_prefix)).c_str())) yield_timer(*npc);
    });
    context.relay.on(Topic::ready, [this](const RelayMessage&) { settle(); });
    for (const char* name : {"initnpctimer", "startnpctimer", "stopnpctimer", "detachnpctimer"}) {
      forwarding.route(name, [name](script_state* st) { return route_timer(st, name, 0); });
    }
    for (const char* name : {"setnpctimer", "getnpctimer"}) {
      forwarding.route(name, [name](script_state* st) { return route_timer(st, name, 1); });
    }
    wrap_script_command("announce", &announce);
    wrap_script_command("mail", [](ScriptCommand original, script_state* st) -> int32 {
      return is_repetition(*st) ? SCRIPT_CMD_SUCCESS : original(st);
    });
  }

  void baseline() {
    const TimerFunc tick = Hook<TimerFunc>::bind([this](auto...) { return run_clock(), 0; });
    add_timer_func_list(tick, "mesh_world_clock");
    add_timer_interval(gettick() + clock_interval, tick, 0, 0, clock_interval);
  }

  void begin_playing() { playing_since_ = leading_since_ = gettick(); }

  /// A script of such an NPC starts.
  void started(const script_state& st) {
    if (context.other_shards.is_starting() && context.stage != Stage::stopping && !is_restoring_) {
      start_up_scripts_.insert(st.id);
    }
  }

  /// OnInit runs before scripts can be observed.
  void note_start_up_scripts() {
    each_script([this](const script_state& st) {
      const npc_data* npc = map_id2nd(st.oid);
      if (npc != nullptr && is_mapless(*npc)) start_up_scripts_.insert(st.id);
    });
  }

  /// Scripts that are restored from records are not from this start-up.
  void set_restoring(bool is_restoring) { is_restoring_ = is_restoring; }

  void ended(uint32 id) { start_up_scripts_.erase(id); }

  /// Whether this shard keeps what start-up begins on all shards. Valid once the relay is ready.
  static bool is_home() {
    return find_map(context.shared_values.get(home_key)) != nullptr ||
           (context.relay.is_leader() && !context.other_shards.exist());
  }

  /// Stops what start-up has begun here, unless this is the home shard.
  void settle() {
    if (!context.relay.is_ready()) return;
    if (context.relay.is_leader() && !has_home()) context.shared_values.write(home_key, OtherShards::own_map());
    for (const uint32 id : std::exchange(start_up_scripts_, {})) {
      auto* st = static_cast<script_state*>(idb_get(st_db, id));
      if (!is_home() && st != nullptr && st->sleep.timer != INVALID_TIMER) cancel_sleep(*st);
    }
    each_npc(&yield_timer);
  }

 private:
  static constexpr const char* clock_key = "clock";
  /// The values of these keys are the name of a map of the shard.
  static constexpr const char* home_key = "home";
  static constexpr const char* timer_prefix = "timer\t";
  static constexpr t_tick clock_interval = 100;
  /// The shard that has the clock may be down, or may have run events of which no other shard knows yet.
  static constexpr t_tick longest_wait_for_clock = 30000;
  /// A trial gets no `hello`.
  static constexpr t_tick longest_wait_for_hello = 3000;

  static bool has_home() {
    const Whereabouts home = Whereabouts::of_map(context.shared_values.get(home_key));
    return home.kind != Whereabouts::Kind::unknown;
  }

  bool is_alone() const {
    return context.relay.self() == 0 &&
           (!context.other_shards.exist() || gettick() - playing_since_ > longest_wait_for_hello);
  }

  void hold_clock(std::int64_t minute, std::string holder) {
    last_minute_ = minute;
    clock_holder_ = std::move(holder);
    context.shared_values.write(clock_key, Writer().number(1, minute).text(2, clock_holder_).bytes());
  }

  void run_clock() {
    const bool leads = context.relay.is_ready() && context.relay.is_leader();
    if (!leads) leading_since_ = gettick();
    const bool holds = find_map(clock_holder_) != nullptr;
    if (!context.relay.is_ready() || (!holds && !leads)) return;
    if (!holds && Whereabouts::of_map(clock_holder_).kind != Whereabouts::Kind::unknown &&
        gettick() - leading_since_ < longest_wait_for_clock) {
      return;
    }
    for (const std::int64_t minute : due_minutes(last_minute_, ClockEvents::current_minute())) {
      const std::int64_t before = last_minute_;
      hold_clock(minute, OtherShards::own_map());
      const ScopedValue running(clock_.world_minute, minute);
      ClockEvents::run_labels(before, minute, LabelFilter::Npcs::without_map);
    }
    if (holds != leads) hold_clock(last_minute_, leads ? OtherShards::own_map() : "");
  }

  static const std::string& owner_of_timer(const npc_data& npc) {
    const std::string& owner = context.shared_values.get(timer_prefix + std::string(npc.exname));
    return owner.empty() ? context.shared_values.get(home_key) : owner;
  }

  static void yield_timer(npc_data& npc) {
    if (!is_mapless(npc) || npc.subtype != NPCTYPE_SCRIPT || npc.u.scr.timerid == INVALID_TIMER) return;
    if (find_map(owner_of_timer(npc)) != nullptr || (context.relay.is_leader() && !context.other_shards.exist())) {
      return;
    }
    const ScopedValue detached(npc.u.scr.rid, 0);
    npc_timerevent_stop(&npc);
  }

  static Whereabouts route_timer(script_state* st, std::string_view command, std::size_t position) {
    const std::optional<Argument> name = argument_at(st, position);
    const bool is_named = name && name->is_text();
    const npc_data* npc = is_named ? npc_name2id(name->text.c_str()) : map_id2nd(st->oid);
    const bool attaches = position == 0 && argument_at(st, is_named ? 1 : 0).value_or(Argument{}).number != 0;
    if (npc == nullptr && attaches && is_named) report_miss(*st, command, name->text);
    if (attaches || (npc != nullptr && npc->subtype == NPCTYPE_SCRIPT && npc->u.scr.rid != 0)) {
      return Whereabouts::here();
    }
    if (npc == nullptr || !is_mapless(*npc) || context.other_shards.is_starting()) return {};
    const std::string key = timer_prefix + std::string(npc->exname);
    const std::string owner = owner_of_timer(*npc);
    if (find_map(owner) != nullptr) return Whereabouts::here();
    // A timer stays near the script that starts it, which may use ids of this shard's monsters.
    if (command == "initnpctimer" || (command == "startnpctimer" && context.shared_values.get(key).empty())) {
      context.shared_values.write(key, OtherShards::own_map());
      return Whereabouts::here();
    }
    return owner.empty() ? Whereabouts::here() : Whereabouts::on_map(owner, npc->exname);
  }

  /// Whether another shard has the same effect from the same start-up event.
  static bool is_repetition(const script_state& st) {
    const npc_data* npc = map_id2nd(st.oid);
    return context.other_shards.is_starting() && context.other_shards.exist() && !context.relay.is_leader() &&
           npc != nullptr && is_mapless(*npc);
  }

  static int32 announce(ScriptCommand original, script_state* st) {
    if (st->state == RERUNLINE || !context.other_shards.exist()) return original(st);
    const std::int64_t flags = argument_at(st, 1)->number;
    if ((flags & BC_TARGET_MASK) != BC_ALL) return original(st);
    if (is_repetition(*st)) return SCRIPT_CMD_SUCCESS;
    // With a source, rAthena would not use the char-server.
    if ((flags & BC_SOURCE_MASK) != 0) replace_argument(st, 1, Argument::of(flags & ~BC_SOURCE_MASK));
    return original(st);
  }

  ClockEvents& clock_;
  std::set<uint32> start_up_scripts_;
  /// The latest minute whose events some shard has run.
  std::int64_t last_minute_ = 0;
  /// A map of the shard that runs the events, or empty if it has let the clock go.
  std::string clock_holder_;
  t_tick playing_since_ = 0;
  t_tick leading_since_ = 0;
  bool is_restoring_ = false;
};

}  // namespace mesh
