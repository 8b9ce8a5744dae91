// Runs an `@` or `#` command on the shard that has its operand, and shows the answers to whoever gave it.
#pragma once

#include "../runs/start_up.hpp"
#include "../social/presence.hpp"
#include "../travel/travel_commands.hpp"
#include "command_answers.hpp"
#include "named_players.hpp"
#include "player_likeness.hpp"

void clif_parse_GlobalMessage(int32 fd, map_session_data* sd);
void clif_parse_WisMessage(int32 fd, map_session_data* sd);
void clif_parse_PartyMessage(int32 fd, map_session_data* sd);
void clif_parse_GuildMessage(int32 fd, map_session_data* sd);

namespace mesh {

/// The receiver gives the text to rAthena with a proxy as the GM, so rAthena checks the stated group's permission.
class ForwardedCommands : public Module {
 public:
  explicit ForwardedCommands(CommandAnswers& answers) : answers_(answers) {}

  void install() override {
    for (const Rule& rule : at_command_rows) {
      if (!is_forwarded(rule)) continue;
      wrap_at_command(rule.name.data(),
                      [this, &rule](AtCommandFunc original, int32 fd, Player sd, const char* command,
                                    const char* text) { return route(rule, {original, fd, sd, command, text}); });
    }
    for (const char* name : {"atcommand", "charcommand", "useatcmd"}) {
      const bool sees_bindings = strcmp(name, "useatcmd") == 0;
      wrap_script_command(name, [this, sees_bindings](ScriptCommand original, script_state* st) {
        int32 result = SCRIPT_CMD_SUCCESS;
        const Order order{script_getstr(st, 2), map_id2sd(st->rid), st, sees_bindings};
        give(order, [&] { result = original(st); });
        return result;
      });
    }
    for (const Topic topic : {Topic::gm_command, Topic::script_command}) {
      context.relay.on(topic, [this](const RelayMessage& message) { execute(message); });
    }
  }

  void baseline() override {
    for (const PacketHandler handler :
         {&clif_parse_GlobalMessage, &clif_parse_WisMessage, &clif_parse_PartyMessage, &clif_parse_GuildMessage}) {
      const bool is_whisper = handler == &clif_parse_WisMessage;
      wrap_client_packet(handler, [this, is_whisper](PacketHandler original, int32 fd, Player sd) {
        const std::string_view packet = received_packet(fd);
        const std::size_t prefix = is_whisper ? NAME_LENGTH : strlen(sd->status.name) + strlen(" : ");
        const std::string text = packet_text(packet, field_offset(packet, 1) + prefix, CHAT_SIZE_MAX - 1);
        // A whisper that is no command must not find the proxy of its addressee.
        if (is_whisper && pc_get_group_level(sd) == 0) return original(fd, sd);
        give({text, sd, nullptr, true}, [&] { original(fd, sd); });
      });
    }
  }

 private:
  using Player = map_session_data*;
  using Rule = AtCommandRow;
  using Operand = Rule::Operand;
  using Field = CommandAnswers::ReplyField;

  /// A command as a player typed it or a script gave it.
  struct Order {
    std::string text;
    /// May be null for a script.
    Player giver;
    script_state* script;
    bool sees_bindings;
    /// A `#` command has made `giver` give it.
    bool is_indirect = false;
  };

  struct Invocation {
    AtCommandFunc function;
    int32 fd;
    Player sd;
    std::string command;
    std::string text;

    int32 operator()() const { return function(fd, sd, command.c_str(), text.c_str()); }
  };

  /// Ends a forwarded command with the replies of the shards that have its operand. Returns false if it has failed.
  using Ending = std::function<bool(map_session_data& giver, const std::vector<RelayMessage>& replies)>;

  static bool is_forwarded(const Rule& rule) {
    return rule.method == Rule::Method::call || rule.method == Rule::Method::copy;
  }

  static std::optional<CommandLine> parse(const std::string& text) {
    return CommandLine::parse(text, atcommand_symbol, charcommand_symbol);
  }

  /// The NPC's event that `bindatcmd` has given to a command, under the name as it was typed.
  static const atcmd_binding_data* binding_of(const std::string& text) {
    const auto line = parse(text);
    return line ? get_atcommandbind_byname(line->name.c_str()) : nullptr;
  }

