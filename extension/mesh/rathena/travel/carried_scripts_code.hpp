// The functions of `CarriedScripts`, which only one unit includes.
#pragma once

#include "../script_state/travelling_script.hpp"
#include "carried_scripts.hpp"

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

void CarriedScripts::resume_soon(const map_session_data& sd, std::string list, std::optional<VolunteerMark> sender) {
  if (list.empty()) return;
  run_later(0, [character = sd.status.char_id, list = std::move(list), sender] {
    try_or_report("Did not continue a script of another shard", [&] {
      for (const Reader& body : Reader(list).messages(1, most_scripts)) resume(character, body, sender);
    });
  });
}

bool CarriedScripts::is_asleep(const script_state& st) {
  return st.state == RERUNLINE && st.sleep.timer != INVALID_TIMER &&
         (stands_at(st, "sleep2") || stands_at(st, "sleep3"));
}

void CarriedScripts::resume(std::uint32_t character, const Reader& body, std::optional<VolunteerMark> sender) {
  Call call = TravellingScript::call_in(body);
  const bool sleeps = call.command == "sleep2" || call.command == "sleep3";
  require(sleeps && call.arguments.size() == 1 && call.arguments[0].number >= 0, "it does not sleep");
  require(context.other_shards.npcs().find(call.npc) != nullptr, "the NPC does not exist");
  const map_session_data* sd = map_charid2sd(character);
  if (sd == nullptr) return report_miss(call.npc, call.command, OtherShards::own_map());
  call.arguments[0] = Argument::of(std::clamp<std::int64_t>(call.arguments[0].number - unix_now(), 1, INT32_MAX));
  // Other scripts may read these variables too.
  if (!sender || context.relay.trust_class() != 0) TravellingScript::results_in(body).restore();
  script_state* st = TravellingScript::build(body, call, sender ? sender : VolunteerMark::in(body));
  st->rid = block(*sd).id;
  run_script_main(st);
}

}  // namespace mesh
