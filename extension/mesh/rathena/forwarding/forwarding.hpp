// Runs a script command on the shard of its operand, as commands.inc prescribes.
#pragma once

#include "../runs/script_waits.hpp"
#include "../scripts/call_arguments.hpp"
#include "../scripts/label_filter.hpp"
#include "../scripts/outlooks.hpp"
#include "../travel/remote_maps.hpp"
#include "../travel/warp_guard.hpp"
#include "event_callers.hpp"
#include "operands.hpp"
#include "start_up_answers.hpp"
#include "start_up_calls.hpp"

namespace mesh {

class Forwarding {
 public:
  /// Decides for a command whose arguments need more than its rows say. With `unknown`, the rows decide.
  using Router = std::function<Whereabouts(script_state*)>;
  /// Tells the receiver whether it has the target of such a command.
  using Acceptor = std::function<bool(const Call&)>;

  explicit Forwarding(MonsterIds& monster_ids) : monster_ids_(monster_ids) {}

  /// Call after all other modules have wrapped commands, so that they see the calls of other shards.
  void install();

  void route(const char* name, Router router, Acceptor acceptor = nullptr) {
    const auto command = commands_.find(name);
    if (command == commands_.end()) return;
    command->second.router = std::move(router);
    command->second.acceptor = std::move(acceptor);
  }

  /// Makes a call that no script made in these words.
  static void send(const Call& call, const Destination& to, std::uint32_t actor = 0) {
    context.calls.add({Topic::call, to, call.encode().bytes(), actor, true, false, false, call.npc, call.command});
  }

  StartUpCalls start_up;
  StartUpAnswers start_up_answers;

 private:
  using Kind = Whereabouts::Kind;
  using Method = CommandRow::Method;
  using Operand = CommandRow::Operand;

  struct Command {
    LocalCommand local;
    std::vector<const CommandRow*> rows;
    Router router;
    Acceptor acceptor;

    bool has(Method method) const {
      return std::any_of(rows.begin(), rows.end(), [&](const CommandRow* row) { return row->method == method; });
    }
  };

  int32 dispatch(script_state* st) {
    const Command& command = command_of(*st);
    if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
    // `progressbar_npc` waits by itself.
    const bool is_local =
        st->state == RERUNLINE || (playing() && !context.other_shards.are_expected()) || stays_here(*st);
    return is_local ? command.local.function(st) : run(command, st);
  }

  /// A script without an NPC runs inside the calculation of a player's stats, and cannot wait.
  static bool stays_here(const script_state& st) {
    const npc_data* npc = map_id2nd(st.oid);
    return st.oid == 0 || (npc != nullptr && is_nodes_own(*npc));
  }

  const Command& command_of(const script_state& st) {
    const auto id = static_cast<std::size_t>(st.stack->stack_data[st.start].u.num);
    if (id >= by_id_.size()) by_id_.resize(id + 1);
    if (by_id_[id] == nullptr) {
      for (const auto& [name, command] : commands_) {
        if (strcmpi(name.c_str(), st.funcname) == 0) by_id_[id] = &command;
      }
    }
    return *by_id_[id];
  }

  int32 run(const Command& command, script_state* st) {
    if (is_left_to_map(command, st)) return SCRIPT_CMD_SUCCESS;
    Whereabouts target = command.router ? command.router(st) : Whereabouts{};
    if (target.kind == Kind::unknown) target = follow_rows(command, st);
    if (target.kind == Kind::elsewhere) return forward(command, st, target);
    // The target has come to this shard since an earlier map-server made the call.
    if (target.kind != Kind::everywhere && playing() && ScriptWaits::has_called(st)) return await(command, st, target);
    if (const std::optional<int32> result = prepare_guests(command, st)) return *result;
    return run_here(command, st, target);
  }

  /// Whether the command needs a map of another shard, which runs the same start-up event.
  static bool is_left_to_map(const Command& command, script_state* st) {
    if (!context.other_shards.is_starting() || !MonsterIds::runs_everywhere(*st) || is_result_used(st)) return false;
    return std::any_of(command.rows.begin(), command.rows.end(), [st](const CommandRow* row) {
      const bool needs_map = row->kind == CommandRow::Class::one_shard && row->operand == Operand::map;
      const auto name = needs_map ? argument_at(st, row->argument) : std::nullopt;
      // `unitwarp` may name a unit of this shard.
      return name && StartUpAnswers::is_elsewhere(name->text) && std::string_view(row->name) != "unitwarp";
    });
  }