  /// A guest does not count, except that the duplicates on this shard are unloaded with it.
  static const npc_data* local_npc(const Rule& rule, const std::string& name) {
    const npc_data* npc = rule.operand == Operand::npc ? npc_name2id(name.c_str()) : nullptr;
    return npc != nullptr && (!is_guest(*npc) || rule.name == "unloadnpc") ? npc : nullptr;
  }

  /// The player for whom a command goes through the relay: `remote`, or one of this name who is still entering here.
  static std::optional<RemotePlayer> addressee(const RemotePlayer* remote, const std::string& name) {
    if (remote != nullptr) return *remote;
    Player local = map_nick2sd(name.c_str(), false);
    return local != nullptr && needs_relay(*local) ? std::optional(describe_player(*local)) : std::nullopt;
  }

  /// Runs `handle`, which passes the order to rAthena.
  template <typename Handle>
  void give(const Order& order, Handle handle) {
    const Order* outer = std::exchange(order_, &order);
    const std::optional<CommandLine> line = parse(order.text);
    const auto target = line && line->is_for_other_player
                            ? addressee(find_remote_player(line->player, true), line->player)
                            : std::nullopt;
    const atcmd_binding_data* binding = target && order.sees_bindings ? binding_of(order.text) : nullptr;
    const int32 fd = order.giver != nullptr ? order.giver->fd : 0;
    if (!target) {
      with_listed(line ? NamedPlayers::namesake_of(line->player) : nullptr, handle);
    } else if (binding != nullptr && order.giver != nullptr && pc_get_group_level(order.giver) >= binding->level2) {
      forward(order, fd, Destination::character(target->character), target->name, &show_answer);
    } else if (binding != nullptr && order.giver == nullptr) {
      miss(order, target->name);
    } else {
      // rAthena finds the proxy and makes its checks. If they pass, it calls a function that only takes note.
      static bool is_allowed;
      is_allowed = false;
      ProxyPlayer proxy(*target);
      proxy.list();
      AtCommandFunc unknown = nullptr;
      AtCommandFunc* known = at_command_slot(at_command_name(line->name.c_str()));
      AtCommandFunc& slot = known != nullptr ? *known : unknown;
      const AtCommandFunc real = std::exchange(slot, [](int32, Player, const char*, const char*) {
        is_allowed = true;
        return 0;
      });
      const std::uint32_t character = target->character;
      handle();
      slot = real;
      if (is_allowed) forward(order, fd, Destination::character(character), line->player, &show_answer);
    }
    order_ = outer;
  }

  int32 route(const Rule& rule, const Invocation& call) {
    const std::string operand = rule.operand_in(call.command.substr(1), call.text);
    const auto run_here = [&] {
      const bool is_jail = rule.name == "jail" || rule.name == "jailfor";
      return is_jail ? jail_across_shards(map_nick2sd(operand.c_str(), false), call) : call();
    };
    if (answers_.is_far_giver(call.sd) || !context.relay.is_ready()) return run_here();
    const Order order = order_of(call);
    const auto player = rule.names_player() ? addressee(NamedPlayers::find(rule, operand), operand) : std::nullopt;
    const uint16 place = rule.operand == Operand::map ? remote_map_index(operand) : 0;
    const npc_data* npc = local_npc(rule, operand);
    const bool is_far_npc = rule.operand == Operand::npc && !operand.empty() && npc == nullptr;
    if (!player && place == 0 && !is_far_npc && !rule.is_for_all()) {
      // Every shard has its own copy of an NPC without a map, and may have duplicates of any other.
      const bool has_copies = npc != nullptr && (block(*npc).m < 0 || rule.name == "unloadnpc");
      if (has_copies && rule.name != "tonpc" && can_forward(rule, order, call)) spread(order);
      return run_here();
    }
    if (!can_forward(rule, order, call)) {
      if (!rule.is_for_all() || context.directory.size() > 0) miss(order, operand);
      // rAthena would take the giver's own map in place of an unknown one.
      return place != 0 ? -1 : run_here();
    }
    if (place != 0) {
      forward(order, call.fd, Destination::map(mapindex_id2name(place)), operand, &show_answer);
    } else if (player) {
      forward(order, call.fd, Destination::character(player->character), operand,
              rule.method == Rule::Method::copy ? copying(rule, call, *player) : &show_answer);
    } else if (is_far_npc || rule.recalls() || is_only_elsewhere(rule, operand)) {
      return ask_all(rule, order, call, operand);
    } else {
      spread(order);
      return run_here();
    }
    return 0;
  }

