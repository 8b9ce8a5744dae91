// The module that records the waiting runs, and continues them after a crash, a move or a reload.
#pragma once

#include "../dialogues/dialogue_progress.hpp"
#include "../dialogues/dialogue_record.hpp"
#include "../runs/script_waits.hpp"
#include "../variables/shared_variables.hpp"
#include "run_scheduler.hpp"

namespace mesh {

/// A run is recorded as it stood before its waiting command, which runs again. Tickets keep it from a second effect.
class RecordedRuns : public Module {
 public:
  RecordedRuns(ScriptParts& scripts, BrokenLoops& loops, DialogueProgress& dialogues)
      : scripts_(scripts), loops_(loops), dialogues_(dialogues) {}

  void install() override {
    context.take_runs = [this](const map_session_data& sd, std::size_t room) { return take(sd, room); };
    context.continue_runs = [this](const Reader& list) {
      for (const Reader& value : list.messages(1, RelayMessage::longest_body)) {
        rebuild(value, false);
        if (value.has(carried_call)) context.calls.adopt(value.message(carried_call));
      }
    };
  }

  void checkpoint() override {
    std::map<std::uint64_t, std::uint64_t> over = std::exchange(recorded_, {});
    context.suspended_runs.each([&](std::uint64_t wait, const ScriptRun& run) {
      if (dialogues_.is_asking(*run.st)) return;
      recorded_[run.id] = wait;
      const auto earlier = over.extract(run.id);
      if (!earlier || earlier.mapped() != wait) record(run, wait);
    });
    for (const auto& entry : over) context.records.erase(key_of(entry.first));
  }

  void before_reload() override { checkpoint(); }

