// A running script on its way to another shard.
#pragma once

#include "../npcs/guest_npcs.hpp"
#include "../scripts/call_arguments.hpp"
#include "../scripts/command_results.hpp"
#include "../scripts/outlooks.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "../scripts/volunteer_stacks.hpp"

namespace mesh {

/// The fields are those of a stack (1), the command at which the script stands (2), the script's flags (3 and 4),
/// and the results of commands that it may still read (9).
/// The receiver checks the stack against its own copy of the code, and runs the command again.
class TravellingScript {
 public:
  /// Nothing if the script cannot move.
  static std::optional<std::string> encode(const script_state& st, Call call) {
    const npc_data* npc = map_id2nd(st.oid);
    try {
      require(
          npc != nullptr && npc->subtype == NPCTYPE_SCRIPT && context.other_shards.npcs().find(npc->exname) != nullptr,
          "its NPC is not from a script file");
      CompiledScripts scripts;
      Writer body = StackWriter(st, *npc->u.scr.script, scripts).encode();
      call.npc = npc->exname;
      context.shared_variables->export_npc(*npc);
      body.message(9, CommandResults::of(context.outlooks.results_read(st, true)).encode());
      VolunteerMark::add(body, context.volunteer_scripts.mark_of(st));
      return body.message(2, call.encode()).flag(3, st.freeloop).flag(4, st.mes_active).bytes();
    } catch (const BadRecord& error) {
      report(std::string("A script of '") + (npc != nullptr ? npc->exname : "") +
             "' cannot follow a player to another shard: " + error.what());
      return std::nullopt;
    }
  }

  static Call call_in(const Reader& body) { return Call::decode(body.message(2)); }

  /// Throws `BadRecord`.
  static CommandResults results_in(const Reader& body) { return CommandResults::decode(body.message(9)); }

  /// Call outside scripts, and pass the result to `run_script_main`. Throws `BadRecord`.
  static script_state* build(const Reader& body, const Call& call, const VolunteerScripts::Mark& mark) {
    const bool is_free_loop = body.flag(3);
    const bool has_dialog = body.flag(4);
    const npc_data* npc = context.guests.load(call.npc);
    require(npc != nullptr && has_code(*npc), "the NPC does not exist");
    CompiledScripts scripts;
    const StackPlan plan(body, *npc->u.scr.script, scripts, {call.command.c_str()});
    if (VolunteerScripts::is_forged(mark)) VolunteerStacks::check_references(plan);
    is_building_ = true;
    script_state* st = plan.build(block(*npc).id);
    is_building_ = false;
    context.volunteer_scripts.adopt(*st, mark);
    script_removetop(st, -1, 0);
    for (const Argument& argument : call.arguments) push_value(st, argument);
    st->freeloop = is_free_loop;
    st->mes_active = has_dialog;
    st->state = RERUNLINE;
    return st;
  }

  /// Whether a script that is being created continues one of another shard.
  static bool is_building() { return is_building_; }

 private:
  static inline bool is_building_ = false;
};

}  // namespace mesh
