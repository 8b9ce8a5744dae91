// Script commands that need two things at once, of which one is on another shard.
#pragma once

#include "../forwarding/forwarding.hpp"
#include "../travel/departures.hpp"
#include "weddings.hpp"

namespace mesh {

class FarPartners {
 public:
  /// Call before `Forwarding::install`.
  void install() {
    wrap_script_commands({"getnameditem", "guildchangegm", "channel_ban"}, &with_proxy);
    wrap_script_commands({"cloakonnpcself", "cloakoffnpcself"}, &cloak);
    wrap_script_command("globalmes", &speak);
    wrap_script_command("unitwarp", &warp_unit);
    wrap_script_command("marriage", &marry);
    if (const ScriptCommand* slot = script_command_slot("party_addmember")) add_locally_ = *slot;
    wrap_script_command("party_addmember", &add_member);
    context.relay.on(Topic::player_call, [this](const RelayMessage& message) { receive(message); });
  }

 private:
  using Kind = Whereabouts::Kind;

  static constexpr t_tick poll_interval = 10;
  /// Together less than the time in which a request ends.
  static constexpr int most_polls = 60;

  /// The command needs only the name and the id of the player in its second argument.
  static int32 with_proxy(ScriptCommand original, script_state* st) {
    const Argument player = *argument_at(st, 1);
    const RemotePlayer* remote =
        player.is_text() ? find_remote_player(player.text) : find_remote_character(player.number);
    return with_listed(remote, [&] { return original(st); });
  }

  /// rAthena forgets this setting when the player leaves the map, so nobody can see it on an NPC of another map.
  static int32 cloak(ScriptCommand original, script_state* st) {
    const std::optional<Argument> name = argument_at(st, 0);
    if (!name || Whereabouts::of_npc(name->text).kind != Kind::elsewhere) return original(st);
    const map_session_data* sd = map_id2sd(st->rid);
    if (sd != nullptr && Departures::is_pending(*sd)) report_miss(*st, st->funcname, name->text);
    return SCRIPT_CMD_SUCCESS;
  }

  /// All players hear the text, and only those near the NPC see who speaks.
  static int32 speak(ScriptCommand original, script_state* st) {
    const std::optional<Argument> name = argument_at(st, 1);
    if (name && npc_name2id(name->text.c_str()) == nullptr && context.other_shards.foreign_npc(name->text) != nullptr) {
      replace_argument(st, 1, Argument::of(fake_nd->exname));
    }
    return original(st);
  }

  static int32 warp_unit(ScriptCommand original, script_state* st) {
    const int32 id = script_getnum(st, 2);
    const std::string destination = argument_at(st, 1)->text;
    if (remote_map_index(destination) == 0) return original(st);
    map_session_data* sd = map_id2sd(id != 0 ? id : st->rid);
    if (sd == nullptr) return original(st);
    const bool has_left = !map_getmapflag(block(*sd).m, MF_NOTELEPORT) &&
                          Departures::move(*sd, destination, script_getnum(st, 4), script_getnum(st, 5), CLR_OUTSIGHT);
    return push_result(st, has_left ? 0 : 1);
  }

  /// Asks the shard of `player`, and continues the script with the answer. Without an answer, `rest` gets nothing.
  static int32 ask(script_state* st, const RemotePlayer& player, const char* command, std::int64_t operand,
                   std::function<int64(std::optional<int64>)> rest) {
    const auto finish = [command, rest, name = player.name](script_state* woken,
                                                            const ScriptWaits::Replies& replies) -> int32 {
      std::optional<int64> result;
      const std::string body = replies.empty() ? std::string() : replies.front();
      try_or_report(std::string("Dropped another shard's answer to ") + command, [&] {
        const Outcome outcome = Outcome::decode(Reader(body));
        if (outcome.is_found) result = outcome.result.number;
      });
      if (!result) report_miss(*woken, command, name);
      return push_result(woken, rest(result));
    };
    const Call call{command, {}, {Argument::of(operand), Argument::of(player.character)}};
    return ScriptWaits::await_replies(
        st, {Topic::player_call, Destination::character(player.character), call.encode().bytes()}, finish);
  }

  void receive(const RelayMessage& message) {
    const Call call = Call::decode(Reader(message.body));
    require(call.fits("ii"), "the arguments do not fit the command");
    const auto operand = static_cast<int32>(call.arguments[0].number);
    const auto answer = [message](int64 result) {
      context.relay.reply(message, Outcome{true, false, true, Argument::of(result)}.encode().bytes());
    };
    map_session_data* sd = map_charid2sd(static_cast<int32>(call.arguments[1].number));
    if (sd == nullptr) return context.relay.reply(message, {});
    if (call.command == "party_addmember") {
      return with_party(operand, [this, call, answer] {
        const LocalCommand command{call.command, "ii", add_locally_};
        answer(command.run(call, block(*fake_nd).id).result.number);
      });
    }
    answer(Weddings::take_step(call.command, *sd, operand));
  }

  static int32 marry(ScriptCommand original, script_state* st) {
    if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
    const map_session_data* sd = map_id2sd(st->rid);
    const RemotePlayer* partner = find_remote_player(argument_at(st, 0)->text);
    if (sd == nullptr || partner == nullptr || !Weddings::is_free(*sd)) return original(st);
    const uint32 own = sd->status.char_id;
    return ask(st, *partner, "marriage", own, [own, other = partner->character](std::optional<int64> result) -> int64 {
      return Weddings::conclude(own, other, result);
    });
  }

  /// Runs `action` from the main loop when the party's roster is here, or when it is clear that none comes.
  static void with_party(int32 party, std::function<void()> action, int polls = 0) {
    const bool is_loaded = party_search(party) != nullptr;
    if (is_loaded || polls == most_polls) return run_later(0, std::move(action));
    if (polls == 0) party_request_info(party, 0);
    run_later(poll_interval, [party, action, polls] { with_party(party, action, polls + 1); });
  }

  static int32 add_member(ScriptCommand original, script_state* st) {
    if (ScriptWaits::is_waiting(st)) return ScriptWaits::proceed(st);
    const int32 party = script_getnum(st, 2);
    const int32 character = script_getnum(st, 3);
    const RemotePlayer* remote = find_remote_character(character);
    if (remote != nullptr) {
      constexpr int64 not_found = -1;
      return ask(st, *remote, "party_addmember", party, [](auto result) { return result.value_or(+not_found); });
    }
    const Whereabouts members = Whereabouts::of(CommandRow::Operand::party, Argument::of(party), nullptr);
    if (members.kind != Kind::elsewhere) return original(st);
    with_party(party, [original, wake = ScriptWaits::wait(st)] { wake(original); });
    return SCRIPT_CMD_SUCCESS;
  }

  ScriptCommand add_locally_ = nullptr;
};

}  // namespace mesh
