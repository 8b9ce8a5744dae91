// The module that holds a script which a volunteer may have forged to what that volunteer could do itself.
#pragma once

#include "../../pure/base/scoped_value.hpp"
#include "../../pure/commands/volunteer_rules.hpp"
#include "../runs/sql_link.hpp"
#include "../script_state/waiting_scripts.hpp"
#include "../scripts/call_arguments.hpp"
#include "../scripts/outlooks.hpp"
#include "../scripts/places.hpp"
#include "../scripts/volunteer_scripts.hpp"

namespace mesh {

/// The script ends at any other command. `ScriptSql` has home check its statements.
class VolunteerCommands : public Module {
 public:
  void install() override {
    for (const char* name : unchargeable_commands) guard(name, [](script_state*) { return false; });
    for (const CommandRow& row : script_command_rows) {
      if (!needs_class_zero(row, row.argument + 1)) continue;
      guard(row.name, [&row](script_state* st) { return !needs_class_zero(row, argument_count(st)); });
    }
    for (const char* name : {"callfunc", "bonus_script"}) {
      guard(name, [](script_state* st) { return context.outlooks.running_call(*st).is_literal; });
    }
    // Forged variables can choose the item, so its script has no more rights than the caller.
    wrap_script_command("consumeitem", [](ScriptCommand original, script_state* st) -> int32 {
      VolunteerScripts& scripts = context.volunteer_scripts;
      if (!scripts.may_be_forged(*st) || context.outlooks.running_call(*st).is_literal) return original(st);
      const ScopedValue inherited(scripts.mark_of_caller, scripts.mark_of(*st));
      return original(st);
    });
    for (const char* name : {"setd", "getd"}) {
      guard(name, [](script_state* st) {
        return may_name_variable(context.outlooks.running_call(*st), script_getstr(st, 2));
      });
    }
    for (const char* name : {"query_sql", "query_logsql"}) {
      guard(name, [](script_state*) { return SqlLink::is_offered(); });
    }
    guard("getvariableofnpc", &may_name_npc);
    for (const char* name : {"makeitem", "makeitem2", "makeitem3", "makeitem4"}) guard(name, &charges_ground_item);
    guard("instance_enter", [](script_state* st) { return argument_count(st) <= 3; });
    guard_instance("instance_destroy", 0);
    guard_instance("instance_warpall", 3);
    guard_instance("getinstancevar", 1);
    guard_instance("getvariableofinstance", 1);
    guard_instance("setinstancevar", 2);
    // rAthena runs each command twice: when the script begins to wait, and when it wakes.
    before_script_commands(WaitingScripts::commands, [](script_state* st) {
      st->sleep.tick != 0 ? context.volunteer_scripts.wake(*st) : context.volunteer_scripts.rest(st->id);
    });
  }

  void baseline() override {
    on_script_start([](script_state& st) { context.volunteer_scripts.started(st); });
    on_script_end([](uint32 id) { context.volunteer_scripts.ended(id); });
  }

  bool before_commit() override {
    context.volunteer_scripts.end_round();
    return false;
  }

 private:
  static void guard(const char* name, std::function<bool(script_state*)> is_allowed) {
    wrap_script_command(name, [name, is_allowed](ScriptCommand original, script_state* st) -> int32 {
      // A command that has waited was judged when it began.
      if (st->state == RERUNLINE || !context.volunteer_scripts.may_be_forged(*st) || is_allowed(st)) {
        return original(st);
      }
      report("Ended a script of '" + caller_of(*st) + "': it was left by a volunteer, and needs class 0 rights for " +
             name);
      map_session_data* sd = map_id2sd(st->rid);
      if (sd != nullptr && st->mes_active) clif_scriptclose(either(*sd), st->oid);
      st->state = END;
      return SCRIPT_CMD_SUCCESS;
    });
  }

  /// Without the argument, the command means the script's own instance.
  static void guard_instance(const char* name, std::size_t index) {
    guard(name, [index](script_state* st) { return is_own_instance(*st, number_at(st, index)); });
  }

  static bool is_own_instance(const script_state& st, int32 id) {
    const s_instance_data* instance = find_instance(id);
    if (instance == nullptr) return id <= 0;
    const block_list* npc = map_id2bl(st.oid);
    if (npc != nullptr && npc->m >= 0 && map_getmapdata(npc->m)->instance_id == id) return true;
    const map_session_data* sd = map_id2sd(st.rid);
    if (sd == nullptr) return false;
    switch (instance->mode) {
      case IM_CHAR: return instance->owner_id == static_cast<int32>(sd->status.char_id);
      case IM_PARTY: return instance->owner_id == sd->status.party_id;
      case IM_GUILD: return instance->owner_id == sd->status.guild_id;
      case IM_CLAN: return instance->owner_id == sd->status.clan_id;
      default: return map_getmapdata(block(*sd).m)->instance_id == id;
    }
  }

  /// A computed name may mean the script's own NPC, or one in its instance.
  static bool may_name_npc(script_state* st) {
    const std::string name = script_getstr(st, 3);
    if (name == context.outlooks.running_call(*st).last_text) return true;
    const npc_data* named = npc_name2id(name.c_str());
    const npc_data* own = map_id2nd(st->oid);
    if (named == nullptr || own == nullptr || !has_code(*named) || !has_code(*own)) return false;
    if (named->u.scr.script == own->u.scr.script) return true;
    const int32 instance = block(*named).m >= 0 ? map_getmapdata(block(*named).m)->instance_id : 0;
    return instance > 0 && is_own_instance(*st, instance);
  }

  /// On this shard, the item counts at once.
  static bool charges_ground_item(script_state* st) {
    const std::string map = script_getstr(st, 4);
    if (map != "this" && map_named(map.c_str()) == nullptr) return false;
    const Argument named = *argument_at(st, 0);
    // A negative id asks for an unidentified item.
    const auto item = named.is_text() ? item_db.searchname(named.text.c_str())
                                      : item_db.find(static_cast<t_itemid>(std::abs(int64{number_at(st, 0)})));
    if (item == nullptr) return true;
    VolunteerScripts::charge(Writer().number(1, item->nameid).number(2, static_cast<uint16>(number_at(st, 1))),
                             context.volunteer_scripts.mark_of(*st)->host);
    return true;
  }
};

}  // namespace mesh
