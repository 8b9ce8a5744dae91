// The module that lets scripts act on other shards. docs/design/bridge.md describes the design.
#pragma once

#include "../npcs/split_duplicates.hpp"
#include "../script_state/travelling_script.hpp"
#include "../world/shared_wars.hpp"
#include "far_partners.hpp"
#include "far_recruits.hpp"
#include "group_commands.hpp"
#include "guest_looks.hpp"
#include "map_ids.hpp"
#include "mapless_npcs.hpp"
#include "special_commands.hpp"

namespace mesh {

class ScriptCalls : public Module {
 public:
  ScriptCalls(ClockEvents& clock, Module& runs, std::vector<int32>& renumbered_monsters)
      : runs_(runs), monster_ids_(renumbered_monsters), forwarding_(monster_ids_), mapless_(clock) {}

  void install() override {
    context.guests.install();
    duplicates_.install();
    GuestLooks::install();
    monster_ids_.install();
    MapIds::install();
    partners_.install();
    FarRecruits::install();
    GroupCommands::wrap();
    forwarding_.install();
    GroupCommands::route(forwarding_);
    install_special_commands(forwarding_);
    mapless_.install(forwarding_);
    wars_.install(forwarding_);
    // `DataCommands` gives their effects to other shards as changes, not as calls.
    for (const char* name : {"setbattleflag", "addmonsterdrop", "delmonsterdrop", "setiteminfo", "setitemscript"}) {
      forwarding_.route(name, [](script_state*) { return Whereabouts::here(); });
    }
    wrap_at_commands({"loadnpc", "reloadnpcfile", "unloadnpcfile"}, [this](const AtCall& call) {
      if (context.other_shards.is_starting()) return call.run();
      int32 result = 0;
      around_file_reload([&] { result = call.run(); });
      return result;
    });
  }

  void around_file_reload(const std::function<void()>& reload) {
    runs_.before_reload();
    before_reload();
    reload();
    duplicates_.settle();
    context.other_shards.end_reload();
    forwarding_.start_up.send_now();
    mapless_.settle();
  }

  void baseline() override {
    on_script_start([this](script_state& st) { started(st); });
    on_script_end([this](uint32 id) { mapless_.ended(id); });
    context.other_shards.npcs();
    duplicates_.mark();
    mapless_.baseline();
    mapless_.note_start_up_scripts();
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::variables) mapless_.set_restoring(true);
    if (phase == Phase::maps) duplicates_.settle();
    if (phase == Phase::maps) context.guests.restore(restoration);
    if (phase != Phase::done) return;
    mapless_.set_restoring(false);
    mapless_.begin_playing();
    wars_.begin_playing();
    forwarding_.start_up.restore(restoration);
  }

  void scan(const Budget&) override {
    if (gettick() < next_completion_) return;
    next_completion_ = gettick() + completion_interval;
    forwarding_.start_up_answers.clear();
    if (context.relay.is_ready()) context.guests.complete();
  }

  void before_reload() override {
    context.other_shards.begin_reload();
    monster_ids_.promised.restart();
    forwarding_.start_up_answers.clear();
  }

  void after_reload() override {
    context.other_shards.end_reload();
    context.guests.forget_all();
    duplicates_.settle();
    run_later(0, [] { context.guests.load_for_player_events(); });
    forwarding_.start_up.after_reload();
    mapless_.settle();
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() == command::maps_of_another_server && !context.other_shards.exist()) {
      context.other_shards.look_for_maps();
      if (playing()) context.guests.load_for_player_events();
    }
    wars_.after_frame(frame);
  }

  void sent_frame(Frame& frame) override { wars_.sent_frame(frame); }

 private:
  static constexpr t_tick completion_interval = 2000;

  /// A guest runs only events with a player. Others, such as a monster's death without a killer, go to the original.
  static bool leaves_to_home(const npc_data& guest, const script_state& st) {
    std::vector<std::string> labels;
    for (int32 index = 0; index < guest.u.scr.label_list_num; ++index) {
      const auto& label = guest.u.scr.label_list[index];
      if (label.pos == st.pos && begins_with(lower_case(label.name), "on")) labels.push_back(lower_case(label.name));
    }
    if (st.rid != 0 || labels.empty()) return false;
    if (std::any_of(labels.begin(), labels.end(), GuestNpcs::is_run_for_all)) return true;
    Forwarding::send({"donpcevent", {}, {Argument::of(guest.exname + ("::" + labels.front()))}},
                     Whereabouts::of_npc(guest.exname).shard);
    return true;
  }

  void started(script_state& st) {
    duplicates_.mark();
    const npc_data* npc = st.oid != 0 ? map_id2nd(st.oid) : nullptr;
    if (npc == nullptr || npc == fake_nd || npc->subtype != NPCTYPE_SCRIPT || TravellingScript::is_building()) return;
    if (is_mapless(*npc)) mapless_.started(st);
    const bool is_excluded = st.rid == 0 && LabelFilter::excludes(*npc, st.pos);
    if (is_excluded || (playing() && is_guest(*npc) && leaves_to_home(*npc, st))) st.state = END;
  }

  Module& runs_;
  MonsterIds monster_ids_;
  SplitDuplicates duplicates_;
  FarPartners partners_;
  Forwarding forwarding_;
  MaplessNpcs mapless_;
  SharedWars wars_;
  t_tick next_completion_ = 0;
};

}  // namespace mesh
