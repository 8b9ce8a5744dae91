// Tells a shard what has happened to the NPCs without a map and to the bound `@` commands while it was away.
#pragma once

#include "../npcs/guest_npcs.hpp"
#include "../script_state/script_parts.hpp"
#include "../scripts/call_arguments.hpp"

namespace mesh {

/// Such calls reach only the shards that serve. A class 0 leader shares their results. A map-server that starts applies
/// those which its shard has not seen.
class CommonNpcs : public Module {
 public:
  explicit CommonNpcs(ScriptParts& scripts) : scripts_(scripts) {}

  void install() override {
    commands_ = local_commands({"bindatcmd", "unbindatcmd", "enablenpc", "disablenpc", "unloadnpc", "npcshopitem",
                                "npcshopadditem", "npcshopdelitem", "npcshopupdate"});
    for (const auto& command : commands_) {
      const char* name = command.first.c_str();
      before_script_commands({name}, [this, binds = strstr(name, "bind") != nullptr](script_state* st) {
        if (context.other_shards.is_starting() || !context.other_shards.are_expected()) return;
        const std::string operand = argument_count(st) > 0 ? script_getstr(st, 2) : caller_of(*st);
        binds ? watch_command(operand) : watch_npc(operand.c_str());
      });
    }
    wrap_at_commands({"shownpc", "hidenpc", "unloadnpc"}, [this](const AtCall& call) {
      if (call.text != nullptr && !context.other_shards.is_starting() && context.other_shards.are_expected()) {
        watch_npc(call.text);
      }
      return call.run();
    });
    context.shared_values.on(prefix, [this](const std::string& key, const std::string& value) { receive(key, value); });
    context.relay.on(Topic::ready, [this](const RelayMessage&) { has_caught_up_ = true; });
  }

  void restore(Phase, Restoration&) override { has_unchecked_records_ = scripts_.may_be_from_volunteer(); }

  void scan(const Budget&) override {
    if (!context.relay.is_ready() || !context.relay.is_leader() || context.relay.trust_class() != 0) return;
    if (!std::exchange(is_touched_, false) && gettick() < next_comparison_) return;
    next_comparison_ = gettick() + comparison_interval;
    for (const std::string& key : watched_) {
      const std::string state = state_of(key);
      if (state != context.shared_values.get(key)) share(key, state);
    }
  }

  /// A reload ends these changes on every shard.
  void after_reload() override {
    for (const std::string& key : std::exchange(watched_, {})) {
      if (context.relay.is_leader() && context.relay.trust_class() == 0) share(key, {});
    }
  }

 private:
  static constexpr const char* prefix = "common\t";
  static constexpr const char* npc_prefix = "common\tnpc\t";
  static constexpr const char* command_prefix = "common\tcommand\t";
  static constexpr t_tick comparison_interval = 2000;

  enum Field : std::uint32_t { scripts = 1, is_gone, is_disabled, goods, event, level, other_level };

  static Key seen_key(const std::string& key) { return {RecordType::world, {}, key}; }

  /// Returns whether the shard has seen this value before.
  static bool note_seen(const std::string& key, const std::string& value) {
    const SharedValues::Entry* entry = context.shared_values.find(key);
    const std::string stamp = entry != nullptr ? Writer().number(1, SharedValues::current(*entry).stamp).bytes() : "";
    const std::string* seen = context.records.find(seen_key(key));
    const bool is_known = seen != nullptr && *seen == stamp;
    value.empty() ? context.records.erase(seen_key(key)) : void(context.records.put(seen_key(key), stamp));
    return is_known;
  }

  static void share(const std::string& key, const std::string& value) {
    context.shared_values.write(key, value);
    note_seen(key, value);
  }

  void watch_npc(const char* name) {
    const npc_data* npc = npc_name2id(name);
    if (npc == nullptr || !is_mapless(*npc)) return;
    watched_.insert(npc_prefix + std::string(npc->exname));
    is_touched_ = true;
  }

