// Every shard runs the start-up events of NPCs without a map. With the same random numbers, they act as one event.
#pragma once

#include "../../pure/scripts/script_outlook.hpp"
#include "../access/seeded_draw.hpp"
#include "../scripts/other_shards.hpp"

namespace mesh {

/// A draw depends on the scripts, the NPC, the place in its code, and how often that place has drawn. A reload of
/// unchanged scripts also takes a number that the leader renews afterwards.
class StartUpDraws : public Module {
 public:
  void install() override {
    context.common_seed = [this](const script_state& st) { return next_seed(st); };
    const auto draw = [this](ScriptCommand original, script_state* st) {
      return is_common_start_up(*st) ? draw_with_seed(next_seed(*st), original, st) : original(st);
    };
    wrap_script_commands(Outlook::drawing_commands, draw);
    wrap_script_command("getfreecell", draw);
    // Each shard shows its own players what such an event broadcasts.
    wrap_script_commands({"atcommand", "charcommand", "useatcmd"}, [this](ScriptCommand original, script_state* st) {
      const ScopedValue repeated(is_repeated_everywhere_, is_common_start_up(*st));
      return original(st);
    });
    context.relay.on(Topic::ready, [](const RelayMessage&) {
      if (context.shared_values.find(seed_key) == nullptr) renew_seed();
    });
  }

  void before_timers(std::int64_t) override {
    if (context.other_shards.is_starting()) return;
    if (!draws_.empty() && scripts_ == context.other_shards.scripts_checksum()) renew_seed();
    draws_.clear();
    scripts_ = context.other_shards.scripts_checksum();
  }

  void sent_frame(Frame& frame) override {
    if (is_repeated_everywhere_ && frame.command() == broadcast) frame.truncate(0);
  }

  /// Whether the script belongs to a start-up event that all shards run.
  static bool is_common_start_up(const script_state& st) {
    const npc_data* npc =
        context.other_shards.is_starting() && context.other_shards.are_expected() ? map_id2nd(st.oid) : nullptr;
    return npc != nullptr && (is_mapless(*npc) || (block(*npc).m >= 0 && OtherShards::is_template(block(*npc).m)));
  }

 private:
  /// The bridge lets the leader write keys that begin like this.
  static constexpr const char* seed_key = "home\tseed";
  static constexpr std::uint16_t broadcast = 0x3000;

  static void renew_seed() {
    if (context.relay.is_leader()) {
      context.shared_values.write(seed_key, std::to_string(rnd()) + ' ' + std::to_string(rnd()));
    }
  }

  std::uint64_t next_seed(const script_state& st) {
    Fingerprint place;
    place.add(context.other_shards.scripts_checksum()).add_text(caller_of(st)).add(st.pos);
    // A deploy reaches the shards at different times, and standbys draw before they know any shared value.
    if (scripts_ == context.other_shards.scripts_checksum()) place.add_text(context.shared_values.get(seed_key));
    const std::uint64_t count = ++draws_[place.value()];
    return place.add(count).value();
  }

  /// Of the running start-up or reload.
  std::unordered_map<std::uint64_t, std::uint64_t> draws_;
  /// The checksum of the scripts before it. 0 at the start of the process.
  std::uint64_t scripts_ = 0;
  bool is_repeated_everywhere_ = false;
};

}  // namespace mesh
