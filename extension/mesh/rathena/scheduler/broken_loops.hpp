// Runs that cannot go on: tells the operator, and keeps their loops going if that is safe.
#pragma once

#include "../runs/suspended_runs.hpp"
#include "../script_state/script_parts.hpp"
#include "../script_state/waiting_scripts.hpp"

namespace mesh {

class BrokenLoops {
 public:
  /// Of the records of runs.
  static constexpr const char* prefix = "sql run\t";

  explicit BrokenLoops(ScriptParts& scripts) : scripts_(scripts) {}

  /// Call before the script is ended.
  void continue_loop(const ScriptRun& run) {
    if (context.other_shards.is_starting()) return;
    const std::string value = describe(run).bytes();
    if (!loops(Reader(value))) return;
    const Key key{RecordType::world, {}, prefix + ("failed " + std::to_string(++failures_))};
    context.records.put(key, describe(run));
    run_later(0, [this, key, value] {
      context.records.erase(key);
      try_or_report("Did not continue the loop of a script that could not go on", [&] { restart(Reader(value)); });
    });
  }

  /// For a record that `describe` has begun. Throws `BadRecord`.
  void end_run(const Reader& value, const std::string& reason) {
    const std::string player = value.text(player_field, NAME_LENGTH);
    report("A waiting script of '" + NpcName::decode(value.message(npc_field)).name + "'" +
           (player.empty() ? "" : " for " + player) + " cannot be continued, because " + reason + ". " +
           (value.flag(written_field) ? "Its write may have run, and is not repeated. " : "") +
           (loops(value) ? "It goes on with its next round" : "It has been ended"));
    // With other scripts, the loop of the new OnInit may be running.
    if (loops(value) && !scripts_.waiting().has_startup_sleeper(npc_in(value))) restart(value);
  }

  Writer describe(const ScriptRun& run) {
    const npc_data* npc = run.npc();
    const map_session_data* sd = map_id2sd(run.st->rid);
    const bool is_kept = npc != nullptr && is_script_owned(*npc);
    const NpcName name = is_kept ? scripts_.directory().name_of(*npc) : NpcName{{}, caller_of(*run.st)};
    Writer value;
    value.message(npc_field, name.encode()).text(player_field, sd != nullptr ? sd->status.name : "");
    value.flag(written_field, run.has_written);
    if (!is_kept) return value;
    if (sd == nullptr && run.began_at(EventKind::npc_timer)) {
      value.flag(timer_field, may_skip_to(run, *run.start, &restarts_timer));
    } else if (std::optional<Writer> sleep = run.sleep ? next_sleep(run) : std::nullopt) {
      value.message(sleep_field, VolunteerMark::add(*sleep, context.volunteer_scripts.mark_of(*run.st)));
    }
    return value;
  }

 private:
  enum Field : std::uint32_t { npc_field = 1, player_field, written_field, timer_field, sleep_field };

  static bool loops(const Reader& value) { return value.flag(timer_field) || value.has(sleep_field); }

  npc_data& npc_in(const Reader& value) {
    return scripts_.directory().require_npc(NpcName::decode(value.message(npc_field)));
  }

  static bool restarts_timer(const Steps&, const Step& step) {
    return (step.command == "initnpctimer" && !step.has_arguments) ||
           (step.command == "setnpctimer" && step.is_literal && step.number == 0);
  }

  static Outlook::Goal any_call_of(std::vector<ScriptFrame> frames) {
    return [frames = std::move(frames)](const Steps& code, const Step& step) {
      return std::any_of(frames.begin(), frames.end(), [&](const ScriptFrame& frame) {
        return frame.position == step.next && &context.outlooks.steps(*frame.code) == &code;
      });
    };
  }

  /// After a write, the next round must be certain to come, and must not depend on the part that is skipped.
  static bool may_skip_to(const ScriptRun& run, int32 round_start, const Outlook::Goal& next_round) {
    const std::vector<ScriptFrame> frames = frames_of(*run.st);
    const Outlook way = context.outlooks.scan(frames, next_round);
    if (!way.has(Outlook::reaches_goal)) return false;
    if (!run.has_written) return true;
    const Outlook round = context.outlooks.scan({{frames.back().code, round_start, {}}}, any_call_of(frames));
    return !way.has(Outlook::stops) && context.outlooks.scan(frames).may_be_skipped_before(round);
  }

  /// The record of a waiting script that has the run's variables, and is back in the `sleep` from which it woke.
  std::optional<Writer> next_sleep(const ScriptRun& run) {
    ScriptFrame root = frames_of(*run.st).back();
    root.position = run.sleep->position;
    const map_session_data* sd = map_id2sd(run.sleep->account);
    if ((sd == nullptr && run.sleep->account != 0) || !may_skip_to(run, root.position, any_call_of({root}))) return {};
    script_stack stack{};
    stack.scope = root.scope;
    script_state asleep{};
    asleep.stack = &stack;
    asleep.script = const_cast<script_code*>(root.code);
    asleep.pos = root.position;
    asleep.freeloop = run.st->freeloop;
    asleep.rid = run.sleep->account;
    asleep.sleep.tick = run.sleep->duration;
    asleep.sleep.charid = sd != nullptr ? sd->status.char_id : 0;
    return scripts_.waiting().encode_sleeper(asleep, *run.npc());
  }

  void restart(const Reader& value) {
    npc_data& npc = npc_in(value);
    if (value.has(sleep_field)) return scripts_.waiting().add_sleeper(npc, value.message(sleep_field));
    require(npc.subtype == NPCTYPE_SCRIPT, "the NPC has no script");
    scripts_.touch(npc);
    const ScopedValue detached(npc.u.scr.rid, 0);
    npc_timerevent_stop(&npc);
    npc.u.scr.timer = 0;
    npc_timerevent_start(&npc, 0);
  }

  ScriptParts& scripts_;
  std::uint64_t failures_ = 0;
};

}  // namespace mesh
