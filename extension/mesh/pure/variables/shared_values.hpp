// This shard's copy of the values that the bridge keeps in one order for all shards.
#pragma once

#include <chrono>
#include <memory>

#include "../records/store.hpp"
#include "../relay/relay.hpp"

namespace mesh {

struct SharedValue {
  /// Empty for a deleted value, which stays known so that a stale table or an OnInit does not bring it back.
  std::string value;
  /// For a value from OnInit or the `mapreg` table, the checksum of the writer's scripts. 0 for a change during play.
  std::uint64_t scripts = 0;
  /// Unix microseconds, by which a writer recognises its own write.
  std::uint64_t stamp = 0;

  /// `spelling` is a `$` variable's name as the writer's scripts have it. Keys are in lower case, but the `mapreg` table
  /// is not.
  std::string encoded(const std::string& spelling = {}) const {
    return Writer().text(1, value).number(2, scripts).number(3, stamp).text(4, spelling).bytes();
  }

  static SharedValue decode(const Reader& body) { return {std::string(body.bytes(1)), body.number(2), body.number(3)}; }
  static std::string spelling_in(const Reader& body) { return body.text(4, 32); }
};

/// A write takes effect here at once and stays in force until the bridge has echoed it, because whatever arrives before
/// the echo precedes it in the order. Until then a record keeps it for a successor.
///
/// The values arrive before the restore, which needs them. Listeners hear nothing until the map-server plays.
class SharedValues {
 public:
  /// Told the value that the game must now have. May throw `BadRecord`.
  using Listener = std::function<void(const std::string& key, const std::string& value)>;

  struct Entry {
    SharedValue shared = {};
    /// 0 while the bridge has no value.
    std::uint32_t version = 0;
    /// Of the echo, while `shared` is this map-server's own write. Otherwise 0.
    std::uint32_t own_version = 0;
    std::uint8_t writer_class = 0;
    std::unique_ptr<SharedValue> pending = {};
  };

  static constexpr std::size_t most_deletions = 10000;
  static constexpr std::int64_t resend_interval = 5000;

  SharedValues(Relay& link, Store& store, Reports& warnings) : relay_(link), store_(store), reports_(warnings) {
    relay_.first_reader = [this](const RelayMessage& message) { return take(message); };
    relay_.on(Topic::ready, [this](const RelayMessage&) { announce_all(); });
  }

  /// Gives a key its spelling, and is told the spelling that comes with a value.
  std::function<std::string(const std::string& key)> spell = [](const std::string&) { return std::string(); };
  std::function<void(const std::string& key, const std::string& spelling)> on_spelling = [](auto&, auto&) {};

  /// Told each change of a script's variable that comes from the bridge. May throw `BadRecord`.
  std::function<void(const std::string& key, const std::string& previous, const std::string& value)> on_variable =
      [](auto&, auto&, auto&) {};

  /// A bridge has sent all its values.
  std::function<void()> on_loaded = [] {};

  /// Whether a write of another shard must be undone, because that shard has lost the key's lock.
  std::function<bool(const RelayMessage&)> is_fenced = [](const RelayMessage&) { return false; };

  bool has_unconfirmed() const { return !unconfirmed_.empty(); }

  /// Further changes should wait in the game, because each unconfirmed write is a record.
  bool is_congested() const { return unconfirmed_.size() >= most_unconfirmed; }
  /// Whether the present bridge has sent all its values.
  bool is_loaded() const { return relay_.has_hello() && has_ready_ && !awaits_pages_; }

  /// A `$`, `$@` or `.` variable, of which there can be a million.
  static bool is_variable(const std::string& key) { return key[0] == '$' || key[0] == '.'; }

  /// Listens to the keys that begin with `prefix` and are no variables.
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

  /// Calls `visit(key, entry)` for the keys with a prefix, in order and from `first` on, until it returns false. Includes
  /// assumed values.
  template <typename Visit>
  void each(const std::string& prefix, Visit visit, const std::string& first = {}) const {
    for (auto it = entries_.lower_bound(std::max(prefix, first)); it != entries_.end(); ++it) {
      if (it->first.compare(0, prefix.size(), prefix) != 0 || !visit(it->first, it->second)) return;
    }
  }

  std::vector<std::string> keys(const std::string& prefix) const {
    std::vector<std::string> found;
    each(prefix, [&](const std::string& key, const Entry&) {
      found.push_back(key);
      return true;
    });
    return found;
  }

  /// Notes what this process has for a key that no shard has written. `get` returns it, and `find` does not.
  void assume(const std::string& key, const std::string& value) {
    check_size(key, value);
    entries_[key].shared = {value};
  }

  /// Compares the number of values with the bridge's limit, where no bridge does that.
  void measure() const {
    const auto subject = [this] { return "shared variables, of which the largest is " + largest_array(); };
    if (entries_.size() > most_values) reports_.exceeded("there are more than 1,500,000 " + subject());
    reports_.measure(entries_.size(), most_values, "elements", subject);
  }