  /// A reload has freed these scripts.
  bool before_commit() override {
    const std::map<std::uint64_t, std::uint64_t> discarded = context.suspended_runs.take_discarded();
    if (discarded.empty() || !playing()) return false;
    std::vector<Key> keys;
    for (const auto& [run, wait] : discarded) {
      const std::uint64_t* recorded = find_value(recorded_, run);
      // From an older record, the run would repeat its steps.
      if (recorded != nullptr && *recorded == wait) {
        keys.push_back(key_of(run));
      } else if (wait != 0) {
        report("A script was unloaded just after it had begun to wait, and has been ended");
      }
    }
    continue_all(keys, false, "its NPC was unloaded");
    return false;
  }

  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::scripts) return;
    std::vector<Key> keys;
    for (const Key& key : context.records.keys_named(RecordType::world, BrokenLoops::prefix)) {
      if (restoration.one(key, [](const Key&, const Reader& value) { value.message(run_field).number(serial); })) {
        keys.push_back(key);
      }
    }
    continue_all(keys, scripts_.may_be_from_volunteer(), "its map-server ended");
  }

 private:
  /// The fields before these are those of `BrokenLoops`.
  enum RecordField : std::uint32_t { run_field = 7, problem_field };

  /// Field 1 is the stack.
  enum RunField : std::uint32_t {
    npc = 2,
    item,
    id,
    serial,
    account,
    character,
    start,
    is_queued,
    is_free_loop,
    has_window,
    allows_items,
    has_written,
    has_taken,
    statements,
    turn,
    call,
    callers,
    reserved,
    locked,
    surroundings,
    awaits_effect,
    /// Only in a crossing.
    carried_call,
  };

  static Key key_of(std::uint64_t run) { return {RecordType::world, {}, BrokenLoops::prefix + std::to_string(run)}; }

  void record(const ScriptRun& run, std::uint64_t place) {
    Writer value = loops_.describe(run);
    try {
      const Writer fields = encode(run).number(serial, place);
      require(value.size() + fields.size() + 8 <= Store::longest_value, "its variables exceed 59,000 bytes");
      value.message(run_field, fields);
    } catch (const BadRecord& error) {
      value.text(problem_field, error.what());
    }
    context.records.put(key_of(run.id), value);
  }

  Writer encode(const ScriptRun& run) {
    const script_state& st = *run.st;
    const npc_data* owner = run.npc();
    const script_code& root = *frames_of(st).back().code;
    // An item's script can be freed without a reload.
    CompiledScripts own;
    StackWriter stack(st, root, owner != nullptr ? scripts_.waiting().compiled() : own);
    Writer value = stack.encode_before_command(RunScheduler::is_in_pause(st));
    const map_session_data* sd = map_id2sd(st.rid);
    const std::uint32_t player = context.suspended_runs.character_of(run);
    require(st.rid == 0 || player != 0, "it is attached to a unit that is not a player");
    if (owner != nullptr) value.message(npc, encode_partner(*owner, scripts_.directory()));
    if (owner == nullptr) value.number(item, item_with(root, sd != nullptr ? sd->itemid : 0));
    value.number(id, run.id).number(account, st.rid).number(character, player);
    value.number(start, run.start.value_or(-1) + 1).flag(is_queued, run.awaited == ScriptRun::Awaited::earlier_run);
    value.flag(is_free_loop, st.freeloop).flag(has_window, st.mes_active).flag(allows_items, st.npc_item_flag);
    value.flag(has_written, run.has_written).number(statements, run.statements).message(turn, run.turn.encode());
    value.flag(has_taken, dialogues_.may_have_taken(run));
    if (run.call) value.message(call, run.call->encode());
    value.flag(awaits_effect, has_open_effect(run));
    VolunteerMark::add(value, context.volunteer_scripts.mark_of(st));
    value.message(callers, run.callers.encode());
    value.text(reserved, run.variables.reserved.within_limit().encoded());
    value.text(locked, run.variables.locked.within_limit().encoded());
    return value.message(surroundings, context.suspended_runs.context_of(run).encode());
  }

  static bool has_open_effect(const ScriptRun& run) {
    const SentCall* open = run.call ? context.calls.find(*run.call) : nullptr;
    return open != nullptr && open->has_effect;
  }

  /// A forwarded command with one receiver awaits the same call on any shard. Others would act a second time there.
  static bool can_follow(const SentCall& open) {
    const bool is_forwarded = (open.topic == Topic::call || open.topic == Topic::trusted_call) && !open.command.empty();
    return is_forwarded && open.to.route != Route::all;
  }

  /// For rAthena's own crossings, such as a knock-back into a portal. A run that is bound to this shard stays.
  Writer take(const map_session_data& sd, std::size_t room) {
    std::vector<ScriptRun*> runs;
    context.suspended_runs.each([&](std::uint64_t, const ScriptRun& run) {
      if (context.suspended_runs.character_of(run) == sd.status.char_id)
        runs.push_back(&context.script_runs.of(*run.st));
    });
    Writer list;
    for (ScriptRun* run : runs) {
      const npc_data* owner = run->npc();
      const bool has_call = has_open_effect(*run);
      const bool is_bound = (has_call && !can_follow(*context.calls.find(*run->call))) ||
                            context.suspended_runs.has_event_of(run->id) ||
                            (owner != nullptr && context.other_shards.npcs().find(owner->exname) == nullptr);
      if (is_bound) continue;
      try_or_report("A waiting script stays on the shard that its player has left", [&] {
        run->variables = {};
        context.suspended_runs.release_callers(*run);
        Writer fields = encode(*run);
        if (has_call) fields.message(carried_call, context.calls.describe(*run->call));
        require(list.size() + fields.size() + 8 <= room, "its variables are too large");
        if (owner != nullptr) context.shared_variables->export_npc(*owner);
        list.message(1, fields);
        if (has_call) context.calls.hand_over(*std::exchange(run->call, std::nullopt));
        run->st->rid = 0;
        cancel_sleep(*run->st);
      });
    }
    return list;
  }

  /// In their order. The next checkpoint records them again.
  void continue_all(const std::vector<Key>& keys, bool is_from_volunteer, const std::string& cause) {
    std::multimap<std::uint64_t, std::string> records;
    for (const Key& key : keys) {
      if (const std::string* value = context.records.find(key)) {
        records.emplace(Reader(*value).message(run_field).number(serial), *value);
      }
      context.records.erase(key);
    }
    for (const auto& [place, bytes] : records) {
      const Reader value(bytes);
      try {
        if (!value.has(run_field)) throw BadRecord(value.text(problem_field, Reports::longest));
        rebuild(value.message(run_field), is_from_volunteer);
      } catch (const BadRecord& error) {
        const std::string reason = error.what();
        try_or_report("Dropped a waiting script", [&] { loops_.end_run(value, reason.empty() ? cause : reason); });
      }
    }
    std::set<Ticket> awaited;
    context.suspended_runs.each([&](std::uint64_t, const ScriptRun& run) {
      if (run.call) awaited.insert(*run.call);
    });
    context.calls.abandon([&](const Ticket& ticket) { return awaited.count(ticket) == 0; });
  }

  /// Only a player's run is worth the risk. The volunteer's calls, locks and results of commands are not taken over.
  static void screen(const Reader& value, const npc_data& owner, const StackPlan& plan, ScriptRun& run) {
    require(value.number(character) != 0, "it was left by a volunteer");
    require(!value.flag(awaits_effect), "it was left by a volunteer, and its call to another shard may have run");
    require(value.message(surroundings).bytes(1).empty(), "it was left by a volunteer, and uses a command's results");
    VolunteerStacks::check_npc(owner);
    VolunteerStacks::check_references(plan);
    VolunteerStacks::check_outside_start_up(owner, plan);
    run.call.reset();
    run.callers = {};
    run.variables.let_go();
  }

  /// Throws `BadRecord`.
  void rebuild(const Reader& value, bool is_from_volunteer) {
    require(!context.suspended_runs.is_full(), "50,000 scripts are waiting");
    npc_data& owner = value.has(npc) ? require_partner(value.message(npc), scripts_.directory()) : *fake_nd;
    CompiledScripts own;
    CompiledScripts& compiled = &owner != fake_nd ? scripts_.waiting().compiled() : own;
    const StackPlan plan(value, root_of(owner, value.number<t_itemid>(item)), compiled, {}, true);
    ScriptRun run = decode(value);
    if (is_from_volunteer) screen(value, owner, plan, run);
    const auto mark = is_from_volunteer ? VolunteerScripts::of_predecessor() : VolunteerMark::in(value);
    const auto player = value.number<std::uint32_t>(character, 0, INT32_MAX);
    const int32 player_account = player != 0 ? value.number<int32>(account, 1) : 0;
    RunContext saved(player_account, value.message(surroundings));
    const std::array<bool, 3> flags{value.flag(is_free_loop), value.flag(has_window), value.flag(allows_items)};

    script_state* st = scripts_.waiting().build(plan, compiled, [&] { return plan.build_paused(block(owner).id); });
    if (st->state == END) {
      run_script_main(st);
      throw BadRecord("its NPC is suspended after a crash");
    }
    st->freeloop = flags[0];
    st->mes_active = flags[1];
    st->npc_item_flag = flags[2];
    run.st = st;
    ScriptRun& placed = context.script_runs.of(*st) = std::move(run);
    RunScheduler::insert_pause(*st);
    run_script_main(st);
    context.volunteer_scripts.adopt(*st, mark);
    context.suspended_runs.restore(placed, player, player_account, std::move(saved));
    recorded_.erase(placed.id);
  }

  static ScriptRun decode(const Reader& value) {
    ScriptRun run;
    run.id = value.number(id);
    if (value.has(start)) run.start = value.number<int32>(start) - 1;
    run.awaited = value.flag(is_queued) ? ScriptRun::Awaited::earlier_run : ScriptRun::Awaited::restore;
    run.first_suspended_at = gettick();
    run.is_restored = true;
    run.has_written = value.flag(has_written);
    run.has_taken = value.flag(has_taken);
    run.statements = value.number<std::uint32_t>(statements);
    run.turn = SqlTurn::decode(value.message(turn));
    run.call = Ticket::in(value.message(call));
    run.callers = ScriptRun::Callers::decode(value.message(callers));
    run.variables.reserved = VariableSet::decode(value.message(reserved));
    run.variables.locked = VariableSet::decode(value.message(locked));
    return run;
  }

  ScriptParts& scripts_;
  BrokenLoops& loops_;
  DialogueProgress& dialogues_;
  /// By the id of the run, the serial of the wait that its record describes.
  std::map<std::uint64_t, std::uint64_t> recorded_;
};

}  // namespace mesh
