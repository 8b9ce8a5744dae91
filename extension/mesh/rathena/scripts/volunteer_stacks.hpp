// Checks where a script stands that a volunteer may have forged.
#pragma once

#include "../../pure/commands/volunteer_rules.hpp"
#include "outlooks.hpp"
#include "script_stack.hpp"

namespace mesh {

/// The volunteer chooses the place in the script and all `.@` variables. Each check throws `BadRecord`.
class VolunteerStacks {
 public:
  /// The NPC must be one that this shard's players can start.
  static void check_npc(const npc_data& npc) {
    if (&npc == fake_nd) return;
    require(!is_guest(npc), "it was left by a volunteer, and its NPC belongs to another shard");
    if (block(npc).m >= 0 || npc.subtype != NPCTYPE_SCRIPT) return;
    const NpcIndex& index = context.other_shards.npcs();
    for (std::size_t number = 0; number < index.size(); ++number) {
      const NpcDefinition& other = *index.at(number);
      require(other.source != npc.exname || !OtherShards::foreign_map(other.map),
              "it was left by a volunteer, and other shards have duplicates of its NPC");
    }
  }

  static void check_references(const StackPlan& plan) {
    require(!plan.has_chosen_global(), "it was left by a volunteer, and holds a computed reference to a $ variable");
  }

  /// A dialogue that cannot be finished ends before its player gives more.
  static void check_rest(const StackPlan& plan) {
    const auto check = [](const Steps&, const Step& step) {
      if (!is_unchargeable(step.command)) return false;
      throw BadRecord("it was left by a volunteer, and its script needs class 0 rights for " + step.command);
    };
    context.outlooks.scan(frames_in(plan), check, true);
  }

  /// What start-up events of an NPC without a map assign is kept from volunteers.
  static void check_outside_start_up(const npc_data& npc, const StackPlan& plan) {
    if (&npc == fake_nd || block(npc).m >= 0) return;
    const ScriptFrame root = frames_in(plan).back();
    const Steps& own = context.outlooks.steps(*root.code);
    const auto place = Outlook::step_after(own, root.position - 1);
    const auto following = Outlook::step_after(own, root.position);
    const auto is_here = [&](const Steps&, const Step& step) {
      return (place != own.end() && &step == &*place && step.next == root.position) ||
             (following != own.end() && &step == &*following);
    };
    for (const char* name : {"OnInit", "OnInterIfInit", "OnInterIfInitOnce"}) {
      const npc_label_list* label = label_named(npc, name);
      require(label == nullptr ||
                  !context.outlooks.scan({{root.code, label->pos, {}}}, is_here, true).has(Outlook::reaches_goal),
              "it was left by a volunteer, and stands in a start-up event");
    }
  }

  static bool may_query(const StackPlan& plan) {
    return context.outlooks.scan(frames_in(plan), nullptr, true).has(Outlook::queries);
  }

 private:
  /// From the innermost call to the NPC's own code.
  static std::vector<ScriptFrame> frames_in(const StackPlan& plan) {
    std::vector<ScriptFrame> frames;
    plan.each_place([&](const script_code* code, int32 position) { frames.push_back({code, position, {}}); });
    return {frames.rbegin(), frames.rend()};
  }
};

}  // namespace mesh
