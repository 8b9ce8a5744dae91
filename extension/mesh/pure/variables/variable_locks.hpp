// Locks on shared variables, between shards. docs/design/extension.md describes the design.
#pragma once

#include "../base/containers.hpp"
#include "../relay/relay.hpp"
#include "variable_set.hpp"

namespace mesh {

/// A shard asks for locks with a *claim*, which the bridge keeps and shows to all shards in one order. A claim is held
/// once all earlier claims that conflict with it are gone. It stays until a later claim asks for its variables.
class VariableLocks {
 public:
  /// How long the earlier claims of a volunteer's shard may delay a claim. Those of class 0 never expire.
  static constexpr std::int64_t volunteer_patience = 3000;
  /// For a volunteer whose claim has expired, or whose delays beyond this time have added up to `volunteer_patience`,
  /// within `probation`.
  static constexpr std::int64_t short_patience = 500;
  static constexpr std::int64_t probation = 60000;
  static constexpr std::int64_t longest_outage = 5000;
  /// A volunteer's process that has stood still for longer cannot know whether its claims have expired.
  static constexpr std::int64_t longest_stall = 2000;
  static constexpr std::size_t most_claims = 1024;
  /// How long a lock waits for the last writes of a shard that has lost its claims. The time does not run while an owner
  /// is cut off from the bridge, because its map-server may still use the locks.
  static constexpr std::int64_t longest_doubt = 15000;

  /// Whether a map-server other than `source` serves the map.
  std::function<bool(const std::string& map, std::uint32_t source)> is_taken_over = [](auto&, auto) { return false; };
  /// Whether each other shard has a map-server at this bridge. It has then repeated the writes that had no echo.
  std::function<bool()> do_all_serve = [] { return true; };

  VariableLocks(Relay& link, Reports& warnings) : relay_(link), reports_(warnings) {
    relay_.on(Topic::hello, [this](const RelayMessage&) {
      own_.clear();
      foreign_.clear();
      for (auto& [map, use] : uses_) use.source = 0, use.awaits_others = false;
      late_.clear();
      excesses_.clear();
      unanswered_since_.reset();
      has_lost_claims_ = true;
      is_owner_cut_off_ = false;
      ended_source_ = 0;
      VariableSet all;
      for (const char* pattern : {"$*", ".*"}) all.add(pattern, true);
      doubt(all);
    });
    relay_.on(Topic::owner_cut_off, [this](const RelayMessage& message) { is_owner_cut_off_ = message.body == "\1"; });
    relay_.on(Topic::lock, [this](const RelayMessage& message) { receive(message); });
    relay_.on(Topic::receipt, [this](const RelayMessage& message) { confirm(message); });
  }

  /// Whether a script may use the variables now. If not, they are claimed; ask again in each round.
  bool acquire(const VariableSet& names, std::int64_t now) {
    notice_stall(now);
    const bool must_wait = is_in_doubt(names);
    if (holds(names)) return !must_wait && !is_used_elsewhere(names, false);
    // The shards would only hand the lock back and forth.
    if (must_wait && has_rival(names)) return false;
    const auto is_under_way = [&](auto& entry) {
      const Own& own = entry.second;
      return !own.is_held() && own.names.covers(names) &&
             (is_used_elsewhere(names, true) || !is_used_elsewhere(own.names, true));
    };
    if (std::none_of(own_.begin(), own_.end(), is_under_way)) claim(names, now);
    return false;
  }

  /// Tells other shards what this shard's waiting runs have locked. Unlike a claim, this outlasts the map-server and the
  /// bridge, until the next map-server of `map` has spoken. With `awaits_others`, one of the runs waits for a script.
  void announce(const std::string& map, const VariableSet& in_use, bool awaits_others) {
    if (relay_.trust_class() != 0) return;
    if (announced_ && announced_->names.names() == in_use.names() && announced_->awaits_others == awaits_others) return;
    announced_ = {in_use, 0, awaits_others};
    relay_.flush_shared_state();
    const Writer rest = Writer().text(3, map).flag(4, awaits_others);
    relay_.publish(Topic::lock, std::string(use_key), in_use.within_limit().encoded() + rest.bytes());
  }

  /// Whether a waiting run of another shard has one of the variables. With `in_turn_waiting`, only if it waits for a
  /// script too, which may be a deadlock.
  bool is_used_elsewhere(const VariableSet& names, bool in_turn_waiting) const {
    return std::any_of(uses_.begin(), uses_.end(), [&](const auto& entry) {
      const Use& use = entry.second;
      return (use.awaits_others || !in_turn_waiting) && use.names.conflicts(names) &&
             !is_taken_over(entry.first, use.source);
    });
  }

