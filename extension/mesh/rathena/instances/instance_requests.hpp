// What a shard asks of the shard that has an instance, or that may be creating one.
#pragma once

#include "../maps/far_instances.hpp"
#include "../runs/script_waits.hpp"
#include "../scripts/call_arguments.hpp"
#include "instance_owner.hpp"

namespace mesh {

/// A volunteer's request needs one of its visitors who is a member of the instance, unless it only reads.
class InstanceRequests {
 public:
  /// The elements of an instance variable, or changes to them, by their spelled name.
  using Values = std::map<std::string, ScriptValue>;

  /// Call before these commands are wrapped.
  void install() {
    commands_ = local_commands(
        {"instance_destroy", "instance_warpall", "instance_announce", "instance_npcname", "instance_enter"});
    context.relay.serve(Topic::instance_request, [this](const RelayMessage& message) { return answer(message); });
  }

  /// Uses the command as it is now wrapped.
  void complete(const char* name) {
    if (commands_.count(name) > 0) commands_[name].function = *script_command_slot(name);
  }

  /// Runs a command on the shard of the instance.
  static void send(int32 id, const InstanceOwner& owner, const Call& call, const Values& values = {}) {
    const std::string gate = context.far_instances.at(id).gate;
    const std::vector<map_session_data*> members = owner.local_members();
    const std::uint32_t actor = members.empty() ? 0 : members.front()->status.char_id;
    context.calls.add({Topic::instance_request, Destination::map(gate), encode(id, call, values), actor, true, false,
                       false, call.npc, call.command, gate});
  }

  /// The same on any shard, for a script that needs the answer. `rest` gets null if there is none.
  static int32 ask(script_state* st, int32 id, const Destination& to, const Call& call,
                   std::function<int32(script_state*, const Reader*)> rest) {
    const auto finish = [rest, call, target = to.route == Route::map ? to.target : "a player"](
                            script_state* woken, const ScriptWaits::Replies& replies) {
      try {
        if (!replies.empty() && !replies.front().empty()) {
          const Reader fields(replies.front());
          return rest(woken, &fields);
        }
      } catch (const BadRecord& error) {
        report("Dropped another shard's answer to " + call.command + ": " + error.what());
      }
      report_miss(*woken, call.command, target);
      return rest(woken, nullptr);
    };
    if (!can_wait(*st)) return finish(st, {});
    const bool has_effect = call.command == "instance_enter";
    return ScriptWaits::await_replies(st, {Topic::instance_request, to, encode(id, call, {}), 0, has_effect}, finish);
  }

  static Argument result_in(const Reader& reply) { return Argument::decode(reply.message(2), Argument::Kind::text); }

  /// Throws `BadRecord`.
  static Values values_in(const Reader& body) {
    Values values;
    for (const Reader& entry : body.messages(3, most_values)) {
      const std::string name = entry.text(1, Key::longest_name);
      const Reader value = entry.message(2);
      require(!value.has(Variable::parse(name, "'").is_text() ? 1 : 2), "the value has the wrong type");
      values[name] = {value.integer(1), value.text(2, Store::longest_value)};
    }
    return values;
  }

  static Values read(const s_instance_data& instance) {
    Values values;
    if (instance.regs.vars == nullptr) return values;
    each_entry(instance.regs.vars, [&](DBKey key, DBData*) {
      values[Variable{key.i64}.spelled()] = ScriptValue::read(instance.regs.vars, {key.i64});
    });
    return values;
  }

  static void write(s_instance_data& instance, const Values& values) {
    if (instance.regs.vars == nullptr) instance.regs.vars = i64db_alloc(DB_OPT_RELEASE_DATA);
    for (const auto& [name, value] : values) value.write(instance.regs, Variable::parse(name, "'"));
  }

  /// Start-up events get no answers, and an item's script cannot wait.
  static bool can_wait(const script_state& st) { return !context.other_shards.is_starting() && st.oid != 0; }

  /// Asks all shards whether one of them has, or is about to create, an instance of this owner. If two ask at the same
  /// moment, the one with the lower number objects. A shard also yields to those whose claim it has already let pass.
  int32 claim(script_state* st, const InstanceOwner& owner, std::function<int32(script_state*, bool is_free)> rest) {
    Call call{claim_command, {}, {Argument::of(owner.mode), Argument::of(owner.id)}};
    forget_old_claims();
    for (const auto& [claim, deadline] : passed_) {
      const bool is_same = claim.first.mode == owner.mode && claim.first.id == owner.id;
      if (is_same && call.arguments.size() < Call::most_arguments) call.arguments.push_back(Argument::of(claim.second));
    }
    const auto finish = [this, owner, rest](script_state* woken, const Answers& answers) {
      claims_.erase(owner);
      // A shard that has not heard the claim may be creating the instance too.
      if (answers.is_late || answers.lacks_bridge) return claim(woken, owner, rest);
      const std::vector<const RemotePlayer*> members = owner.far_members();
      const auto objects = [&](const RelayMessage& reply) {
        const auto is_there = [&](const RemotePlayer* member) { return member->server == reply.source; };
        return !reply.body.empty() && (reply.trust_class == 0 || std::any_of(members.begin(), members.end(), is_there));
      };
      return rest(woken, std::none_of(answers.replies.begin(), answers.replies.end(), objects));
    };
    claims_[owner] = gettick() + longest_claim;
    const auto done = [finish, wake = ScriptWaits::wait(st)](const Answers& answers) {
      run_later(answers.lacks_bridge ? Relay::timeout : 0,
                [=] { wake([=](script_state* woken) { return finish(woken, answers); }); });
    };
    if (!context.relay.ask(Topic::instance_request, Destination::all(), encode(0, call, {}), actor_in(*st), done)) {
      done({0, {}, false, true});
    }
    return SCRIPT_CMD_SUCCESS;
  }