  static bool fits(const std::string& key, const std::string& value) {
    return key.size() <= longest_key && value.size() <= longest_value;
  }

  /// Returns false if the value is too large.
  bool write(const std::string& key, const std::string& value, std::uint64_t scripts = 0) {
    if (!check_size(key, value)) return false;
    Entry& entry = entries_[key];
    keep_pending(key, entry, {value, scripts, next_stamp()});
    send(key, entry);
    return true;
  }

  /// Takes effect only if no shard has written the key in the meantime. Listeners hear the outcome.
  void propose(const std::string& key, const std::string& value, std::uint64_t scripts) {
    const Entry* entry = find(key);
    if (!is_loaded() || !check_size(key, value)) return;
    relay_.write_variable(Topic::initial_variable, key, SharedValue{value, scripts, next_stamp()}.encoded(spell(key)),
                          entry != nullptr ? entry->version : 0);
  }

  /// Takes over a write of an earlier map-server. Returns false for a record of another kind.
  bool inherit(const Key& key, const Reader& record) {
    if (!owns(key)) return false;
    const std::string name = key.name.substr(record_prefix.size());
    entries_[name].pending = std::make_unique<SharedValue>(decode(name, record.message(1)));
    inherited_[name] = record.number<std::uint32_t>(2);
    unconfirmed_[name] = false;
    return true;
  }

  static bool owns(const Key& key) { return key.name.rfind(record_prefix, 0) == 0; }