  int32 run_here(const Command& command, script_state* st, const Whereabouts& target) {
    if (target.kind != Kind::everywhere || (playing() && !context.other_shards.exist())) {
      return command.local.function(st);
    }
    const Whereabouts others{Kind::everywhere, Destination::all(), target.name};
    const auto run_own = [&command](script_state* caller, const ScriptWaits::Replies& = {}) {
      if (command.local.name != "donpcevent") return command.local.function(caller);
      LabelFilter::run(argument_at(caller, 0)->text.substr(2), LabelFilter::Npcs::all);
      return push_result(caller, 1);
    };
    if (awaits_event(command, st)) return ScriptWaits::await_replies(st, sent_call_of(command, st, others), run_own);
    send_unawaited(command, st, others);
    return run_own(st);
  }

  /// `everywhere` means here and on all other shards.
  static Whereabouts follow_rows(const Command& command, script_state* st) {
    bool may_broadcast = true;
    for (const CommandRow* row : command.rows) {
      if (row->method == Method::guest) continue;
      if (row->operand == Operand::world || row->operand == Operand::none) {
        if (row->is_call() && may_broadcast) return {Kind::everywhere};
        if (row->operand == Operand::world && row->kind == CommandRow::Class::one_shard) {
          report_miss(*st, row->name, "all shards");
        }
        continue;
      }
      const std::optional<Argument> value = argument_at(st, row->argument);
      if (!value && row->operand != Operand::npc) continue;
      const bool is_group = row->operand == Operand::party || row->operand == Operand::guild;
      if (is_group && row->kind == CommandRow::Class::forwarded) {
        const auto group = row->operand == Operand::party ? &RemotePlayer::party : &RemotePlayer::guild;
        const Whereabouts member = Whereabouts::of_member(group, value->number);
        return {member.kind == Kind::elsewhere ? Kind::everywhere : Kind::here, {}, member.name};
      }
      const Whereabouts found = Whereabouts::of(row->operand, value, map_id2nd(st->oid));
      if (found.kind == Kind::elsewhere && row->is_call()) return found;
      if (found.is_entering_player() && row->is_call()) return {Kind::elsewhere, found.shard, found.name};
      if (found.kind == Kind::elsewhere) report_miss(*st, row->name, found.name);
      if (row->operand == Operand::event && row->is_call() && begins_with(value->text, "::")) return found;
      if (row->operand == Operand::unit && found.kind != Kind::elsewhere) use_local_id(st, row->argument, *value);
      may_broadcast = found.kind == Kind::everywhere;
    }
    return Whereabouts::here();
  }

  /// Another shard's `getnpcid` may have reached this one through a variable.
  static void use_local_id(script_state* st, std::size_t index, const Argument& id) {
    MonsterIds::localise(st, index, id.number);
    const std::optional<std::string> name = Whereabouts::npc_with_id(id.number);
    const npc_data* npc = name ? npc_name2id(name->c_str()) : nullptr;
    if (npc != nullptr) replace_argument(st, index, Argument::of(block(*npc).id));
  }

  /// Returns a result if the script must wait for the copy of an NPC.
  std::optional<int32> prepare_guests(const Command& command, script_state* st) {
    for (const CommandRow* row : command.rows) {
      const std::optional<Argument> name = row->method == Method::guest ? argument_at(st, row->argument) : std::nullopt;
      if (!name || !context.guests.is_needed(name->text)) continue;
      const bool uses_it_now =
          row->operand == Operand::npc || command.local.name == "doevent" || command.local.name == "requestguildinfo";
      if (!uses_it_now || context.other_shards.is_starting()) {
        context.guests.want(name->text);
        continue;
      }
      const auto load = [&command, target = name->text](script_state* waiting, const ScriptWaits::Replies& = {}) {
        return await_guest(command, waiting, target);
      };
      const std::optional<SentCall> request = GuestNpcs::request_for_variables(name->text);
      return request ? ScriptWaits::await_replies(st, *request, load) : load(st);
    }
    return std::nullopt;
  }