 private:
  static constexpr const char* claim_command = "instance_create";
  static constexpr t_tick longest_claim = 2 * Relay::timeout;
  static constexpr std::size_t most_values = 10000;
  static constexpr std::size_t longest_announcement = 500;

  static void add(Writer& body, const Values& values) {
    for (const auto& [name, value] : values) body.message(3, Writer().text(1, name).text(2, value.encode()));
  }

  static std::string encode(int32 id, const Call& call, const Values& values) {
    Writer body;
    body.number(1, id).message(2, call.encode());
    add(body, values);
    return body.bytes();
  }

  void forget_old_claims() {
    const auto is_old = [](auto& claim) { return gettick() >= claim.second; };
    erase_where(claims_, is_old);
    erase_where(passed_, is_old);
  }

  bool objects(const Call& call, std::uint32_t source) {
    require(call.arguments.size() >= 2 && call.arguments[0].number > IM_NONE && call.arguments[0].number < IM_MAX,
            "the claim names no owner");
    const InstanceOwner owner{static_cast<e_instance_mode>(call.arguments[0].number),
                              static_cast<int32>(call.arguments[1].number)};
    const int32 id = owner.instance().value_or(0);
    if (instances.count(id) > 0 && context.far_instances.count(id) == 0) return true;
    forget_old_claims();
    const bool yields = std::any_of(call.arguments.begin() + 2, call.arguments.end(),
                                    [](const Argument& earlier) { return earlier.number == context.relay.self(); });
    if (claims_.count(owner) > 0 && (yields || context.relay.self() < source)) return true;
    if (owner.instance()) passed_[{owner, source}] = gettick() + longest_claim;
    return false;
  }

  /// The position of the instance's id among the arguments.
  static std::size_t position_of_id(const std::string& command) {
    return command == "instance_enter" ? 4 : command == "instance_warpall" ? 3 : command == "instance_npcname" ? 1 : 0;
  }

  static bool is_allowed(const RelayMessage& message, const Call& call, const InstanceOwner& owner) {
    if (message.trust_class == 0 || call.command == "instance_npcname" || call.command == "getinstancevar") return true;
    return message.actor != 0 && owner.includes(actor_of(message)) && !owner.excludes(message.actor);
  }

  /// Empty for a refusal.
  std::string answer(const RelayMessage& message) {
    const Reader body(message.body);
    const auto id = body.number<int32>(1);
    const Call call = Call::decode(body.message(2));
    Writer reply;
    reply.flag(1, true);
    if (call.command == claim_command) return objects(call, message.source) ? reply.bytes() : std::string();
    s_instance_data* instance = find_instance(id);
    // A party that breaks up ends its instance on all shards at once.
    if (instance == nullptr) return call.command == "instance_destroy" ? reply.bytes() : std::string();
    if (context.far_instances.count(id) > 0 && call.command != "instance_enter") return {};
    // As with `warpparty`, a visitor takes only party members along to a volunteer.
    const bool leads_to_volunteer = context.far_instances.count(id) > 0 && !context.far_instances.at(id).is_trusted;
    if (leads_to_volunteer && message.trust_class != 0 && instance->mode != IM_PARTY) return {};
    if (!is_allowed(message, call, InstanceOwner::of(*instance))) return {};
    if (call.command == "getinstancevar") {
      require(call.arguments.size() == 1, "the request names no variable");
      Values values = read(*instance);
      erase_where(values,
                  [&](auto& value) { return value.first.substr(0, value.first.find('[')) != call.arguments[0].text; });
      add(reply, values);
    } else if (call.command == "setinstancevar") {
      const Values values = values_in(body);
      // Scripts put texts into queries and commands.
      const auto is_text = [](const auto& value) { return !value.second.text.empty(); };
      if (message.trust_class != 0 && std::any_of(values.begin(), values.end(), is_text)) return {};
      write(*instance, values);
    } else {
      const std::optional<Argument> result = run(id, call);
      if (!result) return {};
      reply.message(2, result->encode());
    }
    return reply.bytes();
  }

  std::optional<Argument> run(int32 id, const Call& call) const {
    const auto command = commands_.find(call.command);
    const std::size_t position = position_of_id(call.command);
    require(command != commands_.end(), "the command is not one for instances");
    require(position < call.arguments.size() && call.arguments[position].is_integer() &&
                call.arguments[position].number == id,
            "the command names another instance");
    for (const Argument& argument : call.arguments) {
      require(argument.is_integer() || (argument.is_text() && argument.text.size() <= longest_announcement),
              "an argument is invalid");
    }
    if (call.command == "instance_enter" && map_charid2sd(call.arguments[3].number) == nullptr) return std::nullopt;
    const Outcome outcome = command->second.run(call, block(*fake_nd).id);
    return outcome.ends_script ? std::nullopt : std::optional(outcome.result);
  }

  std::map<std::string, LocalCommand> commands_;
  /// Until when each of this shard's claims holds.
  std::map<InstanceOwner, t_tick> claims_;
  /// The same for the claims of other map-servers to which this one has not objected.
  std::map<std::pair<InstanceOwner, std::uint32_t>, t_tick> passed_;
};

}  // namespace mesh
