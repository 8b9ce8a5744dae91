// Verifies private_state.hpp and the form of compiled scripts against what rAthena's own functions produce.
#pragma once

#include <common/cli.hpp>

#include "../pure/process/layout_guard.hpp"
#include "access/private_state.hpp"
#include "access/wrap.hpp"
#include "scripts/compiled_script.hpp"
#include "scripts/script_files.hpp"

namespace mesh {

class LayoutChecks {
 public:
  /// What the extension uses during OnInit.
  static void before_scripts() {
    LayoutGuard::require("struct timer_func_list (src/common/timer.cpp)", &timer_names_match);
    LayoutGuard::require("npc_src_files (src/map/npc.cpp)", &script_list_matches);
    LayoutGuard::require("max_index (src/common/mapindex.cpp)", &map_count_matches);
    LayoutGuard::require("sales_table (src/map/map.cpp)", &sales_table_matches);
    LayoutGuard::require("guild_storage_db (src/map/storage.cpp)", &guild_storages_match);
  }

  /// Before the modules observe NPCs.
  static void after_scripts() {
    LayoutGuard::require("struct s_instance_wait (src/map/instance.cpp)", &instance_queue_matches);
    const std::array<npc_data*, 2> probes{load_probe("MeshProbe1"), load_probe("MeshProbe2")};
    npc_read_event_script();
    LayoutGuard::require("struct event_data or script_event_s (src/map/npc.cpp)", [&] { return events_match(probes); });
    LayoutGuard::require("the compiled form of scripts (src/map/script.cpp)", [&] { return code_matches(*probes[0]); });
    for (npc_data* probe : probes) npc_unload(probe, true);
    npc_read_event_script();
  }

 private:
  static bool timer_names_match() {
    const TimerFunc function = [](int32, t_tick, int32, intptr_t) { return 0; };
    const TimerName* earlier = TimerName::first();
    add_timer_func_list(function, "athena_mesh_probe");
    const TimerName& added = *TimerName::first();
    return added.next == earlier && added.function == function && added.name == search_timer_func_list(function);
  }

  static bool script_list_matches() {
    // Any regular file will do, because it is not loaded.
    const char* const path = INTER_CONF_NAME;
    const std::size_t count = npc_src_files.size();
    npc_addsrcfile(path, false);
    const bool is_listed = npc_src_files.size() == count + 1 && npc_src_files.back() == path;
    npc_delsrcfile(path);
    return is_listed && npc_src_files.size() == count;
  }

  static bool map_count_matches() {
    const auto is_counted = [](const map_data& loaded) { return loaded.index < max_index; };
    return max_index > 0 && max_index <= MAX_MAPINDEX && std::all_of(::map, ::map + map_num, is_counted);
  }

  static bool sales_table_matches() {
    const std::string_view name(sales_table, strnlen(sales_table, sizeof sales_table));
    const auto is_text = [](unsigned char character) { return character >= ' '; };
    return !name.empty() && std::all_of(name.begin(), name.end(), is_text);
  }

  static bool guild_storages_match() {
    constexpr int32 guild = -1;
    const s_storage* added = &guild_storage_db[guild];
    const bool is_found = guild2storage2(guild) == added;
    storage_guild_delete(guild);
    return is_found && guild_storage_db.count(guild) == 0;
  }

  /// The queue holds exactly the instances without maps, and has a timer only while it has instances.
  static bool instance_queue_matches() {
    const auto is_queued = [](const auto& entry) { return entry.second->state == INSTANCE_IDLE; };
    const std::size_t count = std::count_if(instances.begin(), instances.end(), is_queued);
    const auto exists = [](int32 id) { return instances.count(id) > 0; };
    const std::deque<int32>& queue = instance_wait.id;
    if (queue.size() != count || !std::all_of(queue.begin(), queue.end(), exists)) return false;
    if (instance_wait.timer == INVALID_TIMER) return true;
    const TimerData* timer = get_timer(instance_wait.timer);
    return timer != nullptr && timer->func == timer_function("instance_subscription_timer");
  }

  static npc_data* load_probe(const std::string& name) {
    try {
      const std::string label = script_config.login_event_name;
      load_script_text("-\tscript\t" + name + "\t-1,{\nend;\n" + label + ":\nsleep 70000;\ndebugmes \"probe\";\ngoto " +
                       label + ";\n}\n");
      npc_data* npc = npc_name2id(name.c_str());
      require(npc != nullptr && npc->subtype == NPCTYPE_SCRIPT && npc->u.scr.label_list_num == 1,
              "it does not compile");
      return npc;
    } catch (const BadRecord& error) {
      ShowFatalError("athena-mesh: cannot load the script that checks this rAthena's layouts: %s.\n", error.what());
      exit(EXIT_FAILURE);
    }
  }

  /// Two entries reveal the size of an entry.
  static bool events_match(const std::array<npc_data*, 2>& probes) {
    const auto list = script_event.find(NPCE_LOGIN);
    if (list == script_event.end()) return false;
    return std::all_of(probes.begin(), probes.end(), [&](const npc_data* probe) {
      const npc_label_list& label = probe->u.scr.label_list[0];
      return std::any_of(list->second.begin(), list->second.end(), [&](const script_event_s& entry) {
        const EventTarget& target = EventTarget::of(entry);
        return target.npc == probe && target.position == label.pos &&
               entry.event_name == probe->exname + std::string("::") + label.name;
      });
    });
  }

  static bool code_matches(const npc_data& probe) {
    using Kind = Instruction::Kind;
    const script_code& code = *probe.u.scr.script;
    const CompiledScript compiled(code);
    std::string text;
    for (const Instruction& step : compiled.instructions()) {
      if (step.kind == Kind::name) text += get_str(static_cast<int32>(step.operand));
      if (step.kind == Kind::arguments) text += '(';
      if (step.kind == Kind::integer || step.kind == Kind::label) text += std::to_string(step.operand);
      if (step.kind == Kind::text) text += reinterpret_cast<const char*>(code.script_buf + step.operand);
      if (step.kind == Kind::call) text += ')';
    }
    return text == "end()sleep(70000)debugmes(probe)goto(" + std::to_string(probe.u.scr.label_list[0].pos) + ")";
  }
};

}  // namespace mesh
