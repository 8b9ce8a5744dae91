// Lets the start-up events of all map-servers act as those of one. docs/design/extension.md describes the design.
#pragma once

#include "../../pure/scripts/game_start.hpp"
#include "../scripts/compiled_script.hpp"
#include "../scripts/outlooks.hpp"

namespace mesh {

class StartUp {
 public:
  /// While a GM's or a script's command reloads scripts, whose events then begin afresh.
  bool is_forced = false;

  /// False until the shared values have arrived.
  bool is_known() const { return game_.has_value(); }
  GameStart game() const { return game_.value_or(GameStart{}); }
  void learn() { game_ = shared<GameStart>(GameStart::key); }

  /// Changes whenever start-up events may give other results. The same on all shards, and never 0.
  std::uint64_t version() const { return (context.other_shards.scripts_checksum() + (game().id << 1)) | 1; }

  /// Whether the script belongs to a start-up event that all shards run.
  static bool is_common(const script_state& st) {
    const npc_data* npc = context.other_shards.is_starting() ? map_id2nd(st.oid) : nullptr;
    return npc != nullptr && is_common(*npc);
  }

  /// Whether the script's random numbers must be the same in other map-servers.
  static bool is_seeded(const script_state& st) {
    const npc_data* npc = context.other_shards.is_starting() ? map_id2nd(st.oid) : nullptr;
    if (npc == nullptr || !has_code(*npc)) return false;
    if (is_common(*npc)) return true;
    const Steps& steps = context.outlooks.steps(*npc->u.scr.script);
    return std::any_of(steps.begin(), steps.end(), [](const Step& step) { return summons(step.command); });
  }

  static bool summons(std::string_view command) { return command == "monster" || command == "areamonster"; }
  void note_summons(const script_state& st) { events_of(st).has_summoned = true; }

  /// For the running command's draw.
  std::uint64_t next_seed(const script_state& st) {
    Events& events = events_of(st);
    if (events.seed == 0 && is_known() && !is_forced) events.seed = mark_of(caller_of(st)).seed;
    if (events.seed == 0) events.seed = round() | 1;
    return next_at(st, events.seed);
  }

  /// Call for each statement. Returns whether another map-server runs the writes of this code, or has run them.
  bool is_sql_repeated(const script_state& st) {
    const std::uint64_t code = code_of(st);
    if (events_of(st).codes.size() < StartUpMark::most_versions) events_of(st).codes.insert(code);
    if (!is_known()) return false;
    if (is_common(st) && context.relay.trust_class() != 0) return true;
    return !is_forced && mark_of(caller_of(st)).versions.count(code + game().id) > 0;
  }

  /// The same on all shards, so that home runs the statement once. 0 for a statement that needs no receipt.
  std::uint64_t next_ticket(const script_state& st) {
    return is_known() && !is_sql_repeated(st) ? next_at(st, round() + code_of(st)) | 1 : 0;
  }

  /// Call after the start-up events, or after a reload.
  void finish() {
    if (events_.empty()) return;
    for (const auto& [name, events] : std::exchange(events_, {})) {
      const npc_data* npc = npc_name2id(name.c_str());
      if (npc == nullptr || (is_common(*npc) && context.relay.trust_class() != 0)) continue;
      const StartUpMark earlier = mark_of(name);
      StartUpMark mark{{}, events.has_summoned ? events.seed : is_forced ? 0 : earlier.seed};
      for (const std::uint64_t code : events.codes) mark.versions.insert(code + game().id);
      if (mark.encoded() == earlier.encoded()) continue;
      context.shared_values.write(StartUpMark::prefix + name, mark.encoded());
    }
    counts_.clear();
    scripts_.clear();
  }

  /// So that the next forced reload differs from this one.
  static void renew_reloads() {
    if (context.relay.is_leader()) {
      context.shared_values.write(reload_key, std::to_string(rnd()) + ' ' + std::to_string(rnd()));
    }
  }

  /// The bridge lets the leader write keys that begin like this.
  static constexpr const char* reload_key = "home\tseed";

 private:
  /// Of one NPC, in the running start-up or reload.
  struct Events {
    std::set<std::uint64_t> codes;
    /// 0 until it draws.
    std::uint64_t seed = 0;
    bool has_summoned = false;
  };

  template <typename Value>
  static Value shared(const std::string& key) {
    Value value;
    try_or_report("Ignored the shared value " + key,
                  [&] { value = Value::decode(Reader(context.shared_values.get(key))); });
    return value;
  }

  static bool is_common(const npc_data& npc) {
    return context.other_shards.are_expected() &&
           (is_mapless(npc) || (block(npc).m >= 0 && OtherShards::is_template(block(npc).m)));
  }

  static StartUpMark mark_of(const std::string& name) {
    const std::string key = StartUpMark::prefix + name;
    const npc_data* npc = context.shared_values.is_from_volunteer(key) ? npc_name2id(name.c_str()) : nullptr;
    return npc != nullptr && is_common(*npc) ? StartUpMark{} : shared<StartUpMark>(key);
  }

  Events& events_of(const script_state& st) { return events_[caller_of(st)]; }

  /// Names this start of the game, or this forced reload.
  std::uint64_t round() const {
    return Fingerprint().add(game().id).add_text(is_forced ? "+" + context.shared_values.get(reload_key) : "").value();
  }

  /// Covers the NPC's code and the functions in which it stands.
  std::uint64_t code_of(const script_state& st) {
    Fingerprint code;
    for (const ScriptFrame& frame : frames_of(st)) code.add(scripts_.of(*frame.code).checksum());
    return code.value();
  }

  /// Depends on the NPC, the place in its code, and how often it has been there.
  std::uint64_t next_at(const script_state& st, std::uint64_t base) {
    Fingerprint place;
    place.add(base).add_text(caller_of(st)).add(st.pos);
    const std::uint64_t count = ++counts_[place.value()];
    return place.add(count).value();
  }

  std::optional<GameStart> game_;
  std::map<std::string, Events> events_;
  std::unordered_map<std::uint64_t, std::uint64_t> counts_;
  CompiledScripts scripts_;
};

}  // namespace mesh
