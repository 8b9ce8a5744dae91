// The extension's entry point. Without ATHENA_MESH_EXTENSION it does nothing.
#pragma once

#include "../../pure/relay/call_receipts.hpp"
#include "../../version.hpp"
#include "../layout_checks.hpp"
#include "../maps/far_instances.hpp"
#include "../npcs/guest_npcs.hpp"
#include "../runs/script_waits.hpp"
#include "../runs/start_up.hpp"
#include "../runtime.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "../start/game_template.hpp"

namespace mesh {

template class Hook<ScriptCommand>;
template class Hook<AtCommandFunc>;
template class Hook<TimerFunc>;
template class Hook<PacketHandler>;

/// Like the modules, these parts are never destroyed.
Context::Context()
    : at_command_wrappers(*new AtCommandWrappers),
      client_holds(*new ClientHolds),
      other_shards(*new OtherShards),
      outlooks(*new Outlooks),
      calls(*new SentCalls(relay, records, reports)),
      receipts(*new CallReceipts(relay, records)),
      sql_link(*new SqlLink),
      suspended_runs(*new SuspendedRuns),
      script_runs(*new ScriptRuns),
      start_up(*new StartUp),
      guests(*new GuestNpcs),
      volunteer_scripts(*new VolunteerScripts),
      far_instances(*new std::map<int32, FarInstance>) {}

Context context;

void Modules::add_node(std::function<void(Frame&)> deliver) {
  addresses = &add<Addresses>(In::node);
  answers = &add<FollowingAnswers>(In::node, std::move(deliver));
}

/// Under a node of another version: tells the node so on each connection, and otherwise runs as a stock map-server.
inline void announce_mismatch() {
  wrap_timer("check_connect_char_server", [](TimerFunc original, int32 tid, t_tick tick, int32 id, intptr_t data) {
    const int32 result = original(tid, tick, id, data);
    if (Link::has_new_connection()) Link::announce(false);
    return result;
  });
}

void on_at_commands_loading(const char* version) {
  const char* wanted = getenv("ATHENA_MESH_EXTENSION");
  if (wanted == nullptr) return;
  // Timers with this tick run before all others, which the first time is just after OnInit.
  const t_tick at_once = 0;
  static bool has_started = false;
  if (std::exchange(has_started, true)) {
    add_timer(at_once, [](int32, t_tick, int32, intptr_t) { return context.at_command_wrappers.apply(), 0; }, 0, 0);
    return;
  }
  LayoutChecks::before_scripts();
  if (wanted != std::to_string(protocol_version)) {
    ShowError("%s is inactive: the node needs version %.10s. Install the extension again.\n", version, wanted);
    add_timer(at_once, [](int32, t_tick, int32, intptr_t) { return announce_mismatch(), 0; }, 0, 0);
  } else {
    ShowStatus("%s is active.\n", version);
    // Never destroyed, because rAthena may call into it while exiting.
    static Runtime* const runtime = new Runtime();
    read_listed_maps();
    const bool is_template = GameTemplate::reload_list() != nullptr;
    context.after_quests = [is_template] {
      if (is_template) GameTemplate::serve(), PackedPages::keep_handler_during([] { runtime->configure(); });
      runtime->before_start_up();
    };
    runtime->install();
    is_template ? GameTemplate::pack_maps() : runtime->configure();
    add_timer(
        at_once, [](int32, t_tick, int32, intptr_t) -> int32 { LayoutChecks::after_scripts(), runtime->run(); }, 0, 0);
  }
}

}  // namespace mesh
