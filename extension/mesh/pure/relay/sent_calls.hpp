// Repeats scripts' calls to other shards until they are answered. docs/design/bridge.md describes the design.
#pragma once

#include <list>
#include <set>

#include "../base/containers.hpp"
#include "../records/module.hpp"
#include "relay.hpp"
#include "ticket.hpp"

namespace mesh {

struct SentCall {
  Topic topic;
  Destination to;
  std::string body;
  std::uint32_t actor = 0;
  /// The call is in the records, and its receiver carries it out only once. A question is simply asked again.
  bool has_effect = true;
  /// Of all shards, each gets the call only after the previous one has answered.
  bool is_in_turn = false;
  /// A script will take the answer.
  bool is_awaited = false;
  /// For the operator, if no script awaits a call that is missed.
  std::string npc = {};
  std::string command = {};
  std::string target = {};
};

/// A shard gets the calls in the order in which they were made.
class SentCalls {
 public:
  struct Receivers {
    /// The map-servers that serve now, by a name that a successor has too. The number is 0 if it is unknown.
    std::map<std::string, std::uint32_t> servers = {};
    /// No further receiver is away.
    bool is_complete = true;
  };

  /// Beyond this number, the oldest call that no script awaits is missed.
  static constexpr std::size_t most_calls = 20000;
  /// A call without an answer is sent again after this time, also if nothing shows that it was lost.
  static constexpr std::int64_t longest_silence = 10000;
  static constexpr std::int64_t refusal_pause = 200;
  /// The bridge does not know the target. Beyond this count, a player in the directory counts as gone.
  static constexpr int most_refusals = 200;

  std::function<Receivers(const Destination&)> receivers_of;
  std::function<void(const SentCall&)> on_missed;

  SentCalls(Relay& link, Store& store, Reports& warnings) : relay_(link), store_(store), reports_(warnings) {
    relay_.on(Topic::hello, [this](const RelayMessage&) { withdraw([](std::uint32_t) { return true; }); });
  }

  /// `author` is a random number. With `is_trusted`, the recorded calls go out in this host's name.
  void restore(Restoration& restoration, std::uint64_t author, bool is_trusted) {
    author_ = author | 1;
    std::multimap<std::uint64_t, Entry> found;
    for (const Key& key : store_.keys_named(RecordType::world, prefix)) {
      restoration.one(key, [&](const Key&, const Reader& value) {
        require(is_trusted, "a class 0 host does not take it over from a volunteer");
        Entry entry = decode(value);
        require(key == key_of(entry.ticket), "it has another call's name");
        found.emplace(entry.ticket.serial, std::move(entry));
      });
    }
    // Serials go on across map-servers, so that they give the order.
    for (auto& [serial, entry] : found) insert(std::move(entry)), last_serial_ = serial;
  }

  Ticket add(SentCall call) {
    if (entries_.size() >= most_calls) make_room();
    const Ticket ticket{author_, ++last_serial_};
    const auto entry = insert({ticket, std::move(call)});
    record(*entry);
    advance(entry);
    return ticket;
  }

  /// Null if the call is over.
  const SentCall* find(const Ticket& ticket) const {
    const auto found = index_.find(ticket);
    return found != index_.end() ? &found->second->call : nullptr;
  }

  bool is_answered(const Ticket& ticket) const { return index_.at(ticket)->is_answered; }

  /// The receivers' replies. There are none if the target does not exist, or the bridge has refused the call.
  std::vector<std::string> take(const Ticket& ticket) {
    std::vector<std::string> replies = std::move(index_.at(ticket)->replies);
    erase(index_.at(ticket));
    return replies;
  }

  /// The record of a call with an effect, for `adopt` on the shard to which its script moves.
  Writer describe(const Ticket& ticket) const { return encode(*index_.at(ticket)); }

  /// Another shard repeats the call from now on. Later calls get a new author, so that they do not end its receipt.
  void hand_over(const Ticket& ticket) {
    erase(index_.at(ticket));
    author_ += 2;
    for (Entry& entry : entries_) {
      if (entry.ticket.author == ticket.author && !std::exchange(entry.shares_author, true)) record(entry);
    }
  }

  /// Continues the call that another shard has handed over. Throws `BadRecord`.
  void adopt(const Reader& value) {
    Entry adopted = decode(value);
    require(find(adopted.ticket) == nullptr, "its call is here already");
    adopted.shares_author = true;
    last_serial_ = std::max(last_serial_, adopted.ticket.serial);
    const auto entry = insert(std::move(adopted));
    record(*entry);
    advance(entry);
  }