  static int32 await_guest(const Command& command, script_state* st, const std::string& target) {
    run_later(0, [&command, target, wake = ScriptWaits::wait(st)] {
      context.guests.load(npc_of_event(target));
      wake([&command, target](script_state* woken) {
        if (context.guests.is_needed(target)) report_miss(*woken, command.local.name, target);
        return command.local.function(woken);
      });
    });
    return SCRIPT_CMD_SUCCESS;
  }

  static Call call_of(const Command& command, script_state* st) {
    Call call = command.local.read_call(st);
    call.npc = caller_of(*st);
    for (const CommandRow* row : command.rows) {
      if (row->argument >= call.arguments.size()) continue;
      Argument& argument = call.arguments[row->argument];
      if (row->method == Method::guest && !context.other_shards.is_starting()) {
        const npc_data* npc = npc_name2id(npc_of_event(argument.text).c_str());
        if (npc != nullptr) context.shared_variables->export_npc(*npc);
      }
      const bool is_id = row->operand == Operand::unit || (call.command == "getmapxy" && row->operand == Operand::npc);
      if (const auto npc = is_id ? Whereabouts::npc_with_id(argument.number) : std::nullopt) {
        argument = {Argument::Kind::npc, 0, *npc};
      }
    }
    return call;
  }

  static bool needs_trust(const Command& command, const Call& call) {
    return command.has(Method::trusted) || !call.is_within_limits();
  }

  static bool runs_event(const Command& command) {
    return command.local.name == "donpcevent" || command.local.name == "cmdothernpc";
  }

  /// On one server, the event has run when the command returns.
  static bool awaits_event(const Command& command, script_state* st) {
    if (!runs_event(command) || context.other_shards.is_starting()) return false;
    const ScriptRun& run = context.script_runs.of(*st);
    const bool is_last = run.variables.reserved.empty() && run.callers.ids.empty() && !is_result_used(st) &&
                         context.outlooks.ends_after_command(*st);
    return !is_last && context.script_runs.can_wait(run);
  }

  static SentCall sent_call_of(const Command& command, script_state* st, const Whereabouts& target) {
    const Call call = call_of(command, st);
    const Topic topic = needs_trust(command, call) ? Topic::trusted_call : Topic::call;
    // `duplicate` is the only question that changes something.
    const bool has_effect = command.rows.front()->kind != CommandRow::Class::answered || call.command == "duplicate";
    SentCall sent{topic, target.shard, call.encode().bytes(), actor_in(*st), has_effect, false,
                  false, call.npc,     call.command,          target.name};
    if (!awaits_event(command, st)) return sent;
    ScriptRun& run = context.script_runs.of(*st);
    sent.body += EventCallers::encode(run);
    sent.is_in_turn = !run.variables.locked.empty();
    return sent;
  }

  void add_start_up_call(const Command& command, script_state* st, std::uint32_t first_serial = 0,
                         std::uint32_t seed = 0) {
    // The target's shard runs the same start-up event.
    if (MonsterIds::runs_everywhere(*st)) return;
    Call call = call_of(command, st);
    std::tie(call.first_serial, call.seed) = std::tie(first_serial, seed);
    start_up.add(call, needs_trust(command, call));
  }

  /// Gives the script the ids that the monsters will have, so that it can edit them.
  std::optional<int32> summon_at_start_up(const Command& command, script_state* st, const Whereabouts& target) {
    const std::uint32_t count = MonsterIds::count_of(command.local.name, st);
    const int32 map = count > 0 ? mapindex_name2idx(target.name.c_str(), nullptr) : 0;
    if (map == 0 || map >= UnitId::most_maps) return std::nullopt;
    const std::uint32_t serial = monster_ids_.promised.promise(caller_of(*st), map, count);
    const std::uint32_t seed = command.local.summons() ? MonsterIds::start_up_seed(*st) : 0;
    add_start_up_call(command, st, serial, seed);
    if (!command.local.summons()) return push_result(st, UnitId::on_map(map, serial));
    start_up_answers.note_summons({command.local.name, {}, command.local.read_call(st).arguments, serial, seed}, map,
                                  count);
    for (std::uint32_t index = 0; index < count; ++index) {
      mapreg_setreg(reference_uid(add_str("$@mobid"), index), UnitId::on_map(map, serial + index));
    }
    return SCRIPT_CMD_SUCCESS;
  }