  /// Whether a shard that is away may have changed one of the variables under a claim that no longer exists.
  bool is_in_doubt(const VariableSet& names) const { return doubted_.conflicts(names) && !do_all_serve(); }

  bool holds(const std::string& name, bool is_written) const {
    return std::any_of(own_.rbegin(), own_.rend(), [&](const auto& entry) {
      const Own& own = entry.second;
      return own.is_held() && own.names.covers(name, is_written) && (own.is_fresh || !own.asked.conflicts(name, true));
    });
  }

  /// Whether another shard holds or wants the variable in a way that excludes this use.
  bool has_rival(const std::string& name, bool is_written) const {
    return std::any_of(foreign_.begin(), foreign_.end(), [&](const auto& entry) {
      return !entry.second.has_expired && entry.second.names.conflicts(name, is_written);
    });
  }

  /// No other shard has been reached for a while.
  bool is_cut_off(std::int64_t now) const { return unanswered_since_ && now - *unanswered_since_ >= longest_outage; }

  /// Whether a shard's write comes from a claim that has expired, and this shard has the variable now.
  bool is_fenced(std::uint32_t source, const std::string& name) const {
    for (auto at = foreign_.lower_bound({source, {}}); at != foreign_.end() && at->first.first == source; ++at) {
      if (!at->second.has_expired || !at->second.names.covers(name, true)) continue;
      return std::any_of(own_.begin(), own_.end(), [&](const auto& entry) {
        return entry.second.state == State::held && entry.second.names.covers(name, true);
      });
    }
    return false;
  }

  /// Gives up what other shards have asked for, except `in_use`. Call in each round, when no script is running and the
  /// waiting ones have had their chance. The changed values go first.
  ///
  /// Returns whether a variable is no longer in use. The batch then needs a checkpoint, or a successor could continue the
  /// run that had the variable, after another shard has changed it.
  bool yield(const VariableSet& in_use) {
    for (auto entry = own_.begin(); entry != own_.end();) {
      Own& own = entry->second;
      own.is_fresh &= !own.is_held();
      // Beyond the limit, the oldest claims go.
      if (own_.size() > most_claims && own.is_held()) own.ask_all();
      if (own.is_held() && !own.asked.empty() && shrink(own, in_use)) tell(entry->first, own);
      entry = own.names.empty() ? own_.erase(entry) : std::next(entry);
    }
    return !in_use.covers(std::exchange(in_use_, in_use));
  }

  /// Call in each round, after `yield`. Returns whether a claim has become held.
  bool maintain(std::int64_t now) {
    notice_stall(now);
    const std::int64_t elapsed = std::min(now - maintained_at_.value_or(now), longest_step);
    maintained_at_ = now;
    if (!doubted_since_ || is_owner_cut_off_) doubted_since_ = now;
    if (!doubted_.empty() && now - *doubted_since_ >= longest_doubt) doubted_ = {};
    bool has_granted = false;
    bool needs_probe = unanswered_since_.has_value();
    for (auto entry = own_.begin(); entry != own_.end();) {
      Own& own = entry->second;
      const bool was_held = own.is_held();
      if (own.state == State::unsent) send(entry->first, own);
      if (own.state == State::queued) wait(own, elapsed, now);
      has_granted |= own.is_held() && !was_held;
      needs_probe |= own.state == State::queued && now - own.made_at >= retry_interval;
      // A script that still waits will claim the variables again.
      const bool is_lost = own.state == State::sent && now - own.made_at >= 2 * longest_outage;
      if (is_lost || may_block_event(own) ||
          (own.state == State::unheard && !own.is_presumed && now - own.made_at >= retry_interval)) {
        own.names = {};
        tell(entry->first, own);
      }
      entry = own.names.empty() ? own_.erase(entry) : std::next(entry);
    }
    if (needs_probe) probe(now);
    if (now >= next_cleaning_) {
      next_cleaning_ = now + cleaning_interval;
      erase_where(uses_, [this](const auto& entry) { return is_taken_over(entry.first, entry.second.source); });
    }
    return has_granted;
  }

  /// Whether claims have been lost without a rival since the last call.
  bool take_loss() { return std::exchange(has_lost_claims_, false); }

