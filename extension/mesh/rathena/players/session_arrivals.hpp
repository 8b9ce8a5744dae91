// Keeps the sessions that have come in a `carry` message or a record until their players enter.
#pragma once

#include "players.hpp"
#include "session_state.hpp"

namespace mesh {

namespace carry_field {
/// The bridge adds `host` to a volunteer's message.
enum : std::uint32_t {
  session = 1,
  player,
  checks_cell,
  online_friends,
  scripts,
  author,
  output,
  receipts,
  runs,
  host
};
}  // namespace carry_field

/// Who has written the session in a `carry` message. A player who crosses again at once takes along the one that came.
namespace carry_author {
enum : std::uint32_t { sender = 1, volunteer };
}

struct Arrival {
  SessionState state;
  /// The rest of a `carry` message.
  std::string message;
  t_tick deadline;
  /// An earlier map-server was given the same message. Any record that it has left is newer.
  bool is_repeated = false;
};

class SessionArrivals {
 public:
  static Key key_of(std::uint32_t account, std::uint32_t character, std::uint32_t login_id1) {
    Key key = player_key(account, character, login_id1);
    key.map = record_group;
    return key;
  }

  static void put(const Key& key, const std::string& state, SessionSource source) {
    Writer value;
    value.element(1, state).flag(2, source == SessionSource::volunteer_shard);
    context.records.put(key, value.flag(3, source == SessionSource::volunteer_record));
  }

  void install() {
    for (const Topic topic : {Topic::session, Topic::carried_again}) {
      context.relay.on(topic, [this](const RelayMessage& message) { receive(message); });
    }
  }

  /// A volunteer's records are marked, so that a later host of class 0 does not take them for this one's.
  void restore(Restoration& restoration, bool may_be_from_volunteer) {
    for (const Key& key : context.records.keys(RecordType::player, record_group)) {
      restoration.one(key, [&](const Key&, const Reader& value) {
        SessionSource source = SessionSource::record;
        if (may_be_from_volunteer || value.flag(3)) source = SessionSource::volunteer_record;
        if (value.flag(2)) source = SessionSource::volunteer_shard;
        const SessionState state(value.bytes(1), source);
        restored_.emplace(key, Arrival{state, {}, gettick() + longest_absence});
        put(key, state.bytes(), source);
      });
    }
  }

  /// For a player who enters. A new login gets nothing, and ends what was waiting.
  std::optional<Arrival> claim(const Key& key, std::uint32_t character, bool is_changing_servers) {
    auto carried = carried_.extract(character);
    auto restored = restored_.extract(key);
    if (!is_changing_servers || (!carried && !restored)) {
      context.records.erase(key);
      return std::nullopt;
    }
    Arrival arrival = std::move(carried ? carried.mapped() : restored.mapped());
    if (arrival.is_repeated && carried && restored) prefer(std::move(restored.mapped()), arrival);
    put(key, arrival.state.bytes(), arrival.state.source());
    return arrival;
  }

  /// After an entry that has failed, or a crossing that rAthena has given up.
  void give_back(const Key& key, Arrival arrival) {
    arrival.deadline = gettick() + longest_absence;
    restored_.emplace(key, std::move(arrival));
  }

  /// The player's session has reached the bridge.
  void release(const Key& key) {
    if (restored_.erase(key) > 0) context.records.erase(key);
  }

  void expire() {
    erase_where(carried_, [&](auto& entry) { return gettick() >= entry.second.deadline; });
    erase_where(restored_, [&](auto& entry) {
      if (gettick() >= entry.second.deadline) context.records.erase(entry.first);
      return gettick() >= entry.second.deadline;
    });
  }

 private:
  static constexpr const char* record_group = "session";
  static constexpr t_tick longest_entry = 60000;

  void receive(const RelayMessage& message) {
    const bool is_repeated = message.topic == Topic::carried_again;
    require(is_repeated || message.route == Route::carry, "it is not carried by a player");
    const Reader value(message.body);
    const bool is_own = value.number(carry_field::author) == carry_author::sender;
    const bool is_trusted = is_own && (message.trust_class == 0 || message.source == context.relay.self());
    const SessionSource source = is_trusted ? SessionSource::trusted_shard : SessionSource::volunteer_shard;
    value.flag(carry_field::checks_cell);
    value.bytes(carry_field::player);
    value.bytes(carry_field::online_friends);
    value.bytes(carry_field::scripts);
    value.bytes(carry_field::output);
    value.number(carry_field::host);
    Arrival arrival{{value.bytes(carry_field::session), source}, message.body, gettick() + longest_entry, is_repeated};
    carried_.erase(message.actor);
    carried_.emplace(message.actor, std::move(arrival));
  }

  /// A record has only the session. The player's state still comes from the message, unless it has a record too.
  static void prefer(Arrival earlier, Arrival& repeated) {
    if (earlier.message.empty()) {
      const std::string_view player = Reader(repeated.message).bytes(carry_field::player);
      earlier.message = Writer().element(carry_field::player, player).bytes();
    }
    earlier.is_repeated = true;
    repeated = std::move(earlier);
  }

  /// By character.
  std::map<std::uint32_t, Arrival> carried_;
  std::map<Key, Arrival> restored_;
};

}  // namespace mesh