  /// Whether a start-up event's command about a monster of another shard is left out.
  bool skips_at_start_up(const Command& command, script_state* st, bool needs_answer) {
    const std::optional<std::int64_t> id = StartUpAnswers::unit_of(command.rows, st);
    if (!id) return false;
    if (MonsterIds::runs_everywhere(*st)) return true;
    if (!needs_answer) return monster_ids_.promised.is_unread(*id);
    monster_ids_.promised.note_unread(*id);
    report("Skipped '" + caller_of(*st) + "' editing a monster: OnInit gets no answer to its `" + command.local.name +
           "` from another shard. Keep the NPC and the monster in one shard");
    return true;
  }

  void send_unawaited(const Command& command, script_state* st, const Whereabouts& target) {
    if (context.other_shards.is_starting()) return add_start_up_call(command, st);
    context.calls.add(sent_call_of(command, st, target));
  }

  int32 await(const Command& command, script_state* st, const Whereabouts& target) {
    const auto rest = [this, &command, target](script_state* woken, const ScriptWaits::Replies& replies) {
      return finish(command, woken, target, replies);
    };
    return ScriptWaits::await_replies(st, sent_call_of(command, st, target), rest);
  }

  int32 forward(const Command& command, script_state* st, const Whereabouts& target) {
    const std::string& name = command.local.name;
    const bool is_starting = context.other_shards.is_starting();
    if (const auto result = is_starting ? summon_at_start_up(command, st, target) : std::nullopt) return *result;
    const bool is_question = command.rows.front()->kind == CommandRow::Class::answered;
    if (is_starting && is_question) {
      if (const auto result = start_up_answers.answer(command.local, command.rows, target.name, st)) return *result;
    } else if (is_starting) {
      start_up_answers.note(command.local, command.rows, target.name, st);
    }
    // Without the item, `delitem` ends the script before it can give a reward.
    const bool must_wait = is_result_used(st) || is_question || name.find("delitem") != std::string::npos ||
                           awaits_monsters(command, st) || awaits_event(command, st);
    if (is_starting && skips_at_start_up(command, st, must_wait)) {
      return is_result_used(st) ? push_result(st, 0) : SCRIPT_CMD_SUCCESS;
    }
    if (!must_wait) {
      send_unawaited(command, st, target);
      return SCRIPT_CMD_SUCCESS;
    }
    return is_starting ? command.local.function(st) : await(command, st, target);
  }

  /// Empties `$@mobid`, whose old ids would aim the script at other monsters.
  static bool awaits_monsters(const Command& command, script_state* st) {
    if (!command.local.summons()) return false;
    const std::uint32_t count = command.local.monsters_in(command.local.read_call(st));
    for (std::uint32_t index = 0; index < count; ++index) mapreg_setreg(reference_uid(add_str("$@mobid"), index), 0);
    return !context.other_shards.is_starting() && context.outlooks.results_read(*st, true).count("$@mobid") > 0;
  }

  int32 finish(const Command& command, script_state* st, const Whereabouts& asked,
               const ScriptWaits::Replies& replies) {
    const std::string& target = asked.name;
    for (const std::string& reply : replies) {
      Outcome outcome;
      try_or_report("Dropped another shard's answer to " + command.local.name,
                    [&] { outcome = Outcome::decode(Reader(reply)); });
      if (!outcome.is_found) continue;
      MonsterIds::screen(command.local.name, target, outcome);
      apply(command.local, st, outcome);
      return SCRIPT_CMD_SUCCESS;
    }
    // Another member may speak for the party or guild of a player who has left.
    const bool has_left = asked.shard.route == Route::character &&
                          context.directory.find_character(read_little_endian(asked.shard.target)) == nullptr;
    const auto names_group = [](auto* row) { return row->operand == Operand::party || row->operand == Operand::guild; };
    if (has_left && std::any_of(command.rows.begin(), command.rows.end(), names_group)) return run(command, st);
    if (replies.empty()) report_miss(*st, command.local.name, target);
    // rAthena gives its own answer for "not found".
    const int32 result = command.local.function(st);
    if (command.local.name.find("delitem") != std::string::npos && result != SCRIPT_CMD_SUCCESS) st->state = END;
    return result;
  }

