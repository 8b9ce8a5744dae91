// Scripts that wait in `sleep`, `sleep2`, `progressbar_npc` or Pandas' `sleep3`.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../access/wrap.hpp"
#include "../npcs/npc_timer.hpp"
#include "../scripts/npc_directory.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "../scripts/volunteer_stacks.hpp"
#include "../variables/scoped_variables.hpp"

namespace mesh {

class WaitingScripts {
 public:
  /// In a key, this takes the place of the map for the records of `Dialogues`.
  static constexpr const char* dialogue_group = "@dialogue";
  static constexpr const char* commands[] = {"sleep", "sleep2", "sleep3", "progressbar_npc"};

  WaitingScripts(NpcDirectory& directory, ScopedVariables& variables) : directory_(directory), variables_(variables) {}

  void install() {
    // rAthena runs each command twice: when the script begins to wait, and when it wakes.
    before_script_commands(commands, [this](script_state* st) {
      if (context.stage != Stage::loading) {
        entries_[st->id].held_wake.reset();
        touched_.insert(st->id);
      }
    });
  }

  /// Notes the scripts that start-up or a reload has left waiting.
  void note_startup() {
    scripts_.clear();
    startup_checksums_.clear();
    each_script([&](const script_state& st) {
      const npc_data* npc = npc_of(st);
      if (npc == nullptr || !is_in_sleep(st)) return;
      entries_.try_emplace(st.id);
      touched_.insert(st.id);
      startup_checksums_.insert(scripts_.of(*npc->u.scr.script).checksum());
    });
  }

  const std::set<std::uint64_t>& startup_checksums() const { return startup_checksums_; }

  /// A script has ended, and rAthena may use its id again.
  void ended(uint32 id) {
    const auto entry = entries_.find(id);
    if (entry == entries_.end()) return;
    if (entry->second.key) ended_.push_back(*entry->second.key);
    entries_.erase(entry);
  }

  void collect() {
    release_held();
    for (const Key& key : std::exchange(ended_, {})) context.records.erase(key);
    for (const uint32 id : std::exchange(touched_, {})) {
      const auto entry = entries_.find(id);
      if (entry != entries_.end()) record(entry->second, state_of(id), false);
    }
  }

  void seal() {
    for (auto& [id, entry] : entries_) record(entry, state_of(id), true);
  }

  /// `earlier_checksums` are those of the scripts that the earlier map-server's start-up left waiting.
  void restore(Restoration& restoration, World world, const std::set<std::uint64_t>& earlier_checksums,
               bool may_be_from_volunteer) {
    std::vector<uint32> own;
    std::set<int32> looping;
    for (const auto& entry : entries_) {
      own.push_back(entry.first);
      if (const script_state* st = state_of(entry.first)) looping.insert(st->oid);
    }
    std::set<int32> resumed;
    std::set<int32> dropped;
    for (const Key& key : context.records.keys(RecordType::waiting_script)) {
      if (key.map == dialogue_group) continue;
      npc_data* npc = directory_.find({key.map, key.name.substr(0, key.name.find('\t'))});
      const bool is_resumed = restoration.one(key, [&](const Key&, const Reader& value) {
        resume(key, npc, value, may_be_from_volunteer ? VolunteerScripts::of_predecessor() : VolunteerMark::in(value),
               npc != nullptr && looping.count(block(*npc).id) > 0);
      });
      if (npc != nullptr) (is_resumed ? resumed : dropped).insert(block(*npc).id);
    }
    // The earlier map-server has run these, or has just handed them over. One that is new or edited goes on.
    for (const uint32 id : own) {
      script_state* st = entries_.count(id) > 0 ? state_of(id) : nullptr;
      const npc_data* npc = st != nullptr && is_in_sleep(*st) ? npc_of(*st) : nullptr;
      if (npc == nullptr || dropped.count(st->oid) > 0) continue;
      if (world == World::same || resumed.count(st->oid) > 0 ||
          earlier_checksums.count(scripts_.of(*npc->u.scr.script).checksum()) > 0) {
        cancel_sleep(*st);
      } else {
        edited_.insert(st->oid);
      }
    }
  }

  /// Whether the restore has left a script of this process's start-up waiting, because the NPC is new or edited.
  bool has_startup_sleeper(const npc_data& npc) const { return edited_.count(block(npc).id) > 0; }

  /// The record of a script whose `sleep` or `sleep2` has yet to begin, if a record can describe it.
  std::optional<Writer> encode_sleeper(const script_state& st, const npc_data& npc) {
    try {
      Writer value = StackWriter(st, *npc.u.scr.script, scripts_).encode();
      value.number(2, st.sleep.tick).flag(4, st.freeloop).flag(8, st.mes_active);
      return st.rid != 0 ? value.number(5, st.rid).number(6, st.sleep.charid) : value;
    } catch (const BadRecord&) {
      return std::nullopt;
    }
  }

