// Named changes that hold for the whole game, such as a battle flag, and how the shards agree on them.
#pragma once

#include <set>

#include "../base/text.hpp"
#include "../variables/shared_values.hpp"

namespace mesh {

/// The shared values hold what class 0 hosts have changed. A change of this shard counts in place of the shared one
/// until somebody writes that again. Class 0 then writes it. A volunteer may not, and waits for class 0 to make the
/// same change: it has only those of start-up and of GMs, which all shards make.
class WorldChanges {
 public:
  /// The start-up group of the NPCs that every shard loads. Any other group is named after a map of its shard.
  static constexpr const char* common_group = "-";
  static constexpr std::size_t most_own = 20000;
  /// The shard that gave a command writes its changes first. The others step in if it is a volunteer.
  static constexpr std::int64_t wait_for_origin = 1000;

  struct Cause {
    /// Empty unless a start-up event made the change.
    std::string group = {};
    /// Every shard runs the same command now.
    bool is_everywhere = false;
  };

  /// Told each name whose value may differ from what the game has.
  using Listener = std::function<void(const std::string& name)>;

  WorldChanges(Relay& link, SharedValues& values, Reports& warnings, Listener listener)
      : relay_(link), values_(values), reports_(warnings), listener_(std::move(listener)) {
    values_.on(change_prefix, [this](const std::string& key, const std::string&) {
      if (is_settled_) receive(key.substr(std::string_view(change_prefix).size()));
    });
    values_.on(start_up_prefix, [this](const std::string&, const std::string&) {
      if (is_settled_) drop_repeated_start_up();
    });
  }

  /// Empty if nothing is changed.
  std::string get(const std::string& name) const {
    const auto own = own_.find(name);
    return own != own_.end() ? own->second.value : shared(name).value;
  }

  /// The names that begin with `prefix` and have a value.
  std::set<std::string> names(const std::string& prefix) const {
    std::set<std::string> found;
    for (const std::string& key : values_.keys(change_prefix + prefix)) {
      found.insert(key.substr(std::string_view(change_prefix).size()));
    }
    for (auto own = own_.lower_bound(prefix); own != own_.end() && begins_with(own->first, prefix); ++own) {
      found.insert(own->first);
    }
    for (auto name = found.begin(); name != found.end();) name = get(*name).empty() ? found.erase(name) : ++name;
    return found;
  }

  /// The game of this shard already has the value. An empty value ends the change.
  void make(const std::string& name, const std::string& value, const Cause& cause, std::int64_t now) {
    if (own_.size() >= most_own && own_.count(name) == 0) {
      return reports_.exceeded("after 20,000 changes of the game's data, '" + name + "' is neither shared nor kept");
    }
    const bool is_initial = !is_settled_ && !cause.group.empty();
    const std::int64_t due = cause.is_everywhere ? now + wait_for_origin : now;
    own_[name] = {value, cause.group, is_initial, std::nullopt, due, cause.is_everywhere};
    if (is_settled_ && relay_.is_ready()) own_[name].replaced = stamp_of(name);
    if (value.empty() && (is_initial || (is_settled_ && shared(name).value.empty()))) own_.erase(name);
  }

  /// Call at each `ready`. The first time, this decides whether the start-up of this process counts: only if no class 0
  /// host has run the same scripts before.
  void settle(std::uint64_t scripts, const std::string& own_group) {
    const bool is_first = !std::exchange(is_settled_, true);
    std::set<std::string> touched = names({});
    if (is_first) scripts_ = scripts;
    for (auto own = own_.begin(); own != own_.end();) {
      touched.insert(own->first);
      if (!own->second.replaced) own->second.replaced = stamp_of(own->first);
      const bool yields = own->second.is_initial && (has_started(own->second.group) || outranks_start_up(own->first));
      own = yields || own->second.replaced != stamp_of(own->first) ? own_.erase(own) : std::next(own);
    }
    if (is_first && may_write()) start_world({common_group, own_group}, touched);
    for (const std::string& name : touched) listener_(name);
  }

  bool is_settled() const { return is_settled_; }
  bool may_write() const { return is_settled_ && relay_.trust_class() == 0; }

  bool has_unwritten() const { return !own_.empty(); }