  /// If no other shard has the operand either, the giver gets this shard's refusal.
  int32 ask_all(const Rule& rule, const Order& order, const Invocation& call, const std::string& operand) {
    const bool has_guest = rule.operand == Operand::npc && npc_name2id(operand.c_str()) != nullptr;
    int32 result = -1;
    Packets own = capture_packets(call.fd, [&] {
      if (has_guest) return clif_displaymessage(call.fd, msg_txt(call.sd, 111));
      result = call();
    });
    const uint16 left_here = take_unrecalled(*call.sd, own);
    if (result == 0) send_packets(call.fd, std::exchange(own, {}));
    // A refusal without words is for a giver who may not speak.
    if (result != 0 && own.empty() && session_isActive(call.fd)) return result;
    const auto end = [=, &rule, subject = actor_in(order)](map_session_data& giver,
                                                           const std::vector<RelayMessage>& replies) {
      if (replies.empty() && result != 0) return send_packets(giver.fd, own), false;
      if (rule.name == "tonpc")
        return !replies.empty() && go_to_npc(giver, map_charid2sd(subject), Reader(replies.front().body));
      int32 left = left_here;
      for (const RelayMessage& reply : replies) {
        Packets answer = answer_in(reply);
        left += take_unrecalled(giver, answer);
        if (result != 0 && &reply == &replies.front()) send_packets(giver.fd, answer);
      }
      if (left > 0) clif_displaymessage(giver.fd, phrase(&giver, unrecalled_message, left).c_str());
      return true;
    };
    forward(order, call.fd, Destination::all(), operand, end);
    return 0;
  }

  /// Removes the last line of a recall if it counts the players who stay, and returns that number.
  static uint16 take_unrecalled(map_session_data& reader, Packets& answer) {
    const std::string line = answer.empty() ? "" : packet_text(answer.back(), 4);
    const auto count = static_cast<uint16>(strtoul(line.c_str() + strcspn(line.c_str(), "123456789"), nullptr, 10));
    if (count == 0 || line != phrase(&reader, unrecalled_message, count)) return 0;
    answer.pop_back();
    return count;
  }

  /// A command may also come from a GM's menu or the console.
  Order order_of(const Invocation& call) const {
    const bool is_indirect = call.command[0] == charcommand_symbol;
    if (order_ != nullptr && !is_indirect) return *order_;
    const std::string text = atcommand_symbol + call.command.substr(1) + (call.text.empty() ? "" : " ") + call.text;
    return {text, map_id2sd(block(*call.sd).id) == call.sd ? call.sd : nullptr, nullptr, false, is_indirect};
  }

  static bool can_forward(const Rule& rule, const Order& order, const Invocation& call) {
    const std::optional<CommandLine> line = parse(order.text);
    if (!line || line->is_for_other_player || (order.is_indirect && context.relay.trust_class() != 0)) return false;
    return !rule.recalls() || map_getmapdata(block(*call.sd).m) != nullptr;
  }

  static bool is_only_elsewhere(const Rule& rule, const std::string& operand) {
    std::string name = operand;
    if (rule.operand == Operand::guild) {
      return guild_searchname(name.data()) == nullptr && guild_search(atoi(name.c_str())) == nullptr;
    }
    return rule.operand == Operand::party && party_searchname(name.c_str()) == nullptr &&
           party_search(atoi(name.c_str())) == nullptr;
  }

  static void miss(const Order& order, const std::string& target) {
    const npc_data* npc = order.script != nullptr ? map_id2nd(order.script->oid) : nullptr;
    const block_list* origin = npc != nullptr ? &block(*npc) : order.giver != nullptr ? &block(*order.giver) : nullptr;
    const map_data* place = origin != nullptr ? map_getmapdata(origin->m) : nullptr;
    context.relay.miss(CommandLine::first_word(order.text), npc != nullptr ? npc->exname : "",
                       place != nullptr ? place->name : "", target);
  }

  static Topic topic_of(const Order& order) {
    const bool is_typed = order.script == nullptr && order.giver != nullptr && !order.is_indirect;
    return is_typed ? Topic::gm_command : Topic::script_command;
  }

  static std::uint32_t actor_in(const Order& order) { return order.giver != nullptr ? order.giver->status.char_id : 0; }