  /// Starts the script that `encode_sleeper` has described. Throws `BadRecord`.
  void add_sleeper(npc_data& npc, const Reader& value) {
    resume(free_key(directory_.name_of(npc)), &npc, value, VolunteerMark::in(value), false);
  }

  /// Of NPCs and functions. It is cleared when they are reloaded.
  CompiledScripts& compiled() { return scripts_; }

  /// Whether a script that is being created comes from a record.
  bool is_building() const { return is_building_; }

  /// Returns the script that `make` builds from the plan.
  template <typename Make>
  script_state* build(const StackPlan& plan, CompiledScripts& scripts, Make make) {
    is_building_ = true;
    script_state* st = make();
    is_building_ = false;
    plan.each_function(
        scripts, [&](const std::string& name, const script_code& code) { variables_.watch_function(name, code); });
    return st;
  }

  static bool is_in_sleep(const script_state& st) {
    if (st.state != RERUNLINE || st.sleep.timer == INVALID_TIMER) return false;
    const auto is_command = [&](const char* name) { return stands_at(st, name); };
    return std::any_of(std::begin(commands), std::end(commands), is_command);
  }

 private:
  static constexpr std::size_t most_scripts = 20000;

  /// rAthena ends a script that wakes without its player, so a restored one waits this long for the re-entry.
  static constexpr t_tick longest_hold = 30000;

  struct Entry {
    std::optional<Key> key;
    /// When the script is due, while its timer is held back for its player.
    std::optional<t_tick> held_wake;
    /// The stack at the last `collect`, to recognise a loop.
    std::string stack;
  };

  static script_state* state_of(uint32 id) { return static_cast<script_state*>(idb_get(st_db, id)); }

  static npc_data* npc_of(const script_state& st) {
    npc_data* npc = map_id2nd(st.oid);
    return npc != nullptr && has_script(*npc) ? npc : nullptr;
  }

  static bool has_script(const npc_data& npc) { return has_code(npc) && is_script_owned(npc); }

  void record(Entry& entry, const script_state* st, bool is_exact) {
    const npc_data* npc = st != nullptr && is_in_sleep(*st) ? npc_of(*st) : nullptr;
    if (npc == nullptr) return erase(entry);
    try {
      require(st->rid == 0 || st->sleep.charid != 0, "it is attached to a unit that is not a player");
      Writer value = StackWriter(*st, *npc->u.scr.script, scripts_).encode();
      const bool is_looping =
          std::exchange(entry.stack, value.bytes()) == value.bytes() && st->sleep.tick <= longest_unrecorded_round;
      value.number(2, st->sleep.tick).flag(4, st->freeloop).flag(7, stands_at(*st, "sleep3"));
      value.flag(8, st->mes_active);
      if (const npc_data* shown = bar_owner(*st); shown != nullptr && is_script_owned(*shown)) {
        value.message(9, directory_.name_of(*shown).encode().text(3, script_getstr(const_cast<script_state*>(st), 2)));
      }
      if (is_exact || !is_looping) {
        value.number(3, entry.held_wake ? to_unix(*entry.held_wake) : timer_deadline(st->sleep.timer));
      }
      if (st->rid != 0) value.number(5, st->rid).number(6, st->sleep.charid);
      VolunteerMark::add(value, context.volunteer_scripts.mark_of(*st));
      if (!entry.key) entry.key = free_key(directory_.name_of(*npc));
      if (!context.records.put(*entry.key, value)) entry.key.reset();
    } catch (const BadRecord& error) {
      erase(entry);
      const std::string warning =
          std::string("A waiting script of '") + npc->name + "' is not replicated: " + error.what();
      if (warnings_.size() < Reports::most_waiting && warnings_.insert(warning).second) report(warning);
    }
  }

  static void erase(Entry& entry) {
    if (entry.key) context.records.erase(*entry.key);
    entry.key.reset();
    entry.stack.clear();
  }

  /// An NPC can have many waiting scripts, which a number tells apart.
  Key free_key(const NpcName& npc) {
    Key key{RecordType::waiting_script, npc.place, {}};
    do {
      key.name = npc.name + '\t' + std::to_string(next_number_++);
    } while (context.records.contains(key));
    return key;
  }