 private:
  static constexpr std::string_view key_prefix = "lock\t";
  /// It sorts before the key of a shard's maps, so it reaches each bridge first.
  static constexpr std::string_view use_key = "lock\tuse";
  static constexpr std::int64_t longest_step = 200;
  /// A use that has been taken over blocks nobody meanwhile.
  static constexpr std::int64_t cleaning_interval = 1000;
  static constexpr std::int64_t retry_interval = 500;
  static constexpr std::size_t most_probes = 64;

  enum class State {
    unsent,
    sent,
    /// No other shard has got it: the bridge is away or has refused it, or no other shard is serving.
    unheard,
    queued,
    held,
  };

  struct Own {
    VariableSet names;
    std::int64_t made_at;
    State state = State::unsent;
    std::uint32_t request = 0;
    /// Held although the bridge has shown it to nobody, because no rival is known.
    bool is_presumed = false;
    /// Held since the last `yield`, so the scripts that have waited for it go before any rival.
    bool is_fresh = true;
    /// Those of `names` that later claims want.
    VariableSet asked = {};
    /// The claims up to this number are earlier.
    std::uint64_t place = 0;
    /// By source.
    std::map<std::uint32_t, std::int64_t> delays = {};
    std::optional<std::int64_t> overdue_since = {};
    std::int64_t reminded_at = 0;

    bool is_held() const { return state == State::held || is_presumed; }
    void ask_all() {
      is_fresh = false;
      for (const auto& use : names.names()) asked.add(use.first, true);
    }
  };

  struct Foreign {
    VariableSet names;
    std::uint64_t number;
    std::uint8_t trust_class;
    bool has_expired = false;
  };

  struct Use {
    VariableSet names;
    std::uint32_t source;
    bool awaits_others;
  };

  struct Excess {
    std::int64_t time = 0;
    std::int64_t ends_at = 0;
    std::int64_t charged_at = 0;
  };

  /// By source and key.
  using ForeignClaims = std::map<std::pair<std::uint32_t, std::string>, Foreign>;

  static Destination key_of(std::uint64_t serial) {
    return {Route::shard, std::string(key_prefix) + std::to_string(serial)};
  }

  bool holds(const VariableSet& set) const {
    return std::all_of(set.names().begin(), set.names().end(),
                       [this](auto& use) { return holds(use.first, use.second); });
  }

  bool has_rival(const VariableSet& set) const {
    return std::any_of(set.names().begin(), set.names().end(),
                       [this](auto& use) { return has_rival(use.first, use.second); });
  }

  void doubt(const VariableSet& names) {
    doubted_.add(names);
    doubted_since_.reset();
  }

  /// At the end of a map-server, the bridge withdraws its maps, its use and then its claims. A shard never withdraws
  /// its use.
  void follow_withdrawal(const RelayMessage& message) {
    if (message.target == use_key) ended_source_ = message.source;
    const Foreign* known = find_value(foreign_, ForeignClaims::key_type{message.source, message.target});
    if (known != nullptr && message.source == ended_source_) doubt(known->names);
  }

  void claim(const VariableSet& names, std::int64_t now) {
    Own& own = own_.emplace(++last_serial_, Own{names.within_limit(), now}).first->second;
    if (!unanswered_since_) unanswered_since_ = now;
    next_probe_ = std::max(next_probe_, now + retry_interval);
    send(last_serial_, own);
  }

  void send(std::uint64_t serial, Own& own) {
    if (relay_.is_ready()) own.request = relay_.send_with_receipt(Topic::lock, key_of(serial), own.names.encoded());
    if (own.request != 0) own.state = State::sent;
  }

  /// A claim that has become smaller keeps its place, and an empty one is withdrawn.
  void tell(std::uint64_t serial, const Own& own) {
    if (own.state == State::unsent) return;
    relay_.flush_shared_state();
    relay_.send(Topic::lock, key_of(serial), own.names.encoded());
  }

  /// Returns whether the claim has changed.
  bool shrink(Own& own, const VariableSet& in_use) {
    const std::size_t before = own.names.names().size();
    const VariableSet asked = own.asked;
    for (const auto& use : asked.names()) {
      if (in_use.conflicts(use.first, true)) continue;
      own.names.remove(use.first);
      own.asked.remove(use.first);
    }
    if (own.names.names().size() == before) return false;
    // Otherwise each handover would leave a remainder behind.
    const VariableSet rest = std::exchange(own.names, {});
    for (const auto& [name, is_written] : rest.names()) {
      if (own.asked.conflicts(name, true) || !holds(name, is_written)) own.names.add(name, is_written);
    }
    return true;
  }

