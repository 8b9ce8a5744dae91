// Copies of other shards' NPCs, so that their events can run with a player of this shard.
#pragma once

#include "../../pure/relay/sent_calls.hpp"
#include "../variables/shared_variables.hpp"

namespace mesh {

/// A guest has no map. It is compiled from this host's own script files, and shares the `.` variables of the NPC.
class GuestNpcs {
 public:
  /// rAthena runs these for every NPC that has them, so the original has run them too.
  static bool is_run_for_all(const std::string& label) {
    for (const char* start : {"oninit", "oninterifinit", "onagitinit", "onagitstart", "onagitend"}) {
      if (begins_with(label, start)) return true;
    }
    return false;
  }

  /// Gives a new guest the variables of its original.
  static void prepare(npc_data& npc) {
    npc.is_invisible = false;
    if (has_code(npc)) {
      // The modules that keep script state learn of an NPC when one of its scripts starts.
      context.guest_ids.erase(block(npc).id);
      script_free_state(script_alloc_state(npc.u.scr.script, 0, 0, block(npc).id));
    }
    context.guest_ids.insert(block(npc).id);
    context.shared_variables->fill(npc);
  }

  void install() {
    context.relay.serve(Topic::export_npc, [](const RelayMessage& message) {
      const npc_data* npc = npc_name2id(Reader(message.body).text(1, NPC_NAME_LENGTH).c_str());
      if (npc != nullptr) context.shared_variables->export_npc(*npc);
      return std::string();
    });
  }

  /// Whether an NPC, or the NPC of an event, is on another shard and has no complete copy here.
  bool is_needed(const std::string& event) const {
    const npc_data* npc = npc_name2id(npc_of_event(event).c_str());
    if (npc != nullptr && !is_guest(*npc)) return false;
    const NpcDefinition* definition = context.other_shards.foreign_npc(npc_of_event(event));
    return definition != nullptr && (npc == nullptr || !has_variables(*definition));
  }

  /// Asks the original's shard to share its variables. Nothing if it does already.
  static std::optional<SentCall> request_for_variables(const std::string& event) {
    const NpcDefinition& definition = *context.other_shards.foreign_npc(npc_of_event(event));
    if (has_variables(definition)) return std::nullopt;
    const NpcDefinition& original = context.other_shards.npcs().original_of(definition);
    return SentCall{Topic::export_npc, Destination::map(original.map), Writer().text(1, original.name).bytes(), 0,
                    false};
  }

  /// Loads the copy soon, if one is needed.
  void want(const std::string& event) {
    if (!is_needed(event)) return;
    const std::string name = npc_of_event(event);
    if (!playing()) return static_cast<void>(wanted_at_start_.insert(name));
    if (const auto request = request_for_variables(name))
      context.relay.send(request->topic, request->to, request->body);
    run_later(0, [this, name] { load(name); });
  }

  /// Call outside scripts: rAthena may be walking the table of events that this changes.
  npc_data* load(const std::string& name) {
    if (npc_data* npc = npc_name2id(name.c_str())) return npc;
    const NpcDefinition* definition = context.other_shards.foreign_npc(name);
    if (definition == nullptr) return nullptr;
    try {
      const NpcDefinition& original = context.other_shards.npcs().original_of(*definition);
      require(original.can_copy, "it is a warp or a market");
      if (&original != definition) require(load(definition->source) != nullptr, "its source is missing");
      load_script_text("-\t" + context.other_shards.text_of(*definition) + "\n");
      npc_data* npc = npc_name2id(name.c_str());
      require(npc != nullptr, "it does not compile");
      adopt(*npc);
      return npc;
    } catch (const BadRecord& error) {
      report("Cannot use the NPC '" + name + "' of another shard: " + error.what());
      return nullptr;
    }
  }

  /// Before the records of NPCs, monsters and scripts that may refer to guests.
  void restore(Restoration& restoration) {
    for (const Key& key : context.records.keys_named(RecordType::world, record_prefix)) {
      restoration.one(key, [&](const Key&, const Reader&) {
        const npc_data* npc = load(key.name.substr(record_prefix.size()));
        if (npc == nullptr || !is_guest(*npc)) context.records.erase(key);
      });
    }
    for (const std::string& name : wanted_at_start_) load(name);
    load_for_player_events();
  }

  /// rAthena runs OnPCLoginEvent and its relatives for players on any map, wherever the NPC stands.
  void load_for_player_events() {
    const NpcIndex& index = context.other_shards.npcs();
    for (std::size_t number = 0; number < index.size() && context.other_shards.exist(); ++number) {
      const NpcDefinition& definition = *index.at(number);
      if (index.original_of(definition).has_player_events) load(definition.name);
    }
    if (!context.guest_ids.empty()) npc_read_event_script();
  }

  /// Asks again for the variables of guests whose shard has been away.
  void complete() {
    for (const int32 id : std::unordered_set<int32>(context.guest_ids)) {
      const npc_data* npc = map_id2nd(id);
      if (npc != nullptr && is_needed(npc->exname)) want(npc->exname);
    }
  }

  /// `@reloadscript` has unloaded them.
  void forget_all() {
    for (const int32 id : std::unordered_set<int32>(context.guest_ids)) {
      if (map_id2nd(id) == nullptr) context.guest_ids.erase(id);
    }
    for (const Key& key : context.records.keys_named(RecordType::world, record_prefix)) context.records.erase(key);
  }

 private:
  static constexpr std::string_view record_prefix = "guest\t";

  static bool has_variables(const NpcDefinition& definition) {
    const NpcDefinition& original = context.other_shards.npcs().original_of(definition);
    return !OtherShards::foreign_map(original.map) || context.shared_variables->is_exported(original.name);
  }

  static void adopt(npc_data& npc) {
    prepare(npc);
    context.records.put({RecordType::world, {}, std::string(record_prefix) + npc.exname}, Writer().flag(1, true));
  }

  std::set<std::string> wanted_at_start_;
};

}  // namespace mesh
