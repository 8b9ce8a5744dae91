// Continues dialogues, NPC shops and progress bars after a move, a crash, a change of doors and a reload of their file.
#pragma once

#include "../../pure/players/player_key.hpp"
#include "../players/session_listeners.hpp"
#include "../travel/door_changes.hpp"
#include "dialogue_progress.hpp"
#include "edited_scripts.hpp"
#include "replaced_npc_ids.hpp"
#include "returning_dialogue.hpp"

namespace mesh {

/// Each checkpoint records the dialogues together with the saves, so a script continues from the very state that the
/// character was saved in.
class Dialogues : public Module, public DialogueProgress {
 public:
  Dialogues(ScriptParts& scripts, DoorChanges& doors) : scripts_(scripts) {
    doors.before_crossing = [this](map_session_data& sd) { put_aside(sd); };
  }

  void install() override {
    open_.install();
    open_.before_showing = [this](script_state& st, map_session_data& sd) { join_sleeper(st, sd); };
    for (auto* listeners : {&SessionListeners::on_logout, &SessionListeners::on_departure}) {
      listeners->push_back([this](map_session_data& sd) { let_leave(sd); });
    }
  }

  void baseline() override {
    open_.baseline();
    replaced_ids_.baseline();
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::players) return;
    for (const Key& key : context.records.keys(RecordType::waiting_script, WaitingScripts::dialogue_group)) {
      restoration.one(key, [&](const Key&, const Reader&) {
        std::string record = *context.records.find(key);
        // The next map-server must not take it for this one's.
        if (scripts_.may_be_from_volunteer()) {
          Writer origin = Writer().flag(dialogue_field::is_unchecked, true);
          record += VolunteerMark::add(origin, VolunteerScripts::of_predecessor()).bytes();
          require(context.records.put(key, record), "it is too large");
        }
        absent_.emplace(key, Absent{ReturningDialogue(record), gettick() + longest_absence});
      });
    }
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() != command::entry_accepted || absent_.empty()) return;
    map_session_data* sd = find_player(frame.u32(4));
    const auto absent = sd != nullptr && !sd->state.active ? absent_.find(dialogue_key(*sd)) : absent_.end();
    if (absent == absent_.end()) return;
    const bool is_changing_servers = frame.u8(24) != 0;
    if (is_changing_servers && !sd->state.autotrade) {
      arriving_.insert(frame.u32(4));
    } else {
      context.records.erase(absent->first);
      absent_.erase(absent);
    }
  }

  void before_frame(Frame& frame) override {
    // The map cannot load before this frame, and by now the player has its final place.
    if (frame.command() != command::statuses || arriving_.count(frame.u32(4)) == 0) return;
    map_session_data* sd = map_id2sd(frame.u32(4));
    const auto absent = sd != nullptr ? absent_.find(dialogue_key(*sd)) : absent_.end();
    if (absent != absent_.end()) absent->second.dialogue.keep_touch(*sd, scripts_.directory());
  }

  /// Before the timers, so that an overdue event queues behind the dialogue.
  void before_timers(std::int64_t) override {
    for (const std::uint32_t account : std::set<std::uint32_t>(arriving_)) {
      map_session_data* sd = find_player(account);
      if (sd == nullptr || try_to_continue(*sd)) arriving_.erase(account);
    }
  }

  void scan(const Budget&) override {
    erase_where(absent_, [&](auto& entry) {
      const bool is_overdue = gettick() >= entry.second.deadline;
      const auto has_key = [&](const Dialogue& other, const map_session_data&) { return other.key() == entry.first; };
      if (is_overdue && !open_.any(has_key)) context.records.erase(entry.first);
      return is_overdue;
    });
  }

  bool before_commit() override {
    open_.end_round();
    return false;
  }

  void checkpoint() override { open_.record(scripts_.directory()); }

  void after_reload() override { open_.forget_code(); }

  /// The successor loads the files that are on the disk now.
  bool wants_more_play() override { return has_unfinished(edited_at_exit_); }

  bool is_asking(const script_state& st) override {
    const map_session_data* sd = map_id2sd(st.rid);
    const Dialogue* dialogue = sd != nullptr ? open_.find(*sd) : nullptr;
    return dialogue != nullptr && dialogue->script_of(*sd) == &st && dialogue->is_asking(*sd);
  }

  bool may_have_taken(const ScriptRun& run) override {
    const script_state& st = *run.st;
    const map_session_data* sd = map_id2sd(st.rid);
    if (run.has_taken || st.rid == 0) return true;
    if (sd == nullptr || run.awaited == ScriptRun::Awaited::restore) return !run.is_restored;
    const Dialogue* dialogue = open_.find(*sd);
    const bool is_halfway = dialogue != nullptr && dialogue->script_of(*sd) == &st && dialogue->is_halfway(*sd);
    const std::optional<std::uint64_t> before = run.is_restored ? run.possessions : open_.possessions_at_start(st);
    return is_halfway || before != possessions_fingerprint(*sd);
  }

  /// Whether a waiting run, or a dialogue that has changed its character, could not be continued with the edited scripts.
  bool has_unfinished(EditedScripts& edited) const {
    bool has_run = false;
    context.suspended_runs.each_begun([&](const ScriptRun& run) { has_run = has_run || edited.contains(*run.st); });
    return has_run || open_.any([&](const Dialogue& dialogue, const map_session_data& sd) {
      return dialogue.is_halfway(sd) && edited.contains(*dialogue.script_of(sd));
    });
  }

  /// These NPCs are about to be unloaded. The client keeps its window.
  void before_unloading(map_session_data& sd, const std::set<int32>& npcs) {
    const Dialogue* dialogue = open_.find(sd);
    if (dialogue == nullptr) return;
    const script_state* st = dialogue->script_of(sd);
    const int32 npc = st != nullptr ? st->oid : 0;
    const bool loses_shop = dialogue->shop() && npcs.count(dialogue->shop()->shop_id()) > 0;
    // The shop of a script that sleeps and stays is simply closed.
    if (npcs.count(npc) == 0 && (!loses_shop || (st != nullptr && sd.st != st))) return;
    const PacketTap silence(sd.fd);
    if (put_aside(sd)) reloaded_[block(sd).id] = npc;
  }

  /// Continues those dialogues whose code has not changed, and closes the others.
  void after_unloading() {
    open_.forget_code();
    for (const auto& [account, npc] : std::exchange(reloaded_, {})) {
      map_session_data* sd = map_id2sd(account);
      const auto absent = sd != nullptr ? absent_.extract(dialogue_key(*sd)) : decltype(absent_)::node_type();
      if (!absent) continue;
      context.records.erase(absent.key());
      const ReturningDialogue& dialogue = absent.mapped().dialogue;
      dialogue.keep_touch(*sd, scripts_.directory());
      bool goes_on = false;
      capture_packets(sd->fd, [&] { goes_on = sd->npc_id == 0 && dialogue.continue_script(*sd, open_, scripts_); });
      if (goes_on) {
        replaced_ids_.note(*sd, npc);
      } else if (npc != 0) {
        clif_scriptclose(either(*sd), npc);
        clif_cutin(either(*sd), "", 255);
      }
      dialogue.open_rest(*sd, open_, scripts_);
    }
  }

 private:
  /// A script that has crossed with its player is back within a round of timers.
  static constexpr t_tick longest_wait_for_sleeper = 500;

  struct Absent {
    ReturningDialogue dialogue;
    t_tick deadline;
    /// When the player's map had loaded.
    std::optional<t_tick> arrival = std::nullopt;
  };

  /// Ends here what the player has open, and keeps its record for later. Returns whether there was anything.
  bool put_aside(map_session_data& sd) {
    Dialogue* dialogue = open_.find(sd);
    if (dialogue == nullptr) return false;
    // rAthena cancels the trade of a player who leaves the map, and tells the client.
    dialogue->set_trading(false);
    dialogue->record(sd, scripts_.directory());
    const std::string* record = context.records.find(dialogue->key());
    if (record == nullptr) return false;
    Absent absent{ReturningDialogue(*record), gettick() + longest_absence};
    if (dialogue->shop()) dialogue->shop()->forget(sd);
    absent_.insert_or_assign(dialogue->key(), std::move(absent));
    open_.release(sd);
    for (auto& event : sd.eventqueue) event[0] = '\0';
    if (sd.progressbar.npc_id != 0) sd.state.workinprogress = WIP_DISABLE_NONE;
    sd.progressbar.npc_id = 0;
    sd.state.menu_or_input = 0;
    if (sd.npc_id != 0) npc_event_dequeue(&sd);
    return true;
  }

  void let_leave(map_session_data& sd) {
    replaced_ids_.forget(sd);
    context.volunteer_scripts.let_leave(sd);
  }

  /// Returns false while the player is not ready.
  bool try_to_continue(map_session_data& sd) {
    const auto absent = absent_.find(dialogue_key(sd));
    if (absent == absent_.end()) return true;
    if (!sd.state.active || !sd.state.pc_loaded || block(sd).prev == nullptr || sd.npc_id != 0) return false;
    if (absent->second.dialogue.is_sleeping()) {
      if (script_state* sleeper = find_sleeper(absent->second.dialogue, sd)) return join_sleeper(*sleeper, sd);
      if (!absent->second.arrival) absent->second.arrival = gettick();
      if (gettick() < *absent->second.arrival + longest_wait_for_sleeper) return false;
    }
    // A suspended event could still open a dialogue of its own, which would end this one.
    if (context.suspended_runs.holds(block(sd).id)) return false;
    const ReturningDialogue dialogue = take(absent);
    dialogue.continue_script(sd, open_, scripts_);
    dialogue.open_rest(sd, open_, scripts_);
    return true;
  }

  script_state* find_sleeper(const ReturningDialogue& dialogue, const map_session_data& sd) const {
    script_state* found = nullptr;
    each_script([&](script_state& st) {
      if (st.rid == block(sd).id && dialogue.belongs_to(st, scripts_.directory())) found = &st;
    });
    return found;
  }

  /// Returns whether the script is the one whose page has yet to be shown.
  bool join_sleeper(script_state& st, map_session_data& sd) {
    const auto absent = arriving_.count(block(sd).id) > 0 ? absent_.find(dialogue_key(sd)) : absent_.end();
    if (absent == absent_.end() || !absent->second.dialogue.belongs_to(st, scripts_.directory())) return false;
    const ReturningDialogue dialogue = take(absent);
    dialogue.join(st, sd, open_);
    dialogue.open_rest(sd, open_, scripts_);
    return true;
  }

  /// The next checkpoint writes the record again, in the same batch, if the dialogue goes on.
  ReturningDialogue take(std::map<Key, Absent>::iterator absent) {
    context.records.erase(absent->first);
    return std::move(absent_.extract(absent).mapped().dialogue);
  }

  ScriptParts& scripts_;
  OpenDialogues open_;
  ReplacedNpcIds replaced_ids_;
  std::map<Key, Absent> absent_;
  /// The accounts that have entered, and have something in `absent_`.
  std::set<std::uint32_t> arriving_;
  /// By account, the NPC that the client knows.
  std::map<int32, int32> reloaded_;
  EditedScripts edited_at_exit_;
};

}  // namespace mesh