  /// The bridge compares the text with what the client typed.
  static std::string encode(const Order& order) {
    const npc_data* npc = order.giver == nullptr && order.script != nullptr ? map_id2nd(order.script->oid) : nullptr;
    const block_list* origin = order.giver != nullptr ? &block(*order.giver) : npc != nullptr ? &block(*npc) : nullptr;
    Writer details;
    if (const map_data* place = origin != nullptr ? map_getmapdata(origin->m) : nullptr) {
      details.text(1, place->name).number(2, origin->x).number(3, origin->y);
    }
    details.text(4, npc != nullptr ? npc->name : "").flag(5, order.sees_bindings);
    details.number(6, order.giver != nullptr ? order.giver->langtype : 0);
    return little_endian(order.text.size()).substr(0, 2) + order.text + details.bytes();
  }

  /// For a command that also runs here, so the giver sees only this shard's answer.
  static void spread(const Order& order) {
    // Every shard runs the start-up events itself.
    if (!playing() || (order.script != nullptr && StartUp::is_common(*order.script))) return;
    const Relay::Sender sender(context.relay, order.script != nullptr ? caller_of(*order.script) : "");
    context.relay.send(topic_of(order), Destination::all(), encode(order), actor_in(order));
  }

  /// `fd` is where the command answers.
  void forward(const Order& order, int32 fd, const Destination& to, const std::string& operand, const Ending& end) {
    const npc_data* npc = order.script != nullptr ? map_id2nd(order.script->oid) : nullptr;
    const std::string caller = npc != nullptr ? npc->exname : "";
    std::string command = CommandLine::first_word(order.text);
    if (order.is_indirect) command[0] = charcommand_symbol;
    const auto finish = [=, asks_all = to.route == Route::all, listener = answers_.later(fd)](const Answers& answers) {
      if (answers.replies.empty() && (answers.receivers > 0 || !asks_all))
        context.relay.miss(command, caller, "", operand);
      std::vector<RelayMessage> found;
      std::copy_if(answers.replies.begin(), answers.replies.end(), std::back_inserter(found),
                   [](const RelayMessage& reply) { return Reader(reply.body).flag(Field::found_field); });
      listener([&](map_session_data& giver) {
        const bool is_gone = found.empty() && !asks_all;
        if (is_gone) clif_displaymessage(giver.fd, msg_txt(&giver, 3));
        if (is_gone || !end(giver, found)) CommandAnswers::show_failure(giver, command);
      });
    };
    const Relay::Sender sender(context.relay, order.script != nullptr ? caller_of(*order.script) : "");
    if (!context.relay.ask(topic_of(order), to, encode(order), actor_in(order), finish)) finish({});
  }

  static Packets answer_in(const RelayMessage& reply) {
    return Echo::decode(Reader(reply.body).message(Field::echo_field), Echo::text | Echo::acknowledgement);
  }

  static bool show_answer(map_session_data& giver, const std::vector<RelayMessage>& replies) {
    send_packets(giver.fd, answer_in(replies.front()));
    return true;
  }

  static bool go_to_npc(map_session_data& giver, Player sd, const Reader& reply) {
    const std::string destination = reply.text(Field::map_field, MAP_NAME_LENGTH - 1);
    require(remote_map_index(destination) != 0, "the NPC is on no shard's map");
    if (sd == nullptr ||
        !move_player(*sd, destination, reply.number<int16>(Field::x_field), reply.number<int16>(Field::y_field)))
      return false;
    clif_displaymessage(giver.fd, msg_txt(sd, 0));
    return true;
  }

  /// Runs the command here, on a proxy with the likeness that the model's shard has sent.
  static Ending copying(const Rule& rule, const Invocation& call, const RemotePlayer& model) {
    return [=, &rule, subject = call.sd->status.char_id](map_session_data& giver,
                                                         const std::vector<RelayMessage>& replies) {
      Player sd = map_charid2sd(subject);
      if (sd == nullptr) return false;
      // A volunteer's host could name any item or stat.
      const char* maker = rule.name == "cloneequip" ? "item2" : rule.name == "clonestat" ? "str" : nullptr;
      if (maker != nullptr && replies.front().trust_class != 0 &&
          !pc_can_use_command(&giver, maker, COMMAND_ATCOMMAND)) {
        context.relay.miss(call.command, "", "", model.name);
        return false;
      }
      ProxyPlayer proxy(model);
      PlayerLikeness::apply(Reader(replies.front().body).message(Field::likeness_field), rule.name, *proxy);
      proxy.list();
      return call.function(giver.fd, sd, call.command.c_str(), model.name.c_str()) == 0;
    };
  }

