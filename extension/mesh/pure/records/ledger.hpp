// Merges what a map-server's own start-up produced with what an earlier map-server recorded.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "module.hpp"

namespace mesh {

/// What last changed a piece of state.
enum class Origin : std::uint8_t {
  /// OnInit or another start-up event.
  startup = 0,
  play = 1,
  /// It was read from the database.
  table = 2,
};

/// Whether this process has the scripts, the maps and the start of the game of the map-server that wrote the records.
enum class World { same, different };

/// The records of one kind of script state: those of one type whose names begin with a prefix.
///
/// A value describes the difference from the state as loaded, before OnInit, and is empty if there is none. That
/// baseline is the same in every process, whereas OnInit may use the clock or random numbers. In the same world the
/// records therefore replace all that start-up produced. In a different world only changes from play do.
class Ledger {
 public:
  Ledger(Store& store, RecordType type, std::string prefix) : store_(store), type_(type), prefix_(std::move(prefix)) {}

  /// A return to the loaded state stays on record only if start-up had changed that state.
  void set(const std::string& map, const std::string& name, std::string_view value, Origin origin) {
    const Key key = key_of(map, name);
    if (origin != Origin::play) {
      if (value.empty()) {
        initial_.erase(key);
      } else {
        initial_[key] = {std::string(value), origin};
      }
    }
    if (!is_restored_) return;
    if (value.empty() && initial_.count(key) == 0) {
      store_.erase(key);
    } else if (!holds(key, value)) {
      write(key, {std::string(value), origin});
    }
  }

  /// Forgets the state of something that no longer exists.
  void forget(const std::string& map, const std::string& name) { set(map, name, {}, Origin::startup); }

  void forget_map(const std::string& map) {
    auto entry = initial_.lower_bound({type_, map, {}});
    while (entry != initial_.end() && entry->first.map == map) entry = initial_.erase(entry);
    if (!is_restored_) return;
    for (const Key& key : store_.keys(type_, map)) {
      if (owns(key)) store_.erase(key);
    }
  }

  /// Whether this process's start-up produced a value.
  bool has_initial(const std::string& map, const std::string& name) const {
    return initial_.count(key_of(map, name)) > 0;
  }

  /// Calls `apply(map, name, value)` wherever the game must change. `apply` sets the state to "as loaded, plus
  /// `value`", or throws `BadRecord` before changing anything.
  template <typename Apply>
  void restore(Restoration& restoration, World world, Apply apply) {
    const auto change = [&](const Key& key, std::string_view value) {
      apply(key.map, key.name.substr(prefix_.size()), Reader(value));
    };
    // Undo first, because a record may need a name that start-up has taken.
    std::vector<Key> standing;
    for (auto entry = initial_.begin(); entry != initial_.end();) {
      const Key& key = entry->first;
      bool is_undone = false;
      if (!store_.contains(key)) {
        try {
          if (world == World::same) change(key, {});
          is_undone = world == World::same;
        } catch (const BadRecord& error) {
          restoration.drop(key, error.what());
        }
        if (!is_undone) standing.push_back(key);
      }
      entry = is_undone ? initial_.erase(entry) : std::next(entry);
    }
    for (const Key& key : store_.keys(type_)) {
      if (!owns(key)) continue;
      const auto own = initial_.find(key);
      bool yields = false;
      const bool is_valid = restoration.one(key, [&](const Key&, const Reader& record) {
        const Origin origin = origin_of(record);
        yields = world == World::different && origin == Origin::startup;
        const std::string_view value = record.bytes(value_field);
        if (yields || (own != initial_.end() && own->second.value == value)) return;
        change(key, value);
        if (origin == Origin::startup) initial_.try_emplace(key, Entry{std::string(value), origin});
      });
      if (is_valid && !yields) continue;
      store_.erase(key);
      if (own != initial_.end()) standing.push_back(key);
    }
    for (const Key& key : standing) write(key, initial_.at(key));
    is_restored_ = true;
  }

  static Origin origin_of(const Reader& record) {
    return static_cast<Origin>(record.number(origin_field, 0, static_cast<std::uint64_t>(Origin::table)));
  }

  static Writer encode(std::string_view value, Origin origin) {
    return Writer().text(value_field, value).number(origin_field, static_cast<std::uint64_t>(origin));
  }

  static constexpr std::uint32_t value_field = 1;

 private:
  static constexpr std::uint32_t origin_field = 2;

  struct Entry {
    std::string value;
    Origin origin;
  };

  Key key_of(const std::string& map, const std::string& name) const { return {type_, map, prefix_ + name}; }
  bool owns(const Key& key) const { return key.name.compare(0, prefix_.size(), prefix_) == 0; }

  bool holds(const Key& key, std::string_view value) const {
    const std::string* stored = store_.find(key);
    return stored != nullptr && Reader(*stored).bytes(value_field) == value;
  }

  void write(const Key& key, const Entry& entry) { store_.put(key, encode(entry.value, entry.origin)); }

  Store& store_;
  RecordType type_;
  std::string prefix_;
  std::map<Key, Entry> initial_;
  /// Until then the store holds the earlier map-server's records.
  bool is_restored_ = false;
};

}  // namespace mesh
