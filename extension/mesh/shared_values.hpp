// This shard's copy of the values that the bridge keeps in one order for all shards.
#pragma once

#include <chrono>

#include "relay.hpp"
#include "store.hpp"

namespace mesh {

struct SharedValue {
  /// Empty for a deleted value, which stays known so that a stale table or an OnInit does not bring it back.
  std::string value;
  /// For a value from OnInit or the `mapreg` table, the checksum of the writer's scripts. 0 for a change during play.
  std::uint64_t scripts = 0;
  /// Unix microseconds, by which a writer recognises its own write.
  std::uint64_t stamp = 0;

  /// A `$` variable's name as the writer's scripts have it. Keys are in lower case, but the `mapreg` table is not.
  std::string spelling = {};

  std::string encoded() const {
    return Writer().text(1, value).number(2, scripts).number(3, stamp).text(4, spelling).bytes();
  }

  static SharedValue decode(const Reader& body) {
    return {std::string(body.bytes(1)), body.number(2), body.number(3), body.text(4, 32)};
  }
};

/// A write takes effect here at once and stays in force until the bridge has echoed it, because whatever arrives before
/// the echo precedes it in the order. Until then a record keeps it for a successor.
class SharedValues {
 public:
  /// Told the value that the game must now have. May throw `BadRecord`.
  using Listener = std::function<void(const std::string& key, const std::string& value)>;

  struct Entry {
    SharedValue shared = {};
    /// 0 while the bridge has no value.
    std::uint32_t version = 0;
    std::uint8_t writer_class = 0;
    std::optional<SharedValue> pending = {};
  };

  static constexpr std::size_t most_deletions = 10000;
  static constexpr std::int64_t resend_interval = 5000;

  SharedValues(Relay& link, Store& store, Reports& warnings) : relay_(link), store_(store), reports_(warnings) {
    relay_.on(Topic::hello, [this](const RelayMessage&) {
      for (auto& [key, entry] : entries_) entry.version = 0;
    });
    for (const Topic topic : {Topic::variable, Topic::initial_variable}) {
      relay_.on(topic, [this](const RelayMessage& message) { receive(message); });
    }
    relay_.on(Topic::ready, [this](const RelayMessage&) { synchronise(); });
  }

  /// Gives a key its `spelling`.
  std::function<std::string(const std::string& key)> spell = [](const std::string&) { return std::string(); };

  /// Whether a write of another shard must be undone, because that shard has lost the key's lock.
  std::function<bool(const RelayMessage&)> is_fenced = [](const RelayMessage&) { return false; };

  bool has_unconfirmed() const { return !unconfirmed_.empty(); }

  /// Listens to the keys that begin with `prefix`.
  void on(std::string prefix, Listener listener) { listeners_.emplace_back(std::move(prefix), std::move(listener)); }

  /// Null if no shard has written the key.
  const Entry* find(const std::string& key) const {
    const auto found = entries_.find(key);
    return found != entries_.end() && (found->second.version != 0 || found->second.pending) ? &found->second : nullptr;
  }

  const std::string& get(const std::string& key) const {
    static const std::string nothing;
    const auto found = entries_.find(key);
    return found != entries_.end() ? current(found->second).value : nothing;
  }

  /// Whether the value that `get` returns was written by a host above class 0, other than this one.
  bool is_from_volunteer(const std::string& key) const {
    const auto found = entries_.find(key);
    return found != entries_.end() && !found->second.pending && found->second.writer_class != 0;
  }

  static const SharedValue& current(const Entry& entry) { return entry.pending ? *entry.pending : entry.shared; }

  std::vector<std::string> keys(const std::string& prefix) const {
    std::vector<std::string> found;
    for (auto it = entries_.lower_bound(prefix); it != entries_.end() && it->first.rfind(prefix, 0) == 0; ++it) {
      found.push_back(it->first);
    }
    return found;
  }

  void write(const std::string& key, const std::string& value, std::uint64_t scripts = 0) {
    if (!fits(key, value)) return;
    Entry& entry = entries_[key];
    entry.pending = {value, scripts, next_stamp(), spell(key)};
    unconfirmed_[key] = false;
    store_.put(record_key(key), Writer().text(1, entry.pending->encoded()).number(2, entry.version));
    send(key, entry);
  }

  /// Takes effect only if no shard has written the key in the meantime. Listeners hear the outcome.
  void propose(const std::string& key, const std::string& value, std::uint64_t scripts) {
    const Entry* entry = find(key);
    if (!relay_.is_ready() || !fits(key, value)) return;
    relay_.write_variable(Topic::initial_variable, key, SharedValue{value, scripts, next_stamp(), spell(key)}.encoded(),
                          entry != nullptr ? entry->version : 0);
  }

