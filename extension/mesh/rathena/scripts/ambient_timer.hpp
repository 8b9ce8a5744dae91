// Recognises timers that only entertain the players on their NPC's map. Stock scripts have dozens that never stop.
#pragma once

#include "compiled_script.hpp"

namespace mesh {

class AmbientTimer {
 public:
  /// Whether running the NPC's OnTimer labels once more, or once less, changes nothing while its map is empty.
  static bool is_ambient(const npc_data& npc) {
    AmbientTimer timer(npc);
    for (int32 index = 0; index < npc.u.scr.timeramount; ++index) timer.reach(npc.u.scr.timer_event[index].pos);
    while (!timer.unvisited_.empty()) {
      const int32 position = timer.unvisited_.back();
      timer.unvisited_.pop_back();
      if (!timer.visit(position)) return false;
    }
    return true;
  }

 private:
  using Kind = Instruction::Kind;

  explicit AmbientTimer(const npc_data& npc) : npc_(npc), script_(*npc.u.scr.script) {}

  void reach(std::int64_t position) {
    if (reached_.insert(position).second) unvisited_.push_back(static_cast<int32>(position));
  }

  /// Follows the code up to the next `end`, noting each label that it may jump to.
  bool visit(int32 position) {
    const std::vector<Instruction>& code = script_.instructions();
    auto next = std::partition_point(code.begin(), code.end(), [&](auto& entry) { return entry.next <= position; });
    for (; code.end() - next > 2; ++next) {
      if (next->kind == Kind::label) reach(next->operand);
      if (next->kind != Kind::name || next[1].kind != Kind::arguments) continue;
      const std::string command = lower_case(get_str(static_cast<int32>(next->operand)));
      if (command == "end") break;
      if (!allows(command, next + 2, code.end())) return false;
    }
    return true;
  }

  template <typename Iterator>
  bool allows(const std::string& command, Iterator argument, Iterator end) {
    static const std::set<std::string> harmless = {"emotion",    "specialeffect", "misceffect", "npctalk", "getnpcid",
                                                   "strnpcinfo", "rand",          "jump_zero",  "goto"};
    if (harmless.count(command) > 0) return true;
    if (command == "initnpctimer" || command == "stopnpctimer") return argument->kind == Kind::call;
    if (argument->kind != Kind::text || end - argument < 2) return false;
    const std::string text = reinterpret_cast<const char*>(npc_.u.scr.script->script_buf + argument->operand);
    if (command == "areapercentheal" || command == "areawarp" || command == "mapannounce") {
      return text == map_getmapdata(block(npc_).m)->name;
    }
    if (argument[1].kind != Kind::call) return false;
    if (command == "enablenpc") return text == npc_.exname && !npc_.is_invisible;
    for (int32 index = 0; command == "donpcevent" && index < npc_.u.scr.label_list_num; ++index) {
      const npc_label_list& label = npc_.u.scr.label_list[index];
      if (lower_case(text) != lower_case(std::string(npc_.exname) + "::" + label.name)) continue;
      reach(label.pos);
      return true;
    }
    return false;
  }

  const npc_data& npc_;
  CompiledScript script_;
  std::set<std::int64_t> reached_;
  std::vector<int32> unvisited_;
};

}  // namespace mesh