  /// Repeats writes that the bridge has refused or lost. The leader also forgets the oldest deletions.
  void maintain(std::int64_t now) {
    if (!is_loaded() || now < next_maintenance_) return;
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
  static constexpr std::size_t most_values = 1500000;
  static constexpr std::size_t most_unconfirmed = 50000;
  /// The first byte of a message with pages.
  enum class Pages : char { follow, remain, end };

  static Key record_key(const std::string& key) { return {RecordType::world, {}, std::string(record_prefix) + key}; }

  bool check_size(const std::string& key, const std::string& value) {
    reports_.measure(value.size(), longest_value, "bytes", [&key] { return "the variable " + key; });
    if (!fits(key, value)) reports_.exceeded("the variable " + key + " has more than 59,000 bytes, and is not shared");
    return fits(key, value);
  }

  std::string largest_array() const {
    std::map<std::string, std::size_t> counts;
    for (const auto& [key, entry] : entries_) ++counts[key.substr(0, key.find('['))];
    return largest_of(counts);
  }

  SharedValue decode(const std::string& key, const Reader& body) {
    SharedValue value = SharedValue::decode(body);
    on_spelling(key, SharedValue::spelling_in(body));
    return value;
  }

  std::uint64_t next_stamp() {
    using namespace std::chrono;
    const std::uint64_t now = duration_cast<microseconds>(system_clock::now().time_since_epoch()).count();
    return last_stamp_ = std::max(now, last_stamp_ + 1);
  }

  void send(const std::string& key, const Entry& entry) {
    if (is_loaded()) relay_.write_variable(Topic::variable, key, entry.pending->encoded(spell(key)), entry.version);
  }

  void keep_pending(const std::string& key, Entry& entry, SharedValue value) {
    entry.pending = std::make_unique<SharedValue>(std::move(value));
    unconfirmed_[key] = false;
    store_.put(record_key(key), Writer().text(1, entry.pending->encoded(spell(key))).number(2, entry.version));
  }

  void confirm(const std::string& key, Entry& entry) {
    entry.pending.reset();
    unconfirmed_.erase(key);
    store_.erase(record_key(key));
  }

  /// Returns whether the message concerns no other handler, or not yet.
  bool take(const RelayMessage& message) {
    if (message.topic == Topic::hello) {
      for (const auto& write : unconfirmed_) inherited_.try_emplace(write.first, entries_[write.first].version);
      for (auto& [key, entry] : entries_) entry.version = 0;
      has_ready_ = awaits_pages_ = holds_ready_ = false;
    } else if (message.topic == Topic::ready) {
      has_ready_ = true;
      // Before the restore, the queue keeps the message long enough, and in its place.
      holds_ready_ = awaits_pages_ && relay_.is_open();
      if (is_loaded()) finish_loading();
      return holds_ready_;
    } else if (message.topic == Topic::variable_pages) {
      receive_pages(message.body);
      return true;
    } else if (message.route == Route::variable) {
      if (message.topic == Topic::variable && is_fenced(message)) {
        reports_.add("Undid a change of " + message.target + " by a shard whose lock had expired");
        write(message.target, std::string(get(message.target)));
      }
      receive(message.target, message.body, message.request, message.trust_class);
      return true;
    }
    return false;
  }

  /// An item is {key length 1, key, version 4, topic 1, class 1, value length 2, value}.
  void receive_pages(std::string_view bytes) {
    const auto next = [&bytes](std::size_t count) {
      require(count <= bytes.size(), "a page of variables is cut short");
      return std::exchange(bytes, bytes.substr(count)).substr(0, count);
    };
    const auto byte = [&next]() -> std::size_t { return static_cast<std::uint8_t>(next(1).front()); };
    const auto state = static_cast<Pages>(byte());
    // The bridge prepares its answer while this one is read.
    if (state == Pages::remain) relay_.write_variable(Topic::variable_pages, {}, {}, 0);
    while (!bytes.empty()) {
      const std::string key(next(byte()));
      const std::uint32_t version = read_little_endian(next(4));
      const auto writer_class = static_cast<std::uint8_t>(next(2).back());
      const std::size_t low = byte();
      const std::string_view body = next(low | byte() << 8);
      guarded(key, [&] { receive(key, body, version, writer_class); });
    }
    const bool was_loaded = is_loaded();
    awaits_pages_ = state != Pages::end;
    if (is_loaded() && !was_loaded) finish_loading();
  }

  void receive(const std::string& key, std::string_view body, std::uint32_t version, std::uint8_t writer_class) {
    require(key.find('\0') == std::string::npos, "it is no variable");
    SharedValue value = decode(key, Reader(body));
    Entry& entry = entries_[key];
    const SharedValue previous = std::exchange(entry.shared, std::move(value));
    entry.version = body.empty() ? 0 : version;
    entry.writer_class = writer_class;
    new_deletions_ += entry.shared.value.empty() && !body.empty();
    // A bridge echoes a write before it has stored it, so its successor can have an earlier value.
    const bool is_lost = version < std::exchange(entry.own_version, 0) && entry.shared.stamp < previous.stamp;
    if (is_lost && !is_loaded() && !entry.pending) {
      keep_pending(key, entry, previous);
      inherited_[key] = entry.version;
    }
    if (entry.pending) {
      if (entry.pending->stamp != entry.shared.stamp || entry.pending->value != entry.shared.value) return;
      entry.own_version = version;
      return confirm(key, entry);
    }
    if (body.empty()) entries_.erase(key);
    if (relay_.is_open()) announce_change(key, previous.value);
  }

  void announce_change(const std::string& key, const std::string& previous) {
    const std::string value = get(key);
    if (!is_variable(key)) {
      if (relay_.is_ready()) announce(key, value);
    } else if (value != previous) {
      guarded(key, [&] { on_variable(key, previous, value); });
    }
  }

  void finish_loading() {
    // A write from before `hello` has arrived and been overwritten, or has lost against a later one.
    for (const auto& [key, seen] : std::exchange(inherited_, {})) {
      Entry& entry = entries_[key];
      if (entry.version == seen || !entry.pending || entry.shared.stamp <= entry.pending->stamp) continue;
      const std::string previous = entry.pending->value;
      confirm(key, entry);
      if (relay_.is_open()) announce_change(key, previous);
    }
    for (auto& [key, is_old] : unconfirmed_) {
      is_old = false;
      send(key, entries_[key]);
    }
    on_loaded();
    if (std::exchange(holds_ready_, false)) relay_.queue({Topic::ready, Route::server, 0, 0, 0, 0, 0, 0, {}, {}, {}});
  }

  void announce_all() {
    std::vector<std::string> others;
    each({}, [&](const std::string& key, const Entry&) {
      if (!is_variable(key)) others.push_back(key);
      return true;
    });
    for (const std::string& key : others) {
      if (find(key) != nullptr) announce(key, std::string(get(key)));
    }
  }

  void announce(const std::string& key, const std::string& value) {
    for (const auto& [prefix, listener] : listeners_) {
      if (key.rfind(prefix, 0) == 0) guarded(key, [&, &listener = listener] { listener(key, value); });
    }
  }

  template <typename Action>
  void guarded(const std::string& key, Action action) {
    try {
      action();
    } catch (const BadRecord& error) {
      reports_.add("Ignored the shared variable " + key + ": " + error.what());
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
      if (++count <= most_deletions) continue;
      // The rest follows at the next maintenance.
      if (count > most_deletions + most_unconfirmed) {
        ++new_deletions_;
      } else {
        relay_.write_variable(Topic::initial_variable, *key, {}, entries_[*key].version);
      }
    }
  }

  Relay& relay_;
  Store& store_;
  Reports& reports_;
  std::vector<std::pair<std::string, Listener>> listeners_;
  std::map<std::string, Entry> entries_;
  /// For each pending write, whether a maintenance has passed since it was made.
  std::map<std::string, bool> unconfirmed_;
  /// For each write that is from before `hello` or from an earlier map-server, the version that its writer had seen.
  std::map<std::string, std::uint32_t> inherited_;
  std::uint64_t last_stamp_ = 0;
  std::int64_t next_maintenance_ = 0;
  std::size_t new_deletions_ = 0;
  /// What the present bridge has sent.
  bool has_ready_ = false;
  bool awaits_pages_ = false;
  /// The handlers get `ready` after the last page.
  bool holds_ready_ = false;
};

}  // namespace mesh
