// Suspends a script inside a command until another shard has answered.
#pragma once

#include "../hooks/wrap.hpp"

namespace mesh {

/// The character of the script's player, or 0.
inline std::uint32_t actor_in(const script_state& st) {
  const map_session_data* sd = map_id2sd(st.rid);
  return sd != nullptr ? sd->status.char_id : 0;
}

/// rAthena runs the command again when the script wakes. The command's wrapper then calls `proceed`.
class ScriptWaits {
 public:
  using Continuation = std::function<int32(script_state*)>;
  /// Wakes the script, if it still exists, and makes the continuation the rest of its command.
  using Waker = std::function<void(Continuation)>;

  bool is_waiting(const script_state* st) const { return st->state == RERUNLINE && waits_.count(st->id) > 0; }

  /// Sends a request and suspends the script. Returns false if the request could not be sent.
  bool ask(script_state* st, Topic topic, const Destination& to, std::string_view body,
           std::function<int32(script_state*, const Answers&)> rest) {
    const uint32 id = st->id;
    const std::uint64_t serial = ++last_serial_;
    const bool is_sent = relay.ask(topic, to, body, actor_in(*st), [this, id, serial, rest](const Answers& answers) {
      wake(id, serial, [rest, answers](script_state* woken) { return rest(woken, answers); });
    });
    if (is_sent) suspend(st, serial);
    return is_sent;
  }

  /// The caller must call the result from the main loop within a second.
  Waker wait(script_state* st) {
    suspend(st, ++last_serial_);
    return [this, id = st->id, serial = last_serial_](Continuation rest) { wake(id, serial, std::move(rest)); };
  }

  int32 proceed(script_state* st) {
    // A client's packet or `awake` can run the command before the answer is there.
    if (!waits_.at(st->id).rest) return SCRIPT_CMD_SUCCESS;
    const Continuation rest = std::move(waits_.extract(st->id).mapped().rest);
    st->state = RUN;
    st->sleep.tick = 0;
    return rest(st);
  }

  void ended(uint32 id) { waits_.erase(id); }

 private:
  struct Wait {
    std::uint64_t serial;
    Continuation rest = nullptr;
  };

  /// A player stays bound to the script, as during `input`, and so cannot trade or start it a second time. One attack
  /// can cause more kill events than rAthena queues for a bound player, so those wait as in `sleep2`.
  static bool keeps_player(const script_state& st) {
    const map_session_data* sd = map_id2sd(st.rid);
    if (sd == nullptr || sd->st != &st || interrupts_script(st, *sd)) return false;
    const mob_data* killed = map_id2md(sd->killedgid);
    return st.mes_active || killed == nullptr || killed->status.hp > 0 || killed->npc_event[0] == '\0';
  }

  void suspend(script_state* st, std::uint64_t serial) {
    waits_[st->id] = {serial};
    st->state = RERUNLINE;
    if (!keeps_player(*st)) st->sleep.tick = 2 * Relay::timeout;
  }

  void wake(uint32 id, std::uint64_t serial, Continuation rest) {
    const auto wait = waits_.find(id);
    if (wait == waits_.end() || wait->second.serial != serial) return;
    wait->second.rest = std::move(rest);
    auto* st = static_cast<script_state*>(idb_get(st_db, id));
    if (st->sleep.timer == INVALID_TIMER) return run_script_main(st);
    delete_timer(st->sleep.timer, run_script_timer);
    run_script_timer(INVALID_TIMER, gettick(), st->sleep.charid, reinterpret_cast<intptr_t>(st));
  }

  std::unordered_map<uint32, Wait> waits_;
  std::uint64_t last_serial_ = 0;
};

inline ScriptWaits waits;

}  // namespace mesh