  /// No script will take the answers of these calls. Their effects still happen.
  template <typename Test>
  void abandon(Test is_abandoned) {
    for (auto next = entries_.begin(); next != entries_.end();) {
      const auto entry = next++;
      if (!entry->call.is_awaited || !is_abandoned(entry->ticket)) continue;
      entry->call.is_awaited = false;
      entry->is_answered || !entry->call.has_effect ? erase(entry) : record(*entry);
    }
  }

  /// Whether an answer is on its way.
  bool has_attempts() const { return attempts_ > 0; }
  bool lacks_bridge() const { return !relay_.is_ready() || now_ < paused_until_; }

  /// Call whenever a map-server has come or gone, before any script runs.
  template <typename Test>
  void follow(Test is_serving) {
    withdraw([&](std::uint32_t server) { return server != 0 && !is_serving(server); });
    paused_until_ = 0;
    for (Entry& entry : entries_) entry.retry_at = 0;
    advance_all();
  }

  /// Call in each round.
  void tick(std::int64_t now) {
    now_ = now;
    if (due_at_ && now >= *due_at_) advance_all();
  }

 private:
  static constexpr const char* prefix = "call\t";
  /// Fits into a volunteer's burst on the relay.
  static constexpr std::size_t most_attempts = 3000;
  /// A new bridge ends the pause at once.
  static constexpr std::int64_t pause_without_bridge = 2000;

  struct Attempt {
    std::uint32_t request;
    std::uint32_t server;
  };

  struct Entry {
    Ticket ticket;
    SentCall call;
    bool is_repeated = false;
    bool is_answered = false;
    std::vector<std::string> replies = {};
    /// By receiver.
    std::map<std::string, Attempt> attempts = {};
    std::set<std::string> reached = {};
    std::int64_t retry_at = 0;
    int refusals = 0;
    /// Another shard may repeat a call of the same author, so this one must end no receipts.
    bool shares_author = false;
  };

  using Place = std::list<Entry>::iterator;

  static Key key_of(const Ticket& ticket) { return {RecordType::world, {}, prefix + ticket.name()}; }

  void record(const Entry& entry) {
    if (entry.call.has_effect) store_.put(key_of(entry.ticket), encode(entry));
  }

  static Writer encode(const Entry& entry) {
    const SentCall& call = entry.call;
    Writer value = entry.ticket.encode();
    value.number(1, static_cast<std::uint8_t>(call.topic)).number(2, static_cast<std::uint8_t>(call.to.route));
    value.text(3, call.to.target).number(5, call.actor).flag(6, call.is_in_turn).flag(7, call.is_awaited);
    value.text(8, call.npc).text(9, call.command).text(10, call.target).flag(11, entry.is_answered);
    if (!entry.is_answered) value.text(4, call.body);
    for (const std::string& reply : entry.replies) value.element(12, reply);
    return value.flag(13, entry.shares_author);
  }

  static Entry decode(const Reader& value) {
    constexpr std::size_t longest = RelayMessage::longest_name;
    const std::optional<Ticket> ticket = Ticket::in(value);
    const auto topic = static_cast<Topic>(value.number<std::uint8_t>(1));
    const Destination to{static_cast<Route>(value.number<std::uint8_t>(2)), std::string(value.bytes(3))};
    const bool has_route = to.route == Route::all || to.route == Route::map ||
                           (to.route == Route::character && to.target.size() == sizeof(std::uint32_t));
    require(ticket && Ticket::is_used_by(topic) && has_route, "it is no call of a script");
    Entry entry{*ticket,
                {topic, to, std::string(value.bytes(4)), value.number<std::uint32_t>(5), true, value.flag(6),
                 value.flag(7), value.text(8, longest), value.text(9, longest), value.text(10, longest)},
                true,
                value.flag(11)};
    for (const std::string_view reply : value.elements(12, Store::longest_value)) entry.replies.emplace_back(reply);
    entry.shares_author = value.flag(13);
    return entry;
  }

  Place insert(Entry entry) {
    const auto place = entries_.insert(entries_.end(), std::move(entry));
    index_[place->ticket] = place;
    if (!place->is_answered && place->call.has_effect) open_.insert(place->ticket);
    return place;
  }

  void erase(Place entry) {
    for (const auto& [receiver, attempt] : entry->attempts) relay_.cancel(attempt.request), --attempts_;
    store_.erase(key_of(entry->ticket));
    open_.erase(entry->ticket);
    index_.erase(entry->ticket);
    entries_.erase(entry);
  }

  void make_room() {
    const auto oldest =
        std::find_if(entries_.begin(), entries_.end(), [](const Entry& entry) { return !entry.call.is_awaited; });
    if (oldest == entries_.end()) return;
    reports_.exceeded("20,000 calls wait for other shards, so `" + oldest->call.command + "` was dropped");
    on_missed(oldest->call);
    erase(oldest);
  }

