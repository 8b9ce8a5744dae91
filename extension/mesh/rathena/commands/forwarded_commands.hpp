// Runs an `@` or `#` command on the shard that has its operand, and shows the answers to whoever gave it.
#pragma once

#include "../../command_line.hpp"
#include "../travel/travel_commands.hpp"
#include "../world/start_up_draws.hpp"

void clif_parse_GlobalMessage(int32 fd, map_session_data* sd);
void clif_parse_WisMessage(int32 fd, map_session_data* sd);
void clif_parse_PartyMessage(int32 fd, map_session_data* sd);
void clif_parse_GuildMessage(int32 fd, map_session_data* sd);

namespace mesh {

/// The receiver gives the text to rAthena with a proxy as the GM, so rAthena checks the stated group's permission.
class ForwardedCommands : public Module {
 public:
  void install() override {
    for (const Rule& rule : rules()) {
      if (rule.method == "custom" || rule.kind == "local") continue;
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
      context.relay.serve(topic, [this](const RelayMessage& message) { return execute(message); });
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

  /// A row of the command table.
  struct Rule {
    std::string_view name;
    std::string_view kind;
    std::string_view operand;
    int argument;
    std::string_view method;
  };

  /// A command as a player typed it or a script gave it.
  struct Order {
    std::string text;
    /// May be null for a script.
    Player giver;
    script_state* script;
    bool sees_bindings;
  };

  struct Invocation {
    AtCommandFunc function;
    int32 fd;
    Player sd;
    const char* command;
    const char* text;

    int32 operator()() const { return function(fd, sd, command, text); }
  };

  enum ReplyField : std::uint32_t { echo_field = 1, found_field, map_field, x_field, y_field };

  static const std::vector<Rule>& rules() {
    static const std::vector<Rule> all{
#define MESH_SCRIPT(name, kind, operand, argument, method, note)
#define MESH_AT(name, kind, operand, argument, method, note) {#name, #kind, #operand, argument, #method},
#include "../../commands.inc"
#undef MESH_AT
#undef MESH_SCRIPT
    };
    return all;
  }

  static std::optional<CommandLine> parse(const std::string& text) {
    std::optional<CommandLine> line = CommandLine::parse(text, atcommand_symbol, charcommand_symbol);
    if (line) line->name = lower_case(at_command_name(line->name.c_str()));
    return line;
  }

  /// The NPC's event that `bindatcmd` has given to a command, under the name as it was typed.
  static const atcmd_binding_data* binding_of(const std::string& text) {
    const auto line = CommandLine::parse(text, atcommand_symbol, charcommand_symbol);
    return line ? get_atcommandbind_byname(line->name.c_str()) : nullptr;
  }

  static std::string operand_of(const Rule& rule, const std::string& arguments) {
    const std::string rest = CommandLine::after_words(arguments, rule.argument);
    if (rule.operand == "map") return CommandLine::first_word(rest);
    const std::size_t comma = rest.find(',');
    if (rule.name == "disguiseguild" && comma != rest.npos) return CommandLine::after_words(rest.substr(comma), 1);
    return rule.name == "npctalk" ? rest.substr(0, comma) : rest;
  }

  static bool is_local_npc(const std::string& name) { return npc_name2id(name.c_str()) != nullptr; }

  /// Runs `handle`, which passes the order to rAthena.
  template <typename Handle>
  void give(const Order& order, Handle handle) {
    const Order* outer = std::exchange(order_, &order);
    const std::optional<CommandLine> line = parse(order.text);
    const RemotePlayer* target = line && line->is_for_other_player ? find_remote_player(line->player, true) : nullptr;
    const atcmd_binding_data* binding = target != nullptr && order.sees_bindings ? binding_of(order.text) : nullptr;
    if (target == nullptr) {
      handle();
    } else if (binding != nullptr && order.giver != nullptr && pc_get_group_level(order.giver) >= binding->level2) {
      forward(order, Destination::character(target->character), target->name);
    } else if (binding != nullptr && order.giver == nullptr) {
      miss(order, target->name);
    } else {
      // rAthena finds the proxy and makes its checks. If they pass, it calls a function that only takes note.
      static bool is_allowed;
      is_allowed = false;
      ProxyPlayer proxy(*target);
      proxy.list();
      AtCommandFunc unknown = nullptr;
      AtCommandFunc* known = at_command_slot(line->name.c_str());
      AtCommandFunc& slot = known != nullptr ? *known : unknown;
      const AtCommandFunc real = std::exchange(slot, [](int32, Player, const char*, const char*) {
        is_allowed = true;
        return 0;
      });
      const std::uint32_t character = target->character;
      handle();
      slot = real;
      if (is_allowed) forward(order, Destination::character(character), line->player);
    }
    order_ = outer;
  }

  int32 route(const Rule& rule, const Invocation& call) {
    const std::string operand = operand_of(rule, call.text);
    const auto run_here = [&] {
      const bool is_jail = rule.name == "jail" || rule.name == "jailfor";
      return is_jail ? jail_across_shards(map_nick2sd(operand.c_str(), false), call) : call();
    };
    if (call.sd == remote_giver_ || !context.relay.is_ready()) return run_here();
    const Order order = order_of(call);
    const bool names_player = rule.operand == "name" || rule.operand == "player";
    const RemotePlayer* player = !names_player            ? nullptr
                                 : rule.operand == "name" ? find_remote_player(operand, rule.name == "recall")
                                                          : find_remote_operand(operand, rule.name == "recall");
    const uint16 place = rule.operand == "map" ? remote_map_index(operand) : 0;
    const bool is_far_npc = rule.operand == "npc" && !operand.empty() && !is_local_npc(operand);
    const bool is_for_all = rule.operand == "world" || rule.operand == "guild" || rule.operand == "party";
    if (player == nullptr && place == 0 && !is_far_npc && !is_for_all) {
      const npc_data* npc = rule.operand == "npc" ? npc_name2id(operand.c_str()) : nullptr;
      // Every shard has its own copy of an NPC without a map.
      if (npc != nullptr && block(*npc).m < 0 && rule.name != "tonpc" && can_forward(rule, order, call)) spread(order);
      return run_here();
    }
    if (!can_forward(rule, order, call)) {
      if (!is_for_all || (rule.method == "none" ? is_only_elsewhere(rule, operand) : context.directory.size() > 0)) {
        miss(order, operand);
      }
      // rAthena would take the giver's own map in place of an unknown one.
      return place != 0 ? -1 : run_here();
    }
    if (is_for_all && !is_only_elsewhere(rule, operand)) {
      spread(order);
      return run_here();
    }
    // If no other shard has the operand either, the giver gets this shard's refusal.
    Packets refusal;
    if (player == nullptr && place == 0) {
      int32 result = 0;
      refusal = capture_packets(call.fd, [&] { result = call(); });
      if (result == 0) return send_packets(call.fd, refusal), 0;
    }
    forward(order,
            player != nullptr ? Destination::character(player->character)
            : place != 0      ? Destination::map(mapindex_id2name(place))
                              : Destination::all(),
            operand, refusal);
    return 0;
  }

  /// A command may also come from a GM's menu or the console.
  Order order_of(const Invocation& call) const {
    if (order_ != nullptr) return *order_;
    const std::string text = call.command + std::string(call.text[0] != '\0' ? " " : "") + call.text;
    return {text, map_id2sd(block(*call.sd).id) == call.sd ? call.sd : nullptr, nullptr, false};
  }

  static bool can_forward(const Rule& rule, const Order& order, const Invocation& call) {
    const std::optional<CommandLine> line = parse(order.text);
    if (rule.method == "none" || !line || line->is_for_other_player) return false;
    return rule.name.find("recall") == std::string_view::npos || map_getmapdata(block(*call.sd).m) != nullptr;
  }

  static bool is_only_elsewhere(const Rule& rule, const std::string& operand) {
    std::string name = operand;
    if (rule.operand == "guild") {
      return guild_searchname(name.data()) == nullptr && guild_search(atoi(name.c_str())) == nullptr;
    }
    return rule.operand == "party" && party_searchname(name.c_str()) == nullptr &&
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
    return order.script == nullptr && order.giver != nullptr ? Topic::gm_command : Topic::script_command;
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
    if (!playing() || (order.script != nullptr && StartUpDraws::is_common_start_up(*order.script))) return;
    context.relay.send(topic_of(order), Destination::all(), encode(order), actor_in(order));
  }

  static void forward(const Order& order, const Destination& to, const std::string& operand,
                      const Packets& refusal = {}) {
    const npc_data* npc = order.script != nullptr ? map_id2nd(order.script->oid) : nullptr;
    const auto show = [giver = actor_in(order), command = CommandLine::first_word(order.text), operand, refusal,
                       caller = std::string(npc != nullptr ? npc->exname : "")](const Answers& answers) {
      Player sd = map_charid2sd(giver);
      for (const RelayMessage& reply : answers.replies) {
        const Reader body(reply.body);
        if (!body.flag(found_field)) continue;
        show_echo(giver, body.message(echo_field), Echo::text | Echo::acknowledgement);
        const std::optional<CommandLine> line = parse(command);
        if (sd != nullptr && line && line->name == "tonpc") go_to_npc(*sd, body);
        return;
      }
      if (answers.replies.empty() && (answers.receivers > 0 || refusal.empty())) {
        context.relay.miss(command, caller, "", operand);
      }
      if (sd == nullptr) return;
      send_packets(sd->fd, refusal);
      if (refusal.empty()) clif_displaymessage(sd->fd, msg_txt(sd, 3));
      char failure[CHAT_SIZE_MAX];
      safesnprintf(failure, sizeof failure, msg_txt(sd, 154), command.c_str());
      clif_displaymessage(sd->fd, failure);
    };
    if (!context.relay.ask(topic_of(order), to, encode(order), actor_in(order), show)) show({});
  }

  static void go_to_npc(map_session_data& sd, const Reader& reply) {
    const std::string destination = reply.text(map_field, MAP_NAME_LENGTH - 1);
    require(remote_map_index(destination) != 0, "the NPC is on no shard's map");
    if (move_player(sd, destination, reply.number<int16>(x_field), reply.number<int16>(y_field))) {
      clif_displaymessage(sd.fd, msg_txt(&sd, 0));
    }
  }

  std::string execute(const RelayMessage& message) {
    const std::size_t length = packet_field(message.body, 0, 2);
    require(length < CHAT_SIZE_MAX && 2 + length <= message.body.size(), "the command is too long");
    const std::string text = packet_text(message.body, 2, length);
    const Reader details(std::string_view(message.body).substr(2 + length));
    const std::optional<CommandLine> line = parse(text);
    require(line.has_value(), "it is not a command");
    const bool is_typed = message.topic == Topic::gm_command;
    const bool sees_bindings = is_typed || details.flag(5);
    const Rule* rule = line->is_for_other_player ? nullptr : &forwardable_rule(*line);
    if (!has_operand(rule, *line)) return {};

    RemotePlayer identity = actor_of(message);
    if (message.actor == 0) identity.name = details.text(4, NPC_NAME_LENGTH).substr(0, RemotePlayer::longest_name);
    ProxyPlayer giver(identity);
    giver.stand_at(details.text(1, MAP_NAME_LENGTH), details.number<int16>(2), details.number<int16>(3));
    if (const auto language = details.number<int16>(6); msg_checklangtype(language, false) == 1) {
      giver->langtype = language;
    }
    Writer reply;
    reply.flag(found_field, true);
    if (rule != nullptr && is_typed && !pc_can_use_command(giver.get(), rule->name.data(), COMMAND_ATCOMMAND)) {
      return {};
    }
    if (rule != nullptr && rule->name == "tonpc") {
      const block_list& npc = block(*npc_name2id(operand_of(*rule, line->arguments).c_str()));
      if (npc.m < 0) return {};
      return reply.text(map_field, map_getmapdata(npc.m)->name).number(x_field, npc.x).number(y_field, npc.y).bytes();
    }
    // The giver's shard has logged the command. A script that is bound to an `@` command must not get the proxy.
    const auto logs = std::exchange(log_config.commands, false);
    const bool is_bound = rule != nullptr && binding_of(text) != nullptr;
    remote_giver_ = giver.get();
    is_atcommand(giver->fd, giver.get(), text.c_str(), is_bound ? 0 : is_typed ? 1 : sees_bindings ? 3 : 0);
    remote_giver_ = nullptr;
    if (!log_config.commands) log_config.commands = logs;
    return reply.message(echo_field, Echo::encode(giver.take_packets())).bytes();
  }

  /// Any other command could warp the proxy or give it items.
  static const Rule& forwardable_rule(const CommandLine& line) {
    const auto rule = std::find_if(rules().begin(), rules().end(), [&](const Rule& candidate) {
      return candidate.name == line.name && candidate.method == "call";
    });
    require(rule != rules().end(), "the command is not one that shards forward");
    return *rule;
  }

  static bool has_operand(const Rule* rule, const CommandLine& line) {
    if (rule == nullptr) return map_nick2sd(line.player.c_str(), true) != nullptr;
    const std::string operand = operand_of(*rule, line.arguments);
    if (rule->operand == "npc") return is_local_npc(operand);
    if (rule->operand == "map") return find_map(operand) != nullptr;
    return !is_only_elsewhere(*rule, operand);
  }

  const Order* order_ = nullptr;
  /// While a command from another shard runs.
  Player remote_giver_ = nullptr;
};

}  // namespace mesh
