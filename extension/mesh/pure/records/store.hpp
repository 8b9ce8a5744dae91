// A copy of the records that the node holds for this shard, and the changes not yet committed.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../base/codec.hpp"
#include "../base/containers.hpp"
#include "../base/reports.hpp"
#include "key.hpp"
#include "message.hpp"

namespace mesh {

class Store {
 public:
  static constexpr std::size_t longest_value = 60000;
  static constexpr std::size_t most_records = 200000;
  static constexpr std::size_t most_bytes = 16 << 20;

  /// Does nothing if the value is unchanged. A record beyond a limit is refused and its older value erased, because a
  /// stale record could duplicate an item. Returns whether the store now holds the value.
  bool put(const Key& key, std::string_view value) {
    auto place = records_.lower_bound(key);
    const bool exists = place != records_.end() && place->first == key;
    if (exists && place->second == value) return true;
    const std::size_t total = bytes_ - (exists ? size_of(key, place->second) : 0) + size_of(key, value);
    if (value.size() > largest_.second || !key.fits()) largest_ = {key, key.fits() ? value.size() : longest_value + 1};
    const bool has_room = total <= most_bytes && (exists || records_.size() < most_records);
    if (!key.fits() || value.size() > longest_value || !has_room) {
      is_full_ |= !has_room;
      erase(key);
      return false;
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
    bytes_ -= size_of(key, place->second);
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

  /// Reports what was refused since the last call, and what is near a limit.
  void measure(Reports& reports) {
    const auto record = [this] { return "the " + largest_.first.description(); };
    if (largest_.second > longest_value) reports.exceeded(record() + " has more than 60,000 bytes, and is not kept");
    reports.measure(std::exchange(largest_.second, 0), longest_value, "bytes", record);
    const auto state = [this] { return "a shard's map state, of which the largest part is the " + largest_group(); };
    if (std::exchange(is_full_, false)) reports.exceeded("200,000 records or 16 MiB are too few for " + state());
    reports.measure(records_.size(), most_records, "records", state);
    reports.measure(bytes_, most_bytes, "bytes", state);
  }

 private:
  /// As the node counts it.
  static std::size_t size_of(const Key& key, std::string_view value) {
    return message_header_size + key.encoded_size() + value.size();
  }

  /// The elements of an array count together, and so do a map's monsters or items.
  std::string largest_group() const {
    std::map<Key, std::size_t> sizes;
    for (const auto& [key, value] : records_) {
      const bool is_unit = key.type == RecordType::monster || key.type == RecordType::ground_item;
      sizes[{key.type, key.map, is_unit ? std::string() : key.name.substr(0, key.name.find('['))}] +=
          size_of(key, value);
    }
    return largest_of(sizes).description();
  }

  std::map<Key, std::string> records_;
  /// For each changed key, whether the node has a record with that key.
  std::map<Key, bool> changed_;
  std::size_t bytes_ = 0;
  /// Since the last `measure`: the largest record that was put, and whether one has found no room.
  std::pair<Key, std::size_t> largest_;
  bool is_full_ = false;
};

}  // namespace mesh