  /// `has_own_loop`: this process's start-up has left a script of the NPC waiting, which goes on if this one does not.
  void resume(const Key& key, npc_data* npc, const Reader& value, const VolunteerScripts::Mark& mark,
              bool has_own_loop) {
    require(npc != nullptr && has_script(*npc), "the NPC does not exist or has no script");
    require(entries_.size() < most_scripts, "too many scripts are waiting");
    const auto duration = value.number<int32>(2, 1);
    const t_tick latest = gettick() + duration;
    const t_tick wake = value.has(3) ? std::min(to_tick(value.time(3)), latest) : latest;
    const bool is_free_loop = value.flag(4);
    const bool has_player = value.has(5);
    const auto account = has_player ? value.number<int32>(5, START_ACCOUNT_NUM, END_ACCOUNT_NUM) : 0;
    const auto character = has_player ? value.number<int32>(6, 1) : 0;
    const char* command = value.flag(7) ? "sleep3" : has_player ? "sleep2" : "sleep";
    const StackPlan plan(value, *npc->u.scr.script, scripts_, {command, "progressbar_npc"});
    if (VolunteerScripts::is_forged(mark)) {
      VolunteerStacks::check_references(plan);
      // A statement that home refuses would end the loop for good.
      require(has_player || !has_own_loop || !VolunteerStacks::may_query(plan),
              "it was left by a volunteer and uses SQL, so its loop starts again");
    }
    const bool has_window = value.flag(8);
    const Reader bar = value.message(9);
    const std::string colour = bar.text(3, Key::longest_name);
    // Without the NPC that has shown it, the rest of the bar's time is a plain sleep.
    const bool has_bar = value.has(9) && plan.stands_at("progressbar_npc");
    const npc_data* shown = has_bar ? directory_.find(NpcName::decode(bar)) : nullptr;
    const int32 id = block(*npc).id;
    const auto make = [&] { return shown != nullptr ? plan.build_at_command(id) : plan.build(id); };
    script_state* st = build(plan, scripts_, make);
    if (shown != nullptr) {
      pop_stack(st, st->start + 2, st->end);
      StackPlan::push_argument(*st, {StackValue::text, 0, colour});
      StackPlan::push_argument(*st, {StackValue::integer, (duration + int64{999}) / 1000});
      StackPlan::push_argument(*st, {StackValue::text, 0, shown->exname});
    }
    st->freeloop = is_free_loop;
    st->mes_active = has_window;
    // An ended script with a sleep time executes nothing, but rAthena enters it into its private list of sleepers.
    st->state = END;
    st->sleep.tick = duration;
    run_script_main(st);
    st->state = RERUNLINE;
    settick_timer(st->sleep.timer, has_player ? std::max(wake, gettick() + longest_hold) : wake);
    entries_[st->id] = {key, {}, {}};
    touched_.insert(st->id);
    context.volunteer_scripts.adopt(*st, mark);
    if (!has_player) return show_bar(*st, wake);
    st->rid = account;
    st->sleep.charid = const_cast<TimerData*>(get_timer(st->sleep.timer))->id = character;
    entries_[st->id].held_wake = wake;
    held_.insert(st->id);
  }

  /// The NPC above which the script shows a `progressbar_npc`, or null.
  static npc_data* bar_owner(const script_state& script) {
    if (!stands_at(script, "progressbar_npc")) return nullptr;
    auto* st = const_cast<script_state*>(&script);
    return script_hasdata(st, 4) ? npc_name2id(script_getstr(st, 4)) : map_id2nd(st->oid);
  }

  /// What `progressbar_npc` does when it begins. It undoes this when the script wakes.
  static void show_bar(const script_state& st, t_tick end) {
    npc_data* npc = bar_owner(st);
    if (npc == nullptr) return;
    npc->progressbar.timeout = std::max(end, gettick());
    npc->progressbar.color = strtol(script_getstr(const_cast<script_state*>(&st), 2), nullptr, 0);
    if (block(*npc).m >= 0) clif_progressbar_npc(npc, nullptr);
    map_session_data* sd = map_id2sd(st.rid);
    if (sd == nullptr) return;
    sd->state.workinprogress = WIP_DISABLE_ALL;
    sd->state.block_action |= PCBLOCK_MOVE | PCBLOCK_ATTACK | PCBLOCK_SKILL;
  }

  void release_held() {
    erase_where(held_, [&](auto& id) {
      const auto entry = entries_.find(id);
      if (entry != entries_.end() && entry->second.held_wake) {
        const script_state& st = *state_of(id);
        map_session_data* player = map_charid2sd(st.sleep.charid);
        if (player == nullptr || block(*player).prev == nullptr || !player->state.pc_loaded) return false;
        show_bar(st, *entry->second.held_wake);
        settick_timer(st.sleep.timer, *std::exchange(entry->second.held_wake, std::nullopt));
      }
      return true;
    });
  }

  bool is_building_ = false;

  NpcDirectory& directory_;
  ScopedVariables& variables_;
  CompiledScripts scripts_;
  /// By the id of the running script.
  std::unordered_map<uint32, Entry> entries_;
  std::set<uint32> touched_;
  std::set<uint32> held_;
  std::set<int32> edited_;
  std::vector<Key> ended_;
  std::set<std::uint64_t> startup_checksums_;
  std::set<std::string> warnings_;
  std::uint64_t next_number_ = 0;
};

}  // namespace mesh