  /// Takes over a write of an earlier map-server. Returns false for a record of another kind.
  bool inherit(const Key& key, const Reader& record) {
    if (!owns(key)) return false;
    const std::string name = key.name.substr(record_prefix.size());
    entries_[name].pending = SharedValue::decode(record.message(1));
    inherited_[name] = record.number<std::uint32_t>(2);
    unconfirmed_[name] = false;
    return true;
  }

  static bool owns(const Key& key) { return key.name.rfind(record_prefix, 0) == 0; }

  /// Repeats writes that the bridge has refused or lost. The leader also forgets the oldest deletions.
  void maintain(std::int64_t now) {
    if (!relay_.is_ready() || now < next_maintenance_) return;
    next_maintenance_ = now + resend_interval;
    for (auto& [key, is_old] : unconfirmed_) {
      if (std::exchange(is_old, true)) send(key, entries_[key]);
    }
    if (relay_.is_leader() && new_deletions_ > most_deletions / 10) forget_deletions();
  }

 private:
  static constexpr std::string_view record_prefix = "unconfirmed\t";
  static constexpr std::size_t longest_key = 200;
  static constexpr std::size_t longest_value = 59000;

  static Key record_key(const std::string& key) { return {RecordType::world, {}, std::string(record_prefix) + key}; }

  bool fits(const std::string& key, const std::string& value) {
    if (key.size() <= longest_key && value.size() <= longest_value) return true;
    reports_.add("Did not share the variable " + key + ": it has more than 59,000 bytes");
    return false;
  }

  std::uint64_t next_stamp() {
    using namespace std::chrono;
    const std::uint64_t now = duration_cast<microseconds>(system_clock::now().time_since_epoch()).count();
    return last_stamp_ = std::max(now, last_stamp_ + 1);
  }

  void send(const std::string& key, const Entry& entry) {
    if (relay_.is_ready()) relay_.write_variable(Topic::variable, key, entry.pending->encoded(), entry.version);
  }

  void confirm(const std::string& key, Entry& entry) {
    entry.pending.reset();
    unconfirmed_.erase(key);
    store_.erase(record_key(key));
  }

  void receive(const RelayMessage& message) {
    require(message.route == Route::variable && message.target.find('\0') == std::string::npos, "it is no variable");
    const std::string& key = message.target;
    const SharedValue value = SharedValue::decode(Reader(message.body));
    if (message.topic == Topic::variable && is_fenced(message)) {
      reports_.add("Undid a change of " + key + " by a shard whose lock had expired");
      write(key, std::string(get(key)));
    }
    Entry& entry = entries_[key];
    entry = {value, message.body.empty() ? 0 : message.request, message.trust_class, std::move(entry.pending)};
    new_deletions_ += value.value.empty() && !message.body.empty();
    if (entry.pending && entry.pending->encoded() == message.body) return confirm(key, entry);
    if (entry.pending) return;
    if (message.body.empty()) entries_.erase(key);
    if (relay_.is_ready()) announce(key, value.value);
  }

  void synchronise() {
    // The earlier map-server's write has arrived and been overwritten, or has lost against a later one.
    for (const auto& [key, seen] : std::exchange(inherited_, {})) {
      Entry& entry = entries_[key];
      const bool is_superseded = entry.version != seen && entry.pending && entry.shared.stamp > entry.pending->stamp;
      if (is_superseded) confirm(key, entry);
    }
    for (auto& [key, is_old] : unconfirmed_) {
      is_old = false;
      send(key, entries_[key]);
    }
    for (const std::string& key : keys({})) {
      if (find(key) != nullptr) announce(key, std::string(get(key)));
    }
  }

  void announce(const std::string& key, const std::string& value) {
    for (const auto& [prefix, listener] : listeners_) {
      try {
        if (key.rfind(prefix, 0) == 0) listener(key, value);
      } catch (const BadRecord& error) {
        reports_.add("Ignored the shared variable " + key + ": " + error.what());
      }
    }
  }

  void forget_deletions() {
    new_deletions_ = 0;
    std::multimap<std::uint64_t, const std::string*, std::greater<>> newest_first;
    for (const auto& [key, entry] : entries_) {
      if (entry.version != 0 && !entry.pending && entry.shared.value.empty()) {
        newest_first.emplace(entry.shared.stamp, &key);
      }
    }
    std::size_t count = 0;
    for (const auto& [stamp, key] : newest_first) {
      if (++count > most_deletions) relay_.write_variable(Topic::initial_variable, *key, {}, entries_[*key].version);
    }
  }

  Relay& relay_;
  Store& store_;
  Reports& reports_;
  std::vector<std::pair<std::string, Listener>> listeners_;
  std::map<std::string, Entry> entries_;
  /// For each pending write, whether a maintenance has passed since it was made.
  std::map<std::string, bool> unconfirmed_;
  /// The version that the earlier map-server had seen.
  std::map<std::string, std::uint32_t> inherited_;
  std::uint64_t last_stamp_ = 0;
  std::int64_t next_maintenance_ = 0;
  std::size_t new_deletions_ = 0;
};

}  // namespace mesh