  void execute(const RelayMessage& message) {
    const std::size_t length = packet_field(message.body, 0, 2);
    require(length < CHAT_SIZE_MAX && 2 + length <= message.body.size(), "the command is too long");
    const std::string text = packet_text(message.body, 2, length);
    const Reader details(std::string_view(message.body).substr(2 + length));
    const std::optional<CommandLine> line = parse(text);
    require(line.has_value(), "it is not a command");
    const bool is_typed = message.topic == Topic::gm_command;
    const bool sees_bindings = is_typed || details.flag(5);
    const Rule* rule = line->is_for_other_player ? nullptr : &forwardable_rule(*line);
    const std::string operand = rule != nullptr ? rule->operand_in(line->name, line->arguments) : line->player;
    if (!has_operand(rule, operand)) return context.relay.reply(message, {});

    RemotePlayer identity = actor_of(message);
    if (message.actor == 0) identity.name = details.text(4, NPC_NAME_LENGTH).substr(0, RemotePlayer::longest_name);
    ProxyPlayer giver(identity);
    giver.stand_at(details.text(1, MAP_NAME_LENGTH), details.number<int16>(2), details.number<int16>(3));
    if (const auto language = details.number<int16>(6); msg_checklangtype(language, false) == 1) {
      giver->langtype = language;
    }
    if (rule != nullptr && is_typed && !pc_can_use_command(giver.get(), rule->name.data(), COMMAND_ATCOMMAND)) {
      return context.relay.reply(message, {});
    }
    if (rule != nullptr && rule->name == "tonpc") return context.relay.reply(message, place_of_npc(operand));
    if (rule != nullptr && rule->method == Rule::Method::copy)
      return context.relay.reply(message, likeness_of(*rule, operand));
    // The giver's shard has logged the command. A script that is bound to an `@` command must not get the proxy.
    const auto logs = std::exchange(log_config.commands, false);
    const bool is_bound = rule != nullptr && binding_of(text) != nullptr;
    answers_.serve(message, giver, [&] {
      is_atcommand(giver->fd, giver.get(), text.c_str(), is_bound ? 0 : is_typed ? 1 : sees_bindings ? 3 : 0);
    });
    if (!log_config.commands) log_config.commands = logs;
  }

  static std::string place_of_npc(const std::string& name) {
    const block_list& npc = block(*npc_name2id(name.c_str()));
    if (npc.m < 0) return {};
    Writer reply;
    reply.flag(Field::found_field, true).text(Field::map_field, map_getmapdata(npc.m)->name);
    return reply.number(Field::x_field, npc.x).number(Field::y_field, npc.y).bytes();
  }

  static std::string likeness_of(const Rule& rule, const std::string& name) {
    Player model = map_nick2sd(name.c_str(), true);
    if (model == nullptr) model = map_charid2sd(atoi(name.c_str()));
    if (model == nullptr) return {};
    return Writer()
        .flag(Field::found_field, true)
        .message(Field::likeness_field, PlayerLikeness::encode(*model, rule.name))
        .bytes();
  }

  /// Any other command could warp the proxy or give it items.
  static const Rule& forwardable_rule(const CommandLine& line) {
    const std::string name = lower_case(at_command_name(line.name.c_str()));
    const auto rule = std::find_if(std::begin(at_command_rows), std::end(at_command_rows), [&](const Rule& candidate) {
      return candidate.name == name && is_forwarded(candidate);
    });
    require(rule != std::end(at_command_rows), "the command is not one that shards forward");
    return *rule;
  }

  static bool has_operand(const Rule* rule, const std::string& operand) {
    if (rule == nullptr) return map_nick2sd(operand.c_str(), true) != nullptr;
    if (rule->operand == Operand::npc) return local_npc(*rule, operand) != nullptr;
    if (rule->operand == Operand::map) return find_map(operand) != nullptr;
    return !is_only_elsewhere(*rule, operand);
  }

  static constexpr int32 unrecalled_message = 1033;

  CommandAnswers& answers_;
  const Order* order_ = nullptr;
};

}  // namespace mesh
