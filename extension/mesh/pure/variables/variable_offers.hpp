// Offers the bridge the variables that a map-server has from its `mapreg` table and its start-up events.
#pragma once

#include <deque>

#include "shared_values.hpp"

namespace mesh {

/// Offers are conditional writes. They leave in groups, each after the echo of a write that has followed the last group.
///
/// Once the bridge has all of them, marks say so. A variable that a later map-server has and the bridge lacks was then
/// deleted during play.
class VariableOffers {
 public:
  VariableOffers(SharedValues& values, const Relay& relay) : values_(values), relay_(relay) {}

  /// A private table is only a copy, so any mark counts for it.
  bool has_table(bool is_private) const {
    if (!values_.is_loaded()) return false;
    return is_private ? !values_.keys(mark_prefix).empty() : values_.find(mark_prefix) != nullptr;
  }

  /// The bridge does not take what a volunteer's start-up events assign.
  bool has_startup(const std::string& shard, std::uint64_t world) const {
    return values_.is_loaded() && relay_.trust_class() == 0 &&
           values_.get(mark_prefix + shard) == std::to_string(world);
  }

  /// A value that no script has changed during play yields to a new OnInit, and to the operator's table. An equal result
  /// of OnInit is offered too, or a later map-server would replace it.
  void renew(const std::string& key, const std::string& own, std::uint64_t scripts, bool is_from_table = false) {
    if (is_outdated(key, scripts) && (!is_from_table || values_.get(key) != own)) renewals_.push_back({key, own});
  }

  /// Whether the bridge has what the operator had edited before this start of the game.
  bool has_edits(std::uint64_t start) const { return values_.get(edits_key) == std::to_string(start); }
  void begin_edits(std::uint64_t start) { edits_ = start; }

  /// Replaces the value that the bridge has now, even if it comes from play.
  void edit(const std::string& key, const std::string& own) {
    renewals_.push_back({key, own, values_.find(key)->version});
  }

  /// Looks through the assumed values again, after more were added or the bridge has changed.
  void restart() { next_key_ = ""; }

  /// Sends the next group, if the bridge has answered the last one. Returns whether it has answered all.
  bool advance(std::uint64_t scripts, const std::string& shard, std::uint64_t world, bool is_table_private) {
    if (is_done()) return true;
    const SharedValues::Entry* echo = values_.find(echo_key);
    if (!values_.is_loaded() || (echo != nullptr && echo->pending)) return false;
    const std::size_t room = relay_.trust_class() == 0 ? group_size : volunteer_group_size;
    std::size_t sent = 0;
    for (; sent < room && !renewals_.empty(); ++sent, renewals_.pop_front()) {
      const auto& [key, own, version] = renewals_.front();
      const SharedValues::Entry* entry = values_.find(key);
      const bool is_due = version != 0 ? entry != nullptr && entry->version == version : is_outdated(key, scripts);
      if (is_due) values_.propose(key, own, scripts);
    }
    const auto offer = [&](const std::string& key, const SharedValues::Entry& entry) {
      if (sent == room) return false;
      if (!is_unshared(key, entry)) return true;
      values_.propose(key, entry.shared.value, scripts);
      next_key_ = key + '\0';
      ++sent;
      return true;
    };
    values_.each({}, offer, std::string(*next_key_));
    if (sent > 0) {
      values_.write(echo_key, {});
      return false;
    }
    next_key_.reset();
    if (const auto start = std::exchange(edits_, std::nullopt)) mark(edits_key, std::to_string(*start));
    if (relay_.trust_class() != 0 || has_refusal()) return true;
    mark(mark_prefix + shard, std::to_string(world));
    if (!is_table_private) mark(mark_prefix, "1");
    return true;
  }

  bool is_done() const { return !next_key_; }

 private:
  struct Renewal {
    std::string key;
    std::string own;
    /// Of the value that an edit replaces, or 0.
    std::uint32_t version = 0;
  };

  static constexpr const char* edits_key = "edits";
  static constexpr const char* mark_prefix = "offered\t";
  static constexpr const char* echo_key = "offer";
  static constexpr std::size_t group_size = 4000;
  /// The bridge takes 1,000 messages a second from a volunteer.
  static constexpr std::size_t volunteer_group_size = 100;

  static bool is_unshared(const std::string& key, const SharedValues::Entry& entry) {
    return entry.version == 0 && !entry.pending && !entry.shared.value.empty() && SharedValues::is_variable(key);
  }

  bool is_outdated(const std::string& key, std::uint64_t scripts) const {
    const SharedValues::Entry* entry = values_.find(key);
    if (entry == nullptr || SharedValues::current(*entry).scripts == 0) return false;
    const bool is_permanent = key[0] == '$' && key[1] != '@';
    const bool prefers_table = is_permanent && relay_.trust_class() == 0 && entry->writer_class != 0;
    return SharedValues::current(*entry).scripts != scripts || prefers_table;
  }

  /// Whether the bridge had no room for a value that was offered.
  bool has_refusal() const {
    bool found = false;
    values_.each({}, [&found](const std::string& key, const SharedValues::Entry& entry) {
      found = is_unshared(key, entry) && SharedValues::fits(key, entry.shared.value);
      return !found;
    });
    return found;
  }

  void mark(const std::string& key, const std::string& value) {
    if (values_.get(key) != value) values_.write(key, value);
  }

  SharedValues& values_;
  const Relay& relay_;
  std::deque<Renewal> renewals_;
  std::optional<std::uint64_t> edits_;
  /// Where the search for assumed values goes on. Nothing once all are offered.
  std::optional<std::string> next_key_ = "";
};

}  // namespace mesh
