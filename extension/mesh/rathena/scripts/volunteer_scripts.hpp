// The scripts that class 0 continues for a volunteer, and what they give their players.
#pragma once

#include "../../pure/scripts/event_kind.hpp"
#include "../../pure/scripts/volunteer_mark.hpp"
#include "possessions.hpp"
#include "script_values.hpp"

namespace mesh {

/// While such a script is awake, all gains of its player count against the volunteer. Other hosts mark nothing.
class VolunteerScripts {
 public:
  using Mark = std::optional<VolunteerMark>;

  /// Every script that starts meanwhile gets it.
  Mark mark_of_caller;

  /// For state that a volunteer may have left on this shard.
  static VolunteerMark of_predecessor() { return {context.relay.last_volunteer()}; }

  /// Whether a script that is built with this mark must pass the checks for forgeries.
  static bool is_forged(const Mark& mark) { return mark && mark->may_be_forged && context.relay.trust_class() == 0; }

  Mark mark_of(const script_state& st) const {
    const Script* script = find_value(scripts_, st.id);
    return script != nullptr ? Mark(script->mark) : std::nullopt;
  }

  bool may_be_forged(const script_state& st) const { return is_forged(mark_of(st)); }

  /// Its gains count from the next `wake`.
  void adopt(const script_state& st, const Mark& mark) {
    if (mark && context.relay.trust_class() == 0) scripts_[st.id] = {*mark};
  }

  void wake(const script_state& st) {
    Script* script = find_value(scripts_, st.id);
    const map_session_data* sd = script != nullptr ? map_id2sd(st.rid) : nullptr;
    if (sd == nullptr) return;
    script->awake_for = st.rid;
    watch(*sd, script->mark.host);
  }

  /// The player's next packet could drop a reward, or put it into the cart.
  void rest(uint32 id) {
    if (Script* script = find_value(scripts_, id)) charge(std::exchange(script->awake_for, 0));
  }

  void ended(uint32 id) {
    rest(id);
    scripts_.erase(id);
  }

  /// The script of this timer or queued event gets the mark.
  void expect(const map_session_data& sd, const std::string& event, std::uint64_t host) {
    if (context.relay.trust_class() == 0) events_.insert({block(sd).id, {event, host}});
  }

  Mark mark_of_event(const map_session_data& sd, std::string_view event) const {
    for (auto [entry, end] = events_.equal_range(block(sd).id); entry != end; ++entry) {
      if (entry->second.name == event) return VolunteerMark{entry->second.host, false};
    }
    return std::nullopt;
  }

  void started(const script_state& st) {
    if (mark_of_caller) {
      adopt(st, mark_of_caller);
      return wake(st);
    }
    for (auto [entry, end] = events_.equal_range(st.rid); entry != end; ++entry) {
      const std::string& event = entry->second.name;
      const npc_data* npc = npc_name2id(npc_of_event(event).c_str());
      if (npc == nullptr || block(*npc).id != st.oid || !has_code(*npc)) continue;
      const std::string label = lower_case(event.substr(event.rfind(':') + 1));
      // The timer of `attachnpctimer` has this name, and runs many labels.
      const bool is_attached = label == "ontimer";
      const auto is_start = [&](auto& own) {
        return own.pos == st.pos &&
               (is_attached ? kind_of_event(own.name) == EventKind::npc_timer : lower_case(own.name) == label);
      };
      if (find_label(*npc, is_start) == nullptr) continue;
      adopt(st, VolunteerMark{entry->second.host, false});
      if (!is_attached) events_.erase(entry);
      return wake(st);
    }
  }

  /// Counts the player's gains until the end of the next round at least.
  void watch(const map_session_data& sd, std::uint64_t host) {
    auto known = players_.find(block(sd).id);
    if (known == players_.end()) known = players_.emplace(block(sd).id, Player{Possessions(sd)}).first;
    known->second.host = host;
    known->second.is_wanted = true;
  }

  void charge(int32 account) {
    Player* player = find_value(players_, account);
    const map_session_data* sd = player != nullptr ? map_id2sd(account) : nullptr;
    if (sd == nullptr) return;
    const Possessions before = std::exchange(player->possessions, Possessions(*sd));
    for (const Writer& gain : player->possessions.gains_since(before)) charge(gain, player->host);
  }

  static void charge(Writer gain, std::uint64_t host) {
    context.relay.send(Topic::restored_pickup, Destination::server(0), gain.number(17, host).bytes());
  }

  void let_leave(const map_session_data& sd) {
    charge(block(sd).id);
    players_.erase(block(sd).id);
  }

  void end_round() {
    for (const auto& [id, script] : scripts_) {
      if (Player* player = find_value(players_, script.awake_for)) player->is_wanted = true;
    }
    erase_where(players_, [this](auto& entry) {
      charge(entry.first);
      return !std::exchange(entry.second.is_wanted, false) || map_id2sd(entry.first) == nullptr;
    });
    erase_where(events_, [](auto& entry) { return map_id2sd(entry.first) == nullptr; });
  }

 private:
  struct Script {
    VolunteerMark mark;
    /// The account of its player, or 0 while it sleeps.
    int32 awake_for = 0;
  };

  struct Player {
    Possessions possessions;
    std::uint64_t host = 0;
    bool is_wanted = false;
  };

  struct Event {
    std::string name;
    std::uint64_t host;
  };

  /// By the id of the script.
  std::unordered_map<uint32, Script> scripts_;
  /// By account.
  std::map<int32, Player> players_;
  std::multimap<int32, Event> events_;
};

}  // namespace mesh
