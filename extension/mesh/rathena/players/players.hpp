// Keeps a record for each player, and gives it back when the same login re-enters after a failover.
#pragma once

#include "../../pure/base/roster.hpp"
#include "../../pure/base/turn.hpp"
#include "../../pure/players/player_key.hpp"
#include "player_state.hpp"

namespace mesh {

class Players : public Module {
 public:
  void restore(Phase phase, Restoration& restoration) override {
    if (phase != Phase::players) return;
    restoration.each(RecordType::player, [&](const Key& key, const Reader& value) {
      if (key.map.empty()) unclaimed_.emplace(key, PlayerState(value));
    });
    claim_deadline_ = gettick() + longest_absence;
  }

  /// The state that has come with a crossing, straight after the entry frame.
  void offer(map_session_data& sd, const Reader& state) {
    unclaimed_.insert_or_assign(key_of(sd), PlayerState(state)).first->second.return_to_instance(sd);
    claim_deadline_ = gettick() + longest_absence;
  }

  bool has_state_for(const map_session_data& sd) const { return unclaimed_.count(key_of(sd)) > 0; }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::statuses) return;
    map_session_data* sd = map_id2sd(frame.u32(4));
    const Presence* found = present_.find(frame.u32(4));
    if (sd == nullptr || found == nullptr || sd->state.pc_loaded) return;
    const Presence& presence = *found;
    if (const auto state = unclaimed_.extract(presence.key); state && presence.is_returning) {
      state.mapped().apply(*sd);
      // The char-server's list is from the last logout.
      frame.set(status_count, 0, 2);
    }
    // rAthena relies on the character list for these, and the client may have seen changes that a crash lost.
    if (presence.is_returning) {
      for (const _sp value : {SP_ZENY, SP_BASELEVEL, SP_JOBLEVEL, SP_HP, SP_SP}) clif_updatestatus(either(*sd), value);
    }
    changed_.push_back(frame.u32(4));
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() != command::entry_accepted) return;
    map_session_data* sd = find_player(frame.u32(4));
    if (sd == nullptr || sd->state.active) return;
    const bool is_changing_servers = frame.u8(24) != 0;
    const Presence& presence = begin_stay(*sd, is_changing_servers || is_clientless(*sd));
    const auto state = unclaimed_.find(presence.key);
    if (state != unclaimed_.end() && presence.is_returning) state->second.return_to_instance(*sd);
  }

  void sent_frame(Frame& frame) override {
    // A fork's bot may have no entry frame.
    if (const map_session_data* sd = entering_player(frame); sd != nullptr && is_clientless(*sd)) begin_stay(*sd, true);
    if (Presence* saved = frame.command() == command::save_character ? present_.find(frame.u32(4)) : nullptr) {
      changed_.push_back(frame.u32(4));
      saved->turn.postpone(scans_);
    }
    if (frame.command() != command::save_statuses) return;
    // This list would erase the true one, which the node may have sent just as the client has left.
    if (const map_session_data* sd = map_id2sd(frame.u32(4)); sd != nullptr && !sd->state.pc_loaded) frame.truncate(0);
    if (is_sealing_) remove_statuses_that_end_at_logout(frame);
  }

  /// A record changes with its character's save, so a used potion and its effect are kept together or not at all.
  void checkpoint() override {
    for (const std::uint32_t account : std::exchange(changed_, {})) record(account);
  }

  void scan(const Budget&) override {
    ++scans_;
    for (auto& [account, presence] : present_) {
      // Counts are compared five times a second, and whole records when they are two seconds old.
      const bool is_due = presence.turn.take(scans_, account);
      if (!is_due && (scans_ + account) % 2 != 0) continue;
      const map_session_data* sd = is_due ? nullptr : map_id2sd(account);
      if (sd == nullptr || PlayerState::counts(*sd) != presence.counts) changed_.push_back(account);
    }
    if (unclaimed_.empty() || gettick() < claim_deadline_) return;
    for (const auto& entry : std::exchange(unclaimed_, {})) context.records.erase(entry.first);
  }

  /// A player may log in again instead of re-entering, so the char-server also gets what it would get at a logout.
  void seal() override {
    is_sealing_ = true;
    for (const auto& entry : present_) {
      changed_.push_back(entry.first);
      map_session_data* sd = map_id2sd(entry.first);
      if (sd == nullptr || !sd->state.pc_loaded) continue;
      chrif_save_scdata(sd);
      chrif_skillcooldown_save(either(*sd));
    }
    checkpoint();
  }

 private:
  static constexpr std::uint32_t turns = 20;
  static constexpr std::size_t status_count = 12;
  static constexpr std::size_t status_list = 14;

  struct Presence {
    Key key;
    /// False for a new login.
    bool is_returning = false;
    std::uint64_t counts = 0;
    Turn<turns> turn = {};
  };

  /// A shop without a client re-enters without its login.
  static Key key_of(const map_session_data& sd) {
    return player_key(sd.status.account_id, sd.status.char_id, sd.state.autotrade ? 0 : sd.login_id1);
  }

  const Presence& begin_stay(const map_session_data& sd, bool is_returning) {
    forget(sd.status.account_id);
    return present_.put(sd.status.account_id, {key_of(sd), is_returning});
  }

  void record(std::uint32_t account) {
    Presence* presence = present_.find(account);
    if (presence == nullptr) return;
    map_session_data* sd = map_id2sd(account);
    if (sd == nullptr) {
      const auth_node* node = chrif_search(account);
      if (node == nullptr || node->state != ST_LOGIN) forget(account);
      return;
    }
    if (!sd->state.pc_loaded) return;
    presence->counts = PlayerState::counts(*sd);
    Key& key = presence->key;
    if (sd->state.autotrade && !(key == key_of(*sd))) context.records.erase(std::exchange(key, key_of(*sd)));
    // A dead character cannot open its shop again.
    if (sd->state.autotrade && pc_isdead(sd)) return context.records.erase(key);
    context.records.put(key, PlayerState::encode(*sd));
  }

  /// An entry that failed before it claimed its record leaves the record for the next attempt.
  void forget(std::uint32_t account) {
    const Presence* presence = present_.find(account);
    if (presence != nullptr && unclaimed_.count(presence->key) == 0) context.records.erase(presence->key);
    present_.erase(account);
  }

  static void remove_statuses_that_end_at_logout(Frame& frame) {
    std::size_t end = status_list;
    status_change_data saved;
    for (std::size_t start = status_list; start + sizeof saved <= frame.size(); start += sizeof saved) {
      memcpy(&saved, frame.data() + start, sizeof saved);
      const auto definition = status_db.find(saved.type);
      if (definition == nullptr || !StatusRules::of(saved.type).stands_alone || definition->flag[SCF_NOSAVE]) continue;
      if (definition->flag[SCF_NOSAVEINFINITE] && (saved.val4 > 0 || saved.tick == INFINITE_TICK)) continue;
      memcpy(frame.data() + end, &saved, sizeof saved);
      end += sizeof saved;
    }
    frame.set(2, end, 2);
    frame.set(status_count, (end - status_list) / sizeof saved, 2);
    frame.truncate(end);
  }

  std::map<Key, PlayerState> unclaimed_;
  t_tick claim_deadline_ = 0;
  Roster<Presence> present_;
  std::vector<std::uint32_t> changed_;
  std::uint64_t scans_ = 0;
  bool is_sealing_ = false;
};

}  // namespace mesh