  void watch_command(const std::string& name) {
    const bool has_symbol = !name.empty() && (name[0] == atcommand_symbol || name[0] == charcommand_symbol);
    if (name.size() >= sizeof atcmd_binding_data::command) return;
    watched_.insert(command_prefix + name.substr(has_symbol));
    is_touched_ = true;
  }

  static std::string state_of(const std::string& key) {
    Writer state;
    state.number(scripts, context.other_shards.scripts_checksum());
    if (begins_with(key, command_prefix)) {
      const atcmd_binding_data* binding = get_atcommandbind_byname(key.c_str() + strlen(command_prefix));
      if (binding == nullptr) return state.flag(is_gone, true).bytes();
      return state.text(event, binding->npc_event)
          .integer(level, binding->level)
          .integer(other_level, binding->level2)
          .bytes();
    }
    const npc_data* npc = npc_name2id(key.c_str() + strlen(npc_prefix));
    if (npc == nullptr) return state.flag(is_gone, true).bytes();
    if (has_plain_goods(*npc)) state.element(goods, encode_goods(*npc));
    return state.flag(is_disabled, npc->is_invisible).bytes();
  }

  void receive(const std::string& key, const std::string& value) {
    require(begins_with(key, npc_prefix) || begins_with(key, command_prefix), "it names no NPC or command");
    require(!context.shared_values.is_from_volunteer(key), "only class 0 may write it");
    // Class 0 may have refused other records of the volunteer that says it has seen the value.
    const bool is_known = note_seen(key, value) && !(has_unchecked_records_ && context.relay.trust_class() == 0);
    if (value.empty()) return;
    watched_.insert(key);
    const Reader state(value);
    const bool has_same_scripts = state.number(scripts) == context.other_shards.scripts_checksum();
    if (has_caught_up_ || is_known || !has_same_scripts || value == state_of(key)) return;
    if (begins_with(key, command_prefix)) return bind(key.substr(strlen(command_prefix)), state);
    npc_data* npc = npc_name2id(key.c_str() + strlen(npc_prefix));
    if (npc != nullptr && is_mapless(*npc)) change(*npc, state);
  }

  void bind(const std::string& name, const Reader& state) const {
    if (state.flag(is_gone)) return run("unbindatcmd", {Argument::of(name)});
    const std::string target = state.text(event, EVENT_NAME_LENGTH - 1);
    context.guests.load(npc_of_event(target));
    context.guests.want(target);
    run("bindatcmd", {Argument::of(name), Argument::of(target), Argument::of(state.integer<int32>(level)),
                      Argument::of(state.integer<int32>(other_level))});
  }

  void change(npc_data& npc, const Reader& state) const {
    const Argument name = Argument::of(npc.exname);
    if (state.flag(is_gone)) return run("unloadnpc", {name});
    if (state.flag(is_disabled) != npc.is_invisible) run(npc.is_invisible ? "enablenpc" : "disablenpc", {name});
    if (!state.has(goods) || !has_plain_goods(npc)) return;
    const Goods list = decode_goods(state.message(goods), npc);
    std::vector<npc_data*> duplicates;
    each_npc([&](npc_data& other) {
      if (other.src_id == block(npc).id) duplicates.push_back(&other);
    });
    scripts_.touch(npc);
    set_goods(npc, list, duplicates);
  }

  void run(const char* name, std::vector<Argument> arguments) const {
    const auto command = commands_.find(name);
    require(command != commands_.end(), "this rAthena lacks a command");
    command->second.run({name, {}, std::move(arguments)}, block(*fake_nd).id);
  }

  ScriptParts& scripts_;
  std::map<std::string, LocalCommand> commands_;
  /// The keys of what has changed during play.
  std::set<std::string> watched_;
  t_tick next_comparison_ = 0;
  bool is_touched_ = false;
  bool has_caught_up_ = false;
  bool has_unchecked_records_ = false;
};

}  // namespace mesh