  /// The claim waits for a run that waits for a script, which may be behind this claim for another variable.
  bool may_block_event(const Own& own) const {
    if (own.state != State::queued || own.asked.empty() || !is_used_elsewhere(own.names, true)) return false;
    return std::any_of(own.asked.names().begin(), own.asked.names().end(), [this](const auto& entry) {
      VariableSet name;
      name.add(entry.first, true);
      return !is_used_elsewhere(name, true);
    });
  }

  /// The earliest claim for which this one waits.
  ForeignClaims::const_iterator obstacle(const Own& own) const {
    auto first = foreign_.end();
    for (auto at = foreign_.begin(); at != foreign_.end(); ++at) {
      const Foreign& other = at->second;
      if (other.number > own.place || other.has_expired) continue;
      if ((first == foreign_.end() || other.number < first->second.number) && other.names.conflicts(own.names)) {
        first = at;
      }
    }
    return first;
  }

  void advance(Own& own) {
    if (own.state != State::queued || obstacle(own) != foreign_.end()) return;
    own.state = State::held;
    own.is_fresh = true;
  }

  void wait(Own& own, std::int64_t elapsed, std::int64_t now) {
    const auto first = obstacle(own);
    if (first == foreign_.end()) return advance(own);
    const std::uint32_t source = first->first.first;
    if (now - std::max(own.made_at, own.reminded_at) >= retry_interval) {
      own.reminded_at = now;
      relay_.send(Topic::lock, Destination::server(source), first->first.second);
    }
    if (first->second.trust_class == 0) return own.overdue_since.reset();
    const auto late = late_.find(source);
    const std::int64_t patience = late != late_.end() && now < late->second ? short_patience : volunteer_patience;
    const std::int64_t delay = own.delays[source] += elapsed;
    if (delay > short_patience && patience == volunteer_patience) charge(source, elapsed, now);
    if (delay < patience) return own.overdue_since.reset();
    if (!own.overdue_since) own.overdue_since = now;
    // The silent one may be this shard.
    if (reached_at_ < *own.overdue_since) return;
    for (auto at = foreign_.lower_bound({source, {}}); at != foreign_.end() && at->first.first == source; ++at) {
      at->second.has_expired |= at->second.number <= own.place && at->second.names.conflicts(own.names);
    }
    reports_.add("Took over the lock on " + own.names.names().begin()->first +
                 ", which another shard has kept too long");
    late_[source] = now + probation;
    own.overdue_since.reset();
    advance(own);
  }

  /// A volunteer could otherwise give each lock up just before it expires.
  void charge(std::uint32_t source, std::int64_t elapsed, std::int64_t now) {
    Excess& excess = excesses_[source];
    if (now >= excess.ends_at) excess = {0, now + probation, 0};
    // Several claims may wait for it at once.
    if (std::exchange(excess.charged_at, now) == now) return;
    if ((excess.time += elapsed) >= volunteer_patience) late_[source] = now + probation;
  }

  /// Asks whether the bridge and another shard can be reached.
  void probe(std::int64_t now) {
    if (!unanswered_since_) unanswered_since_ = now;
    if (now < next_probe_ || !relay_.is_ready()) return;
    next_probe_ = now + retry_interval;
    if (probes_.size() == most_probes) probes_.erase(probes_.begin());
    probes_[relay_.send_with_receipt(Topic::lock, key_of(0), {})] = now;
  }

  void notice_stall(std::int64_t now) {
    if (!maintained_at_ || now - *maintained_at_ <= longest_stall) return;
    maintained_at_ = now;
    if (unanswered_since_) unanswered_since_ = now;
    if (relay_.trust_class() == 0) return;
    has_lost_claims_ = true;
    for (auto& [serial, own] : own_) own.ask_all();
  }

  void confirm(const RelayMessage& receipt) {
    const auto is_asker = [&](auto& entry) {
      return entry.second.state == State::sent && entry.second.request == receipt.request;
    };
    const auto entry = std::find_if(own_.begin(), own_.end(), is_asker);
    const auto sent = probes_.extract(receipt.request);
    if (entry == own_.end() && !sent) return;
    if (receipt.body.find_first_not_of('\0') == std::string::npos) {
      if (entry == own_.end()) return;
      entry->second.state = State::unheard;
      if (receipt.trust_class != Relay::no_bridge) entry->second.is_presumed = !has_rival(entry->second.names);
      return;
    }
    if (sent) reached_at_ = std::max(reached_at_, sent.mapped());
    if (entry != own_.end()) {
      Own& own = entry->second;
      own.state = State::queued;
      own.is_presumed = false;
      own.place = last_number_;
      advance(own);
    }
    reach_others();
  }

