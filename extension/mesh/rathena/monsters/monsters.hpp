// The module for monsters, tombs and ground items.
#pragma once

#include "ground_items.hpp"
#include "monster_restorer.hpp"

namespace mesh {

class Monsters : public Module {
 public:
  explicit Monsters(Ties& ties) : tracker_(spawners_, ties), restorer_(tracker_, spawners_, ties) {}

  /// Scripts also kill on maps without players, which a checkpoint would otherwise pass over.
  void install() override {
    for (const char* name : {"killmonster", "killmonsterall", "maprespawnguildid"}) {
      wrap_script_command(name, [this](ScriptCommand original, script_state* st) {
        if (const map_data* map = map_named(script_getstr(st, 2))) tracker_.note_activity(map->m);
        return original(st);
      });
    }
    before_script_commands({"setunitdata", "setunitname", "setunittitle", "unitwalk", "bg_monster_set_team"},
                           [this](script_state* st) { tracker_.note_edit(script_getnum(st, 2)); });
    wrap_script_command("unitkill", [this](ScriptCommand original, script_state* st) {
      if (const mob_data* monster = map_id2md(script_getnum(st, 2))) tracker_.note_activity(block(*monster).m);
      return original(st);
    });
  }

  /// Without `dynamic_mobs` there are tens of thousands of monsters, so a standby indexes them ahead of its promotion.
  void baseline() override { discover_start_up_monsters(); }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase == Phase::variables) {
      discover_start_up_monsters();
      spawners_.restore(restoration);
      restorer_.build_line_monsters(restoration, std::exchange(start_up_monsters_, {}));
    } else if (phase == Phase::monsters) {
      restorer_.build_script_monsters(restoration);
    } else if (phase == Phase::items) {
      items_.restore(restoration);
    } else if (phase == Phase::done) {
      tracker_.start();
    }
  }

  void scan(const Budget& budget) override { tracker_.scan(budget); }

  void checkpoint() override {
    restorer_.build_summons();
    items_.checkpoint();
    tracker_.checkpoint();
    spawners_.record_owners();
  }

  void seal() override {
    // The login may not outlast the stop, so a pet's loot goes to its owner, or to the ground if it does not fit.
    each_unit(BL_PET, [](block_list& unit) {
      pet_data& pet = object_at<pet_data>(unit);
      pet_lootitem_drop(either(pet), pet.master);
    });
    for (const char* timer : {"mob_delay_item_drop", "pet_delay_item_drop"}) GroundItems::drop_delayed(timer);
    items_.checkpoint();
    tracker_.seal();
  }

  void before_reload() override { restorer_.drop_summons(); }

  void after_reload() override {
    for (int32 map = 0; map < map_num; ++map) tracker_.note_activity(map);
    // OnInit has run again, so its monsters count as start-up monsters.
    for (int32 id : tracker_.discover()) {
      if (const mob_data* monster = map_id2md(id); monster->spawn == nullptr) spawners_.note(*monster, true);
    }
  }

  MonsterTracker& tracker() { return tracker_; }

 private:
  void discover_start_up_monsters() {
    for (int32 id : tracker_.discover()) {
      if (map_id2md(id)->spawn == nullptr) start_up_monsters_.push_back(id);
    }
  }

  Spawners spawners_;
  MonsterTracker tracker_;
  MonsterRestorer restorer_;
  GroundItems items_{tracker_};
  std::vector<int32> start_up_monsters_;
};

}  // namespace mesh
