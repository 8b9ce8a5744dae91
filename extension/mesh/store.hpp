// A copy of the records that the node holds for this shard, and the changes not yet committed.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "codec.hpp"
#include "containers.hpp"
#include "key.hpp"

namespace mesh {

class Store {
 public:
  static constexpr std::size_t longest_value = 60000;
  static constexpr std::size_t most_records = 200000;
  static constexpr std::size_t most_bytes = 16 << 20;

  struct Refusals {
    std::size_t count = 0;
    std::string first;
  };

  /// Does nothing if the value is unchanged. A record beyond a limit is refused and its older value erased, because a
  /// stale record could duplicate an item. Returns whether the store now holds the value.
  bool put(const Key& key, std::string_view value) {
    auto place = records_.lower_bound(key);
    const bool exists = place != records_.end() && place->first == key;
    if (exists && place->second == value) return true;
    const std::size_t others = bytes_ - (exists ? key.encoded_size() + place->second.size() : 0);
    const std::size_t total = others + key.encoded_size() + value.size();
    if (!key.fits() || value.size() > longest_value) return refuse(key, "is too large");
    if (total > most_bytes || (!exists && records_.size() == most_records)) {
      return refuse(key, "exceeds the shard's limit of 200,000 records or 16 MiB");
    }
    if (!exists) place = records_.emplace_hint(place, key, std::string());
    place->second.assign(value);
    bytes_ = total;
    changed_.emplace(key, exists);
    return true;
  }

  bool put(const Key& key, const Writer& value) { return put(key, value.bytes()); }

  void erase(const Key& key) {
    const auto place = records_.find(key);
    if (place == records_.end()) return;
    const auto change = changed_.emplace(key, true).first;
    bytes_ -= key.encoded_size() + place->second.size();
    records_.erase(place);
    if (!change->second) changed_.erase(change);
  }

  /// The pointer is valid until the record changes.
  const std::string* find(const Key& key) const { return find_value(records_, key); }

  bool contains(const Key& key) const { return find(key) != nullptr; }

  std::vector<Key> keys(RecordType type) const { return keys_named(type, {}); }

  /// Those whose name begins with `prefix`, on any map.
  std::vector<Key> keys_named(RecordType type, std::string_view prefix) const {
    std::vector<Key> found;
    for (auto it = records_.lower_bound({type, {}, {}}); it != records_.end() && it->first.type == type; ++it) {
      if (it->first.name.rfind(prefix, 0) == 0) found.push_back(it->first);
    }
    return found;
  }

  std::vector<Key> keys(RecordType type, const std::string& map_name) const {
    std::vector<Key> found;
    for (auto it = records_.lower_bound({type, map_name, {}});
         it != records_.end() && it->first.type == type && it->first.map == map_name; ++it) {
      found.push_back(it->first);
    }
    return found;
  }

  std::size_t size() const { return records_.size(); }
  std::size_t bytes() const { return bytes_; }

  /// Takes a record that the node sent. A refused one is erased at the node by the next batch.
  void load(const Key& key, std::string_view value) {
    if (put(key, value)) {
      changed_.erase(key);
    } else {
      changed_[key] = true;
    }
  }

  /// Calls `visit(key, value)` for each change, with a null value for an erased record. Erasures come first, so that
  /// the node stays within the limits while it applies them in order.
  template <typename Visit>
  void take_changes(Visit visit) {
    for (const auto& change : changed_) {
      if (!contains(change.first)) visit(change.first, static_cast<const std::string*>(nullptr));
    }
    for (const auto& change : changed_) {
      if (const std::string* value = find(change.first)) visit(change.first, value);
    }
    changed_.clear();
  }

  /// Like `take_changes`, for a batch that replaces all records.
  template <typename Visit>
  void take_all(Visit visit) {
    for (const auto& record : records_) visit(record.first, &record.second);
    changed_.clear();
  }

  Refusals take_refusals() { return std::exchange(refusals_, {}); }

 private:
  bool refuse(const Key& key, const char* reason) {
    if (refusals_.count++ == 0) refusals_.first = key.description() + " " + reason;
    erase(key);
    return false;
  }

  std::map<Key, std::string> records_;
  /// For each changed key, whether the node has a record with that key.
  std::map<Key, bool> changed_;
  std::size_t bytes_ = 0;
  Refusals refusals_;
};

}  // namespace mesh
