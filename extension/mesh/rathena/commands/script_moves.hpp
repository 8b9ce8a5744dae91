// `attachrid` and `addrid` for players on other shards: the script goes to the player.
#pragma once

#include "../forwarding/forwarding.hpp"
#include "../script_state/travelling_script.hpp"

namespace mesh {

class ScriptMoves {
 public:
  static void install() {
    wrap("attachrid", &attach);
    wrap("addrid", &add);
    context.relay.on(Topic::script_move, &receive);
  }

 private:
  enum AddType : std::int64_t { same_map = 1, area = 4, named_map = 5, last_type = 7 };

  static void wrap(const char* name, int32 (*command)(ScriptCommand, script_state*)) {
    wrap_script_command(name, [command](ScriptCommand original, script_state* st) {
      if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
      const bool has_arrived = std::exchange(st->state, RUN) == RERUNLINE;
      return has_arrived || !context.other_shards.exist() || context.other_shards.is_starting() ? original(st)
                                                                                                : command(original, st);
    });
  }

  static std::optional<std::string> describe(script_state* st, const char* command) {
    return TravellingScript::encode(*st, LocalCommand{command, {}}.read_call(st));
  }

  static int32 attach(ScriptCommand original, script_state* st) {
    const Whereabouts player = Whereabouts::of(CommandRow::Operand::account, argument_at(st, 0), nullptr);
    if (player.kind != Whereabouts::Kind::elsewhere && !ScriptWaits::has_called(st)) return original(st);
    const auto rest = [original, name = player.name](script_state* woken,
                                                     const ScriptWaits::Replies& replies) -> int32 {
      if (replies.empty()) report_miss(*woken, "attachrid", name);
      if (!replies.empty() && !replies.front().empty()) {
        woken->state = END;
        return SCRIPT_CMD_SUCCESS;
      }
      // A script that does not check the result would treat its previous player as this one.
      if (!is_result_used(woken)) script_detach_rid(woken);
      return original(woken);
    };
    const std::optional<std::string> body = describe(st, "attachrid");
    return body ? ScriptWaits::await_replies(st, {Topic::script_move, player.shard, *body}, rest) : rest(st, {});
  }

  static int32 add(ScriptCommand original, script_state* st) {
    const std::int64_t type = argument_at(st, 0)->number;
    Whereabouts target{Whereabouts::Kind::everywhere, Destination::all()};
    if (type == named_map) target = Whereabouts::of(CommandRow::Operand::map, argument_at(st, 2), nullptr);
    if (type > last_type) target = Whereabouts::of(CommandRow::Operand::account, argument_at(st, 0), nullptr);
    const bool is_elsewhere = target.kind == Whereabouts::Kind::elsewhere;
    if (type == same_map || type == area || (!is_elsewhere && target.kind != Whereabouts::Kind::everywhere)) {
      return original(st);
    }
    if (const std::optional<std::string> body = describe(st, "addrid")) {
      context.calls.add(
          {Topic::script_move, target.shard, *body, 0, true, false, false, caller_of(*st), "addrid", target.name});
    } else {
      report_miss(*st, "addrid", target.name);
    }
    if (!is_elsewhere) return original(st);
    if (st->rid < 1) st->state = END;
    return push_result(st, 1);
  }

  static bool accepts(const Call& call) {
    const std::vector<Argument>& arguments = call.arguments;
    for (const Argument& argument : arguments) require(argument.is_integer() || argument.is_text(), "invalid argument");
    require(!arguments.empty(), "the command has no arguments");
    if (call.command == "attachrid") {
      const map_session_data* sd = map_id2sd(arguments[0].number);
      return sd != nullptr && (sd->npc_id == 0 || arguments.size() == 1 || arguments[1].number != 0);
    }
    const std::int64_t type = arguments[0].number;
    require(call.command == "addrid" && type != same_map && type != area, "the command cannot move a script");
    require(type == 0 || type > last_type || arguments.size() >= 3, "the command has too few arguments");
    return true;
  }

  static void receive(const RelayMessage& message) {
    script_state* st = nullptr;
    try_or_report("Did not continue a script of another shard", [&] { st = build(Reader(message.body)); });
    // The reply goes first, because the script may move back at once.
    context.relay.reply(message, st != nullptr ? "1" : "");
    if (st != nullptr) run_script_main(st);
  }

  static script_state* build(const Reader& body) {
    const Call call = TravellingScript::call_in(body);
    if (!accepts(call)) return nullptr;
    TravellingScript::results_in(body).restore();
    return TravellingScript::build(body, call, VolunteerMark::in(body));
  }
};

}  // namespace mesh