  /// Other shards do not know the claims that were presumed without them.
  void reach_others() {
    unanswered_since_.reset();
    for (auto& [serial, own] : own_) {
      if (own.state == State::sent && !unanswered_since_) unanswered_since_ = maintained_at_;
      if (own.state != State::unheard || !own.is_presumed) continue;
      own.ask_all();
      has_lost_claims_ = true;
    }
  }

  /// A volunteer could keep a lock for ever in this way.
  void note_use(const RelayMessage& message, VariableSet names) {
    if (message.trust_class != 0) return;
    const Reader body(message.body);
    if (!message.body.empty()) uses_[body.text(3, RelayMessage::longest_name)] = {names, message.source, body.flag(4)};
    // Until the successor is there, its runs wait for nobody.
    for (auto& [map, use] : uses_) use.awaits_others &= !message.body.empty() || use.source != message.source;
  }

  /// A claim that was on its way at `hello` has reached the new bridge, although this shard has forgotten it.
  void answer_reminder(const std::string& key) {
    require(begins_with(key, key_prefix) && key != use_key, "it names no claim");
    const auto is_named = [&](const auto& entry) { return key_of(entry.first).target == key; };
    if (std::none_of(own_.begin(), own_.end(), is_named)) relay_.send(Topic::lock, {Route::shard, key}, {});
  }

  void receive(const RelayMessage& message) {
    if (message.route == Route::server) return answer_reminder(message.body);
    require(message.route == Route::shard && begins_with(message.target, key_prefix), "it is no claim");
    VariableSet names = VariableSet::decode(Reader(message.body));
    if (relay_.is_ready() && !message.body.empty()) reach_others();
    if (message.body.empty() && message.trust_class == 0) follow_withdrawal(message);
    if (message.target == use_key) return note_use(message, std::move(names));
    const ForeignClaims::key_type key{message.source, message.target};
    const auto known = foreign_.find(key);
    if (names.empty()) {
      foreign_.erase(key);
    } else if (known != foreign_.end() && known->second.names.covers(names)) {
      known->second.names = std::move(names);
    } else {
      const auto count =
          std::distance(foreign_.lower_bound({message.source, {}}), foreign_.upper_bound({message.source, "m"}));
      require(static_cast<std::size_t>(count) < 2 * most_claims, "the shard has too many claims");
      for (auto& [serial, own] : own_) {
        if ((own.state != State::queued && !own.is_held()) || !names.conflicts(own.names)) continue;
        for (const auto& [name, is_written] : own.names.names()) {
          if (names.conflicts(name, is_written)) own.asked.add(name, true);
        }
      }
      foreign_[key] = {std::move(names), ++last_number_, message.trust_class};
    }
    for (auto& [serial, own] : own_) advance(own);
  }

  Relay& relay_;
  Reports& reports_;
  /// By serial.
  std::map<std::uint64_t, Own> own_;
  ForeignClaims foreign_;
  /// By a map of the shard.
  std::map<std::string, Use> uses_;
  std::int64_t next_cleaning_ = 0;
  std::optional<Use> announced_;
  /// At the last `yield`.
  VariableSet in_use_;
  /// The last map-server that has ended.
  std::uint32_t ended_source_ = 0;
  VariableSet doubted_;
  std::optional<std::int64_t> doubted_since_;
  /// By source: when its probation ends.
  std::map<std::uint32_t, std::int64_t> late_;
  std::map<std::uint32_t, Excess> excesses_;
  /// When each was sent, by request.
  std::map<std::uint32_t, std::int64_t> probes_;
  std::uint64_t last_serial_ = 0;
  std::uint64_t last_number_ = 0;
  std::optional<std::int64_t> maintained_at_;
  /// Since when this shard has tried in vain to reach another.
  std::optional<std::int64_t> unanswered_since_;
  /// When the latest probe that reached another shard was sent.
  std::int64_t reached_at_ = -1;
  std::int64_t next_probe_ = 0;
  bool has_lost_claims_ = false;
  bool is_owner_cut_off_ = false;
};

}  // namespace mesh
