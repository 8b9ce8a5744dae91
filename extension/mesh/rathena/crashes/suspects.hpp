// Finds the packet, frame, timer, script and player that a dying map-server is handling.
#pragma once

#include "../../pure/process/crash_notes.hpp"
#include "../../pure/process/measures.hpp"
#include "../../pure/scripts/script_lines.hpp"
#include "../access/client_holds.hpp"
#include "../scripts/other_shards.hpp"

namespace mesh {

/// The NPC whose text a script runs, which for a duplicate is the original. Null for items, pets and the node's scripts.
inline const npc_data* source_npc(const script_state& st) {
  const npc_data* npc = st.oid != 0 ? map_id2nd(st.oid) : nullptr;
  if (npc == nullptr || npc == fake_nd || npc->subtype != NPCTYPE_SCRIPT || is_nodes_own(*npc)) return nullptr;
  const npc_data* original = npc->src_id != 0 ? map_id2nd(npc->src_id) : nullptr;
  return original != nullptr ? original : npc;
}

/// Almost everything is read from rAthena's own state after the fault, so play pays nothing for it.
class Suspects : public Module {
 public:
  void configure() override {
    if (const char* mark = getenv("ATHENA_MESH_CRASH_MARK")) CrashNotes::install(mark, &describe);
  }

  void baseline() override {
    context.client_holds.follow();
    // The extension's main loop is itself a timer that never returns.
    main_loop_ = running_timer();
  }

  void before_frame(Frame& frame) override { frame_ = &frame; }
  void after_frame(const Frame&) override { frame_ = nullptr; }

 private:
  static void describe(bool is_hang) {
    CrashNotes::attempt(&describe_input);
    CrashNotes::attempt([=] { find_script(is_hang); });
    CrashNotes::attempt(&describe_player);
    CrashNotes::attempt(&describe_script);
  }

  static int32 running_timer() {
    int32 running = INVALID_TIMER;
    each_timer([&](int32 id, const TimerData& timer) {
      if ((timer.type & TIMER_REMOVE_HEAP) != 0 && id != main_loop_) running = id;
    });
    return running;
  }

  static void describe_input() {
    if (const int32 fd = context.client_holds.current(); session_isValid(fd)) {
      player_ = static_cast<const map_session_data*>(session[fd]->session_data);
      if (session[fd]->flag.eof || RFIFOREST(fd) < 2) return CrashNotes::note("input", "a logout");
      CrashNotes::note("input", "client packet 0x%04x", RFIFOW(fd, 0));
    } else if (frame_ != nullptr) {
      CrashNotes::note("input", "char-server frame 0x%04x", frame_->command());
      player_ = player_of(*frame_);
    } else if (const TimerData* timer = get_timer(running_timer())) {
      const TimerName* entry = TimerName::first();
      while (entry != nullptr && entry->function != timer->func) entry = entry->next;
      CrashNotes::note("input", "timer %s", entry != nullptr ? entry->name : "without a name");
      // A sleeping script's timer has a character's id, and not a unit's.
      block_list* unit = timer->func != run_script_timer ? map_id2bl(timer->id) : nullptr;
      if (const block_list* master = unit != nullptr ? battle_get_master(unit) : nullptr) {
        player_ = map_id2sd(master->id);
      }
    }
  }

  /// The frames that load a player have the account or the character at one of these places.
  static const map_session_data* player_of(const Frame& frame) {
    for (const std::size_t offset : std::array<std::size_t, 4>{4, 2, 5 + container_frame_shift, 9}) {
      if (const map_session_data* sd = find_player(frame.u32(offset))) return sd;
      if (const map_session_data* sd = map_charid2sd(frame.u32(offset))) return sd;
    }
    return nullptr;
  }

  /// The innermost running script. In a hang, one with `freeloop` comes before those that its loop runs.
  static void find_script(bool is_hang) {
    const DBApply consider = [](DBKey, DBData* data, va_list arguments) -> int32 {
      const auto* st = static_cast<const script_state*>(db_data2ptr(data));
      const bool prefers_loops = va_arg(arguments, int) != 0;
      const auto rank = [&](const script_state& one) { return std::make_pair(prefers_loops && one.freeloop, one.id); };
      const bool is_running = st->state == RUN || st->state == GOTO || st->state == RETFUNC;
      if (is_running && (script_ == nullptr || rank(*st) > rank(*script_))) script_ = st;
      return 0;
    };
    if (st_db != nullptr) st_db->foreach(st_db, consider, int{is_hang});
  }

  /// Whoever has sent the input comes first, because a script may attach a bystander.
  static void describe_player() {
    if (player_ == nullptr && script_ != nullptr) player_ = map_id2sd(script_->rid);
    if (player_ == nullptr) return;
    const mmo_charstatus& status = player_->status;
    CrashNotes::note("player", "%u %u %.*s", status.account_id, status.char_id, NAME_LENGTH, status.name);
    if (player_->mapindex == 0) return;
    CrashNotes::note("place", "%s %d,%d", mapindex_id2name(player_->mapindex), block(*player_).x, block(*player_).y);
  }

  static void describe_script() {
    if (script_ == nullptr) return;
    if (const npc_data* npc = source_npc(*script_)) {
      CrashNotes::note("script", "%s", ScriptKey(npc->exname).text);
      const char* label = label_before(position_in(*npc), *npc);
      if (*label != '\0') CrashNotes::note("label", "%s", label);
      if (npc->path != nullptr) {
        const int line = line_of_label(map_file(npc->path), npc->exname, label);
        CrashNotes::note("source", line != 0 ? "%s:%d" : "%s", npc->path, line);
      }
    }
    const DBApply name_function = [](DBKey key, DBData* data, va_list) -> int32 {
      if (db_data2ptr(data) == script_->script) CrashNotes::note("function", "%s", key.str);
      return 0;
    };
    script_get_userfunc_db()->foreach(script_get_userfunc_db(), name_function);
    if (script_->funcname != nullptr) CrashNotes::note("command", "%s", script_->funcname);
  }

  /// Inside a function, the place of the call.
  static int32 position_in(const npc_data& npc) {
    if (script_->script == npc.u.scr.script) return script_->pos;
    for (int32 index = script_->stack->sp - 1; index >= 0; --index) {
      const script_data& entry = script_->stack->stack_data[index];
      if (entry.type == C_RETINFO && entry.u.ri->script == npc.u.scr.script) return entry.u.ri->pos;
    }
    return -1;
  }

  static const char* label_before(int32 position, const npc_data& npc) {
    const npc_label_list* nearest = nullptr;
    for (int32 index = 0; index < npc.u.scr.label_list_num; ++index) {
      const npc_label_list& label = npc.u.scr.label_list[index];
      // rAthena makes labels of its own for loops and conditions.
      if (label.pos > position || begins_with(label.name, "__")) continue;
      if (nearest == nullptr || label.pos > nearest->pos) nearest = &label;
    }
    return nearest != nullptr ? nearest->name : "";
  }

  static inline int32 main_loop_ = INVALID_TIMER;
  static inline const Frame* volatile frame_ = nullptr;
  static inline const map_session_data* player_ = nullptr;
  static inline const script_state* script_ = nullptr;
};

}  // namespace mesh