  /// Writes the changes that are due.
  void flush(std::int64_t now, std::uint64_t scripts) {
    if (!may_write()) return;
    for (auto entry = own_.begin(); entry != own_.end();) {
      auto& [name, own] = *entry;
      const bool is_due = own.due <= now;
      // A reload may have read other scripts than the start of the process.
      if (is_due && !own.group.empty()) note_start(own.group, scripts);
      if (is_due && own.is_everywhere) {
        // A slow shard must not undo what others have done since. The echo of any write removes the entry.
        values_.propose(change_prefix + name, body_of(own.value, own.group), own.group.empty() ? 0 : scripts);
        own.due = now + SharedValues::resend_interval;
      } else if (is_due) {
        write(name, own.value, own.group, scripts);
      }
      entry = is_due && !own.is_everywhere ? own_.erase(entry) : std::next(entry);
    }
  }

 private:
  static constexpr const char* change_prefix = "change\t";
  static constexpr const char* start_up_prefix = "changes started\t";

  struct Own {
    std::string value;
    std::string group;
    /// From the start-up of a process, and not from a reload.
    bool is_initial = false;
    /// The stamp of the shared value that this one replaces. Unknown while no bridge has admitted the map-server.
    std::optional<std::uint64_t> replaced;
    std::int64_t due = 0;
    bool is_everywhere = false;
  };

  struct Shared {
    std::string value;
    std::string group;
  };

  /// In a world without permits, the bridge lets a volunteer write any key.
  std::string_view trusted(const std::string& key) const {
    return values_.is_from_volunteer(key) ? std::string_view() : std::string_view(values_.get(key));
  }

  Shared shared(const std::string& name) const {
    try {
      const Reader fields(trusted(change_prefix + name));
      return {std::string(fields.bytes(1)), std::string(fields.bytes(2))};
    } catch (const BadRecord& error) {
      reports_.add("Ignored a change of the game's data: " + std::string(error.what()));
      return {};
    }
  }

  SharedValue latest(const std::string& name) const {
    const SharedValues::Entry* entry = values_.find(change_prefix + name);
    const bool counts = entry != nullptr && !values_.is_from_volunteer(change_prefix + name);
    return counts ? SharedValues::current(*entry) : SharedValue{};
  }

  std::uint64_t stamp_of(const std::string& name) const { return latest(name).stamp; }

  bool has_started(const std::string& group) const {
    return trusted(start_up_prefix + group) == std::to_string(scripts_);
  }

  /// As for variables, a change during play also outlasts an edit of OnInit.
  bool outranks_start_up(const std::string& name) const {
    const SharedValue value = latest(name);
    return !value.value.empty() && (value.scripts == 0 || value.scripts == scripts_);
  }

  static std::string body_of(const std::string& value, const std::string& group) {
    return value.empty() ? value : Writer().text(1, value).text(2, group).bytes();
  }

  void write(const std::string& name, const std::string& value, const std::string& group, std::uint64_t scripts) {
    values_.write(change_prefix + name, body_of(value, group), group.empty() ? 0 : scripts);
  }

  /// Puts this start-up in place of that of other scripts.
  void start_world(const std::set<std::string>& groups, const std::set<std::string>& known) {
    for (const std::string& name : known) {
      const std::string group = shared(name).group;
      const auto own = own_.find(name);
      if (own != own_.end() && own->second.is_initial) {
        write(name, own->second.value, own->second.group, scripts_);
        own_.erase(own);
      } else if (own == own_.end() && groups.count(group) > 0 && !has_started(group) && !outranks_start_up(name)) {
        write(name, {}, {}, 0);
      }
    }
    for (const std::string& group : groups) note_start(group, scripts_);
  }

  void note_start(const std::string& group, std::uint64_t scripts) {
    const std::string key = start_up_prefix + group;
    if (trusted(key) != std::to_string(scripts)) values_.write(key, std::to_string(scripts));
  }

  void receive(const std::string& name) {
    const auto own = own_.find(name);
    if (own != own_.end() && own->second.replaced && own->second.replaced != stamp_of(name)) own_.erase(own);
    listener_(name);
  }

  void drop_repeated_start_up() {
    for (auto own = own_.begin(); own != own_.end();) {
      const std::string name = own->first;
      const bool is_repeated = own->second.is_initial && has_started(own->second.group);
      own = is_repeated ? own_.erase(own) : std::next(own);
      if (is_repeated) receive(name);
    }
  }

  Relay& relay_;
  SharedValues& values_;
  Reports& reports_;
  Listener listener_;
  std::map<std::string, Own> own_;
  /// The checksum of the scripts with which this process started.
  std::uint64_t scripts_ = 0;
  bool is_settled_ = false;
};

}  // namespace mesh
