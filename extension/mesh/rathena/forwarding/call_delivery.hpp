// The module that tells `SentCalls` where its receivers are, and restores calls and receipts.
#pragma once

#include "../../pure/relay/call_receipts.hpp"
#include "../runs/script_waits.hpp"
#include "../script_state/script_parts.hpp"
#include "../travel/remote_maps.hpp"

namespace mesh {

class CallDelivery : public Module {
 public:
  explicit CallDelivery(const ScriptParts& scripts) : scripts_(scripts) {}

  void install() override {
    context.calls.receivers_of = [this](const Destination& to) { return receivers_of(to); };
    context.calls.on_missed = [](const SentCall& call) { report_miss(call.npc, call.command, call.target); };
    context.relay.locate = locate;
    context.receipts.is_running = [](std::uint64_t call) { return context.suspended_runs.has_event_of(call); };
    // `RemoteMaps` is installed earlier, so it has seen the message.
    for (const Topic topic : {Topic::map_rules, Topic::ready}) {
      context.relay.on(topic, [this](const RelayMessage&) { follow_shards(); });
    }
  }

  /// Before the waiting runs.
  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::items) return;
    std::random_device random;
    context.receipts.tick(unix_now());
    context.receipts.restore(restoration);
    context.calls.restore(restoration, Fingerprint().add(random(), random()).value(),
                          !scripts_.may_be_from_volunteer());
  }

  bool before_commit() override {
    if (!playing()) return false;
    context.calls.tick(gettick());
    context.receipts.tick(unix_now());
    return false;
  }

  /// Class 0 does not repeat a volunteer's calls.
  bool delays_exit() override { return context.relay.trust_class() != 0 && context.calls.has_attempts(); }

 private:
  /// An NPC from `@loadnpc` is not in the index, and so has no line.
  static std::string locate(const std::string& name) {
    const npc_data* npc = npc_name2id(name.c_str());
    const NpcIndex& index = context.other_shards.npcs();
    const NpcDefinition* definition = index.find(name);
    if (definition == nullptr) return npc != nullptr && npc->path != nullptr ? npc->path : "";
    const NpcDefinition& code = index.original_of(*definition);
    return context.other_shards.file_of(code) + ':' + std::to_string(code.line);
  }

  using Receivers = SentCalls::Receivers;

  static bool is_away(uint16 index) {
    const std::string name = mapindex_id2name(index);
    return find_map(name) == nullptr && !RemoteMaps::is_served(name);
  }

  void follow_shards() {
    all_ = {RemoteMaps::servers(), std::none_of(context.other_maps.begin(), context.other_maps.end(), &is_away)};
    context.calls.follow([](std::uint32_t server) { return RemoteMaps::is_serving(server); });
  }

  Receivers receivers_of(const Destination& to) const {
    const auto only = [](std::uint32_t server) { return Receivers{{{{}, server}}}; };
    if (to.route == Route::all) return all_;
    if (to.route == Route::character) {
      const std::uint32_t character = read_little_endian(to.target);
      const RemotePlayer* player = context.directory.find_character(character);
      if (player != nullptr) return only(RemoteMaps::is_serving(player->server) ? player->server : 0);
      return map_charid2sd(character) != nullptr ? only(0) : Receivers();
    }
    if (find_map(to.target) != nullptr) return only(0);
    if (const std::uint32_t server = RemoteMaps::server_of(to.target)) return only(server);
    return {{}, !is_listed_elsewhere(mapindex_name2idx(to.target.c_str(), nullptr))};
  }

  const ScriptParts& scripts_;
  Receivers all_{{}, false};
};

}  // namespace mesh