  static void apply(const LocalCommand& command, script_state* st, const Outcome& outcome) {
    for (const auto& [index, array] : outcome.arrays) {
      if (index >= argument_count(st) || !command.takes_array(index)) continue;
      if (data_isreference(&argument_data(st, index))) ScriptArray(st, argument_data(st, index)).write(array);
    }
    std::size_t position = Call::most_arguments;
    for (const char* variable : command.result_variables()) {
      const auto array = outcome.arrays.find(position--);
      if (array != outcome.arrays.end()) ScriptArray(st, variable).write(array->second);
    }
    if (command.name == "getpartymember" || command.name == "getguildmember") {
      mapreg_setreg(add_str(("$@" + command.name.substr(3) + "count").c_str()), outcome.result.number);
    }
    if (outcome.has_result || is_result_used(st)) push_value(st, outcome.result);
    if (outcome.ends_script) st->state = END;
  }

  /// Runs another shard's call. Throws `BadRecord`.
  Outcome execute(const Call& call, const RelayMessage& from) {
    const bool is_trusted = from.trust_class == 0;
    const auto found = commands_.find(call.command);
    require(found != commands_.end(), "the command is not forwarded");
    const Command& command = found->second;
    const auto is_call = [](const CommandRow* row) { return row->is_call(); };
    require(std::any_of(command.rows.begin(), command.rows.end(), is_call), "the command is not forwarded");
    require(is_trusted || !needs_trust(command, call), "only a class 0 host may make the call");
    require(call.fits(command.local.signature), "the arguments do not fit the command");
    const npc_data* caller = npc_name2id(call.npc.c_str());
    if (command.acceptor ? !command.acceptor(call) : !has_operand(command, call, caller)) return {};
    // The sender would count a call without a target again.
    const Outcome reported{true};
    if (!is_trusted && command.has(Method::guarded) && !may_warp(call, from.actor)) {
      const bool names_map = command.rows.front()->operand == Operand::map;
      report_miss(call.npc, call.command, names_map ? call.arguments[0].text : OtherShards::own_map());
      return reported;
    }
    if (!is_trusted && spawns_on_crowded_map(call)) {
      report_miss(call.npc, call.command, call.arguments[0].text);
      return reported;
    }
    for (const CommandRow* row : command.rows) {
      if (row->method != Method::guest || row->argument >= call.arguments.size()) continue;
      const std::string& event = call.arguments[row->argument].text;
      context.guests.load(npc_of_event(event));
      context.guests.want(event);
    }
    if (call.command == "donpcevent" && begins_with(call.arguments[0].text, "::")) {
      LabelFilter::run(call.arguments[0].text.substr(2), LabelFilter::Npcs::with_map);
      return {true};
    }
    return monster_ids_.run(command.local, call, block(caller != nullptr ? *caller : *fake_nd).id);
  }

  /// The bridge limits how fast a volunteer spawns monsters. This limits how many can pile up.
  static bool spawns_on_crowded_map(const Call& call) {
    constexpr int32 most_monsters = 3000;
    if (call.command != "monster" && call.command != "areamonster" && call.command != "guardian") return false;
    const map_data* map = map_named(call.arguments[0].text.c_str());
    const auto count = [](block_list*, va_list) -> int32 { return 1; };
    return map != nullptr && map_foreachinmap(count, map->m, BL_MOB) >= most_monsters;
  }

  static bool has_operand(const Command& command, const Call& call, const npc_data* caller) {
    for (const CommandRow* row : command.rows) {
      if (!row->is_call()) continue;
      std::optional<Argument> value;
      if (row->argument < call.arguments.size()) value = call.arguments[row->argument];
      const Kind kind = Whereabouts::of(row->operand, value, caller).kind;
      if (kind == Kind::here || kind == Kind::everywhere) return true;
      if (row->operand == Operand::npc) return false;
    }
    return false;
  }

  MonsterIds& monster_ids_;
  std::map<std::string, Command> commands_;
  /// By the id of the command's name.
  std::vector<const Command*> by_id_;
};

}  // namespace mesh
