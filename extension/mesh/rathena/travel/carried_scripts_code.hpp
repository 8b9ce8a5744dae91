// The functions of `CarriedScripts`, which only one unit includes.
#pragma once

#include "../script_state/travelling_script.hpp"
#include "carried_scripts.hpp"
#include "remote_maps.hpp"

namespace mesh {

Writer CarriedScripts::take(const map_session_data& sd, std::size_t room) {
  std::vector<script_state*> sleepers;
  each_script([&](script_state& st) {
    if (st.rid == block(sd).id && is_asleep(st)) sleepers.push_back(&st);
  });
  Writer list;
  std::size_t count = 0;
  for (script_state* st : sleepers) {
    const char* command = stands_at(*st, "sleep2") ? "sleep2" : "sleep3";
    const std::int64_t wake = timer_deadline(st->sleep.timer);
    const std::optional<std::string> body = TravellingScript::encode(*st, {command, {}, {Argument::of(wake)}});
    if (body && list.size() + body->size() + framing <= room && ++count <= most_scripts) {
      list.element(1, *body);
    } else {
      report_miss(*st, command, sd.status.name);
    }
    cancel_sleep(*st);
  }
  return list;
}

void CarriedScripts::resume_soon(const map_session_data& sd, std::string list, bool is_trusted) {
  if (list.empty()) return;
  run_later(0, [character = sd.status.char_id, list = std::move(list), is_trusted] {
    try_or_report("Did not continue a script of another shard", [&] {
      for (const Reader& body : Reader(list).messages(1, most_scripts)) resume(character, body, is_trusted);
    });
  });
}

bool CarriedScripts::is_asleep(const script_state& st) {
  return st.state == RERUNLINE && st.sleep.timer != INVALID_TIMER &&
         (stands_at(st, "sleep2") || stands_at(st, "sleep3"));
}

void CarriedScripts::resume(std::uint32_t character, const Reader& body, bool is_trusted) {
  Call call = TravellingScript::call_in(body);
  const bool sleeps = call.command == "sleep2" || call.command == "sleep3";
  require(sleeps && call.arguments.size() == 1 && call.arguments[0].number >= 0, "it does not sleep");
  const NpcDefinition* npc = context.other_shards.npcs().find(call.npc);
  require(npc != nullptr, "the NPC does not exist");
  const map_session_data* sd = map_charid2sd(character);
  // A volunteer may have forged the script's variables, so it must not pick code that only the operator's hosts run.
  const bool is_operators =
      RemoteMaps::is_operators(npc->map) || (context.relay.trust_class() == 0 && find_map(npc->map));
  if (sd == nullptr || (!is_trusted && is_operators)) {
    return report_miss(call.npc, call.command, OtherShards::own_map());
  }
  call.arguments[0] = Argument::of(std::clamp<std::int64_t>(call.arguments[0].number - unix_now(), 1, INT32_MAX));
  // Other scripts may read these variables too.
  if (is_trusted || context.relay.trust_class() != 0) TravellingScript::results_in(body).restore();
  script_state* st = TravellingScript::build(body, call);
  st->rid = block(*sd).id;
  run_script_main(st);
}

}  // namespace mesh