  template <typename Test>
  void withdraw(Test is_lost) {
    for (Entry& entry : entries_) {
      erase_where(entry.attempts, [&](const auto& attempt) {
        if (!is_lost(attempt.second.server)) return false;
        return relay_.cancel(attempt.second.request), --attempts_, true;
      });
    }
  }

  void advance_at(std::int64_t time) { due_at_ = std::min(due_at_.value_or(time), time); }

  void advance_all() {
    due_at_.reset();
    is_congested_ = false;
    for (auto next = entries_.begin(); next != entries_.end();) advance(next++);
  }

  void advance(Place entry) {
    if (entry->is_answered || !relay_.is_ready()) return;
    const std::int64_t earliest = std::max(entry->retry_at, paused_until_);
    if (now_ < earliest) return advance_at(earliest);
    const Receivers receivers = receivers_of(entry->call.to);
    bool is_over = receivers.is_complete;
    for (const auto& [receiver, server] : receivers.servers) {
      if (entry->reached.count(receiver) > 0) continue;
      is_over = false;
      const bool is_busy = entry->call.is_in_turn ? !entry->attempts.empty() : entry->attempts.count(receiver) > 0;
      if (!is_busy && !send(*entry, receiver, server)) return finish(entry);
    }
    if (is_over && entry->attempts.empty()) finish(entry);
  }

  /// Returns false if the call can never be sent.
  bool send(Entry& entry, const std::string& receiver, std::uint32_t server) {
    is_congested_ |= attempts_ >= most_attempts;
    if (is_congested_) return advance_at(now_ + refusal_pause), true;
    const SentCall& call = entry.call;
    std::string body = call.body;
    if (call.has_effect) {
      Writer fields = entry.ticket.encode();
      if (!entry.shares_author) {
        fields.number(Ticket::first_open_field, open_.lower_bound({entry.ticket.author, 0})->serial);
      }
      body += fields.flag(Ticket::is_repeated_field, entry.is_repeated).bytes();
    }
    const auto done = [this, ticket = entry.ticket, receiver](const Answers& answers) {
      conclude(index_.at(ticket), receiver, answers);
    };
    const Destination to = call.to.route == Route::all ? Destination::server(server) : call.to;
    const Relay::Sender sender(relay_, call.npc);
    const std::uint32_t request = relay_.ask(call.topic, to, body, call.actor, done, longest_silence, call.has_effect);
    if (request == 0) return advance_at(now_ + refusal_pause), body.size() <= RelayMessage::longest_body;
    entry.is_repeated = true;
    entry.attempts[receiver] = {request, server};
    ++attempts_;
    return true;
  }

  void conclude(Place entry, const std::string& receiver, const Answers& answers) {
    attempts_ -= entry->attempts.erase(receiver);
    if (!answers.replies.empty()) {
      entry->replies.push_back(answers.replies.front().body);
      entry->reached.insert(receiver);
      if (entry->call.to.route != Route::all) return finish(entry);
    } else if (answers.lacks_bridge) {
      paused_until_ = now_ + pause_without_bridge;
    } else if (!answers.is_late) {
      // The bridge refuses only a volunteer's calls for good.
      if (++entry->refusals > (relay_.trust_class() == 0 ? most_refusals : 0)) return finish(entry);
      entry->retry_at = now_ + refusal_pause;
    }
    advance(entry);
  }

  void finish(Place entry) {
    if (entry->call.is_awaited) {
      for (const auto& attempt : std::exchange(entry->attempts, {})) relay_.cancel(attempt.second.request), --attempts_;
      entry->is_answered = true;
      open_.erase(entry->ticket);
      return record(*entry);
    }
    const Route route = entry->call.to.route;
    // From a player's shard, an empty reply means a logout.
    const bool is_refused = route == Route::map && entry->replies == std::vector<std::string>(1);
    if (is_refused || (entry->replies.empty() && (route != Route::all || entry->is_repeated))) on_missed(entry->call);
    erase(entry);
  }

  Relay& relay_;
  Store& store_;
  Reports& reports_;
  std::list<Entry> entries_;
  std::map<Ticket, Place> index_;
  /// The calls with an effect that may be sent again.
  std::set<Ticket> open_;
  std::uint64_t author_ = 1;
  std::uint64_t last_serial_ = 0;
  std::size_t attempts_ = 0;
  /// A call has had to wait for room, and later ones wait behind it.
  bool is_congested_ = false;
  std::int64_t now_ = 0;
  std::int64_t paused_until_ = 0;
  std::optional<std::int64_t> due_at_;
};

}  // namespace mesh
