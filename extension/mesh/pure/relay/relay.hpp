// The extension's end of the relay: sends messages to other shards, dispatches theirs, and matches replies to requests.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include "../base/reports.hpp"
#include "relay_message.hpp"

namespace mesh {

/// How a request ended.
struct Answers {
  /// How many map-servers got the request. 0 if the target was not found, or the request was refused or lost.
  std::size_t receivers = 0;
  /// Fewer than `receivers` if the time ran out. A receiver that could not read the request sends an empty body.
  std::vector<RelayMessage> replies;
  /// The time ran out, so the request may have been carried out without a reply.
  bool is_late = false;
  /// The request has not left this host.
  bool lacks_bridge = false;
};

/// All handlers run from the main loop while the map-server plays, never inside the call that set them up. A handler
/// may throw `BadRecord`, which drops the message and reports it.
class Relay {
 public:
  using Handler = std::function<void(const RelayMessage&)>;
  using Responder = std::function<std::string(const RelayMessage&)>;
  using Completion = std::function<void(const Answers&)>;

  /// The main loop checks every 100 ms, so a request ends within a second.
  static constexpr std::int64_t timeout = 900;
  /// How long a request waits for a player who is between two map-servers: as long as a door does.
  static constexpr std::int64_t longest_absence = 120000;
  static constexpr std::size_t most_requests = 10000;
  /// Beyond this many open requests, no further one waits for its player.
  static constexpr std::size_t most_waiting = 4000;
  /// Set in the number of a request whose sender understands `absent`.
  static constexpr std::uint32_t repeatable = 1U << 31;
  /// The reply if nothing was done, because the addressed character is not there. No other reply starts with a zero.
  static constexpr std::string_view absent{"\0", 1};
  static constexpr std::size_t most_queued_bytes = 32 << 20;
  /// The class in a receipt that the node gives because it has no bridge.
  static constexpr std::uint8_t no_bridge = 255;

  explicit Relay(Reports& reports) : reports_(reports) {}

  /// While it lives, a volunteer's next message names this NPC, so that the bridge can report whose call it refuses.
  class Sender {
   public:
    Sender(Relay& relay, std::string npc) : relay_(relay) { relay_.sender_ = std::move(npc); }
    Sender(const Sender&) = delete;
    Sender& operator=(const Sender&) = delete;
    ~Sender() { relay_.sender_.clear(); }

   private:
    Relay& relay_;
  };

  /// An NPC's file and line.
  std::function<std::string(const std::string& npc)> locate = [](const std::string&) { return ""; };

  /// Whether this map-server can act on a character now.
  std::function<bool(std::uint32_t)> has_character = [](std::uint32_t) { return true; };

  /// Whether a request must wait although its character is here. The next `player` message makes its sender repeat it.
  std::function<bool(const RelayMessage&)> is_untimely = [](const RelayMessage&) { return false; };

  /// Sees each message as it arrives, even before the map-server plays. If it returns true, no handler gets the message.
  std::function<bool(const RelayMessage&)> first_reader = [](const RelayMessage&) { return false; };

  /// For `CallReceipts`. If one returns true, no handler gets the request, or the reply is not sent.
  std::function<bool(const RelayMessage&)> is_repetition = [](const RelayMessage&) { return false; };
  std::function<bool(const RelayMessage&, std::string_view)> takes_reply = [](auto&, auto) { return false; };

  /// Also for topics `hello`, `ready` and `leader`. At `hello`, forget what other shards have published: the bridge
  /// repeats what is still true before `ready`.
  void on(Topic topic, Handler handler) { handlers_[topic].push_back(std::move(handler)); }

  /// Like `on`, and sends the result as the reply if the sender awaits one.
  void serve(Topic topic, Responder responder) {
    on(topic, [this, responder = std::move(responder)](const RelayMessage& asked) { reply(asked, responder(asked)); });
  }

  /// Shows `takes` each message of the topic first. If it returns true, the handlers run only at `resume`.
  void postpone(Topic topic, std::function<bool(const RelayMessage&)> takes) { postponers_[topic] = std::move(takes); }

  void resume(const RelayMessage& message) {
    const auto handlers = handlers_.find(message.topic);
    if (handlers == handlers_.end()) return reply(message, {});
    for (const Handler& handler : handlers->second) {
      if (!guarded(message.topic, [&] { handler(message); })) reply(message, {});
    }
  }

  /// Calls `flush(true)` before each message that may depend on shared state, possibly inside a script, and
  /// `flush(false)` in each round of the main loop.
  void before_sending(std::function<void(bool is_urgent)> flush) { flushes_.push_back(std::move(flush)); }

  /// Whether `hello` has arrived on this link. The handlers may not have seen it yet.
  bool has_hello() const { return has_hello_; }
  /// Whether the handlers run.
  bool is_open() const { return is_open_; }
  /// Whether a bridge has admitted this map-server and sent what it keeps.
  bool is_ready() const { return is_ready_; }
  bool is_leader() const { return is_leader_; }
  /// This map-server's number in the `source` of its messages, or 0 before the first `hello`.
  std::uint32_t self() const { return self_; }
  /// Of this host.
  std::uint8_t trust_class() const { return trust_class_; }
  /// The host id of the last volunteer that has run this shard, or 0 if the bridge knows of none.
  std::uint64_t last_volunteer() const { return last_volunteer_; }

  /// Returns false if the message is too large, or if the map-server is not playing or has no link to its node.
  bool send(Topic topic, const Destination& to, std::string_view body, std::uint32_t actor = 0) {
    return enqueue(topic, to, body, actor, 0);
  }

  /// Calls `done` exactly once: when every receiver has replied, or after `limit` ms. Returns the request's number, or
  /// 0 if it could not be sent, and then never calls `done`. A request to an absent character is repeated.
  std::uint32_t ask(Topic topic, const Destination& to, std::string_view body, std::uint32_t actor, Completion done,
                    std::int64_t limit = timeout, bool has_effect = true) {
    if (requests_.size() == most_requests) return refuse("10,000 requests are waiting for answers");
    if (++last_request_ == 0) ++last_request_;
    const bool follows = to.route == Route::character;
    // What is flushed first may ask too.
    const std::uint32_t number = last_request_ | (follows ? repeatable : 0);
    if (!enqueue(topic, to, body, actor, number, has_effect)) return 0;
    Request& request = requests_[number];
    request.done = std::move(done);
    request.limit = limit;
    if (follows) request.retry = {topic, read_little_endian(to.target), std::string(body), actor};
    return number;
  }

  /// Its completion is not called.
  void cancel(std::uint32_t request) { requests_.erase(request); }

  /// Like `send`, but reaches a character who is between two map-servers.
  void tell(Topic topic, const Destination& to, std::string_view body, std::uint32_t actor = 0) {
    if (to.route == Route::character) return void(ask(topic, to, body, actor, [](const Answers&) {}));
    send(topic, to, body, actor);
  }

  /// Awaits no replies. Returns the `request` of the receipt, which goes to the handlers of that topic and shows the
  /// message's place among those of other shards. Returns 0 if the message could not be sent.
  std::uint32_t send_with_receipt(Topic topic, const Destination& to, std::string_view body) {
    if (++last_request_ == 0) ++last_request_;
    const std::uint32_t request = last_request_;
    return enqueue(topic, to, body, 0, request) ? request : 0;
  }

  /// For a message with route `player` or `shard` that depends on shared state.
  void flush_shared_state() { flush(true); }

  /// Does nothing if the sender awaits no reply.
  void reply(const RelayMessage& to, std::string_view body, std::uint32_t actor = 0) {
    if (to.request == 0 || to.route == Route::variable) return;
    bool is_taken = false;
    guarded(to.topic, [&] { is_taken = takes_reply(to, body); });
    if (!is_taken) send_reply(to, body, actor);
  }

  /// For a reply that `takes_reply` has kept back.
  void send_reply(const RelayMessage& to, std::string_view body, std::uint32_t actor = 0) {
    enqueue(to.topic, {Route::reply, little_endian(to.source)}, body, actor, to.request);
  }

  /// Publishes a value with route `shard`, now and to every later bridge. An empty body withdraws it. Keys must be
  /// unique across topics.
  void publish(Topic topic, const std::string& key, std::string_view body) {
    const auto known = published_.find(key);
    if (known == published_.end() ? body.empty() : known->second.second == body) return;
    if (body.empty()) {
      published_.erase(known);
    } else {
      published_[key] = {topic, std::string(body)};
    }
    if (is_ready_) enqueue(topic, {Route::shard, key}, body, 0, 0);
  }

  /// Also works before the map-server plays.
  bool write_variable(Topic topic, const std::string& key, std::string_view body, std::uint32_t seen_version) {
    return has_hello_ &&
           push({topic, Route::variable, 0, seen_version, 0, 0, 0, 0, take_sender(), key, std::string(body)});
  }

  /// Tells the operator about a call that could not reach its target. `map` is the calling NPC's.
  void miss(std::string_view command, std::string_view npc, std::string_view map, std::string_view target) {
    if (!is_open_ || ++misses_ > most_misses_per_batch) return;
    std::string payload;
    for (std::string_view part : {command, npc, map, target}) {
      part = part.substr(0, RelayMessage::longest_name);
      payload.append(1, static_cast<char>(part.size())).append(part);
    }
    outgoing_.emplace_back(MessageKind::miss, std::move(payload));
  }

  // The rest is for the main loop.

  /// Queues a message from the node. Throws `BadMessage`.
  void receive(std::string_view payload) {
    std::optional<RelayMessage> message = RelayMessage::decode(payload);
    if (!message) throw BadMessage("a relay message is malformed");
    if (incoming_bytes_ + payload.size() > most_queued_bytes) throw BadMessage("32 MiB of relay messages are waiting");
    if (message->topic == Topic::hello) {
      has_hello_ = true;
      trust_class_ = message->trust_class;
      if (const std::string_view host = message->body; host.size() == 8) {
        last_volunteer_ = std::uint64_t{read_little_endian(host.substr(4))} << 32 | read_little_endian(host);
      }
    }
    bool is_taken = true;
    guarded(message->topic, [&] { is_taken = first_reader(*message); });
    if (is_taken) return;
    incoming_bytes_ += payload.size();
    incoming_.push_back(std::move(*message));
  }

  /// For a message that `first_reader` has kept back.
  void queue(RelayMessage message) { incoming_.push_back(std::move(message)); }

  /// Runs the handlers of the queued messages.
  void dispatch() {
    is_open_ = true;
    incoming_bytes_ = 0;
    for (const RelayMessage& message : std::exchange(incoming_, {})) handle(message);
    flush(false);
  }

  bool awaits_answers() const { return !requests_.empty(); }

  /// Ends overdue requests. A request's time starts with the first call after `ask`.
  void expire(std::int64_t now) {
    std::vector<std::uint32_t> overdue;
    for (auto& [number, request] : requests_) {
      if (request.retry && request.retry->is_waiting) {
        if (!advance_retry(number, request, now)) overdue.push_back(number);
        continue;
      }
      if (!request.deadline) request.deadline = now + request.limit;
      request.answers.is_late = now >= *request.deadline;
      if (request.answers.is_late) overdue.push_back(number);
    }
    // A completion may cancel other requests.
    for (const std::uint32_t number : overdue) {
      if (requests_.count(number) > 0) finish(number);
    }
  }

  /// The link to the node is lost. Unsent messages are dropped, so that none arrives long after its time.
  void close() {
    has_hello_ = is_open_ = is_ready_ = needs_checkpoint_ = false;
    outgoing_.clear();
    incoming_.clear();
    outgoing_bytes_ = incoming_bytes_ = 0;
  }

  /// Whether a waiting message has an effect. The records of its cause must be in the same batch, or a successor could
  /// send the message again.
  bool needs_checkpoint() const { return needs_checkpoint_; }

  void move_to(Outbox& outbox) {
    for (const auto& [kind, payload] : std::exchange(outgoing_, {})) outbox.add(kind, payload);
    outgoing_bytes_ = misses_ = 0;
    needs_checkpoint_ = false;
  }

 private:
  static constexpr std::size_t most_misses_per_batch = 100;
  /// More than a mesh has shards.
  static constexpr std::size_t most_replies = 4096;

  /// A request is repeated only after `absent`, so it never takes effect twice.
  struct Retry {
    Topic topic;
    std::uint32_t character;
    std::string body;
    std::uint32_t actor;
    std::optional<std::int64_t> deadline = {};
    bool is_waiting = false;
    /// Since the request was last sent, a map-server has described the character.
    bool has_news = false;
    bool has_logged_out = false;
  };

  struct Request {
    std::optional<Retry> retry;
    Completion done;
    std::int64_t limit = timeout;
    Answers answers;
    bool has_receipt = false;
    std::optional<std::int64_t> deadline;
  };

  /// Returns false if the request is over.
  bool advance_retry(std::uint32_t number, Request& request, std::int64_t now) {
    Retry& retry = *request.retry;
    if (!retry.deadline) retry.deadline = now + longest_absence;
    // An empty reply means "not found". No reply at all counts as a missed call.
    if (retry.has_logged_out) request.answers.replies.emplace_back();
    if (retry.has_logged_out || now >= *retry.deadline) return false;
    if (!retry.has_news || !is_ready_) return true;
    retry.is_waiting = retry.has_news = request.has_receipt = false;
    request.deadline.reset();
    return enqueue(retry.topic, Destination::character(retry.character), retry.body, retry.actor, number);
  }

  void note_presence(const RelayMessage& message) {
    if (message.route != Route::player) return;
    for (auto entry = requests_.lower_bound(repeatable); entry != requests_.end(); ++entry) {
      std::optional<Retry>& retry = entry->second.retry;
      if (retry && retry->character == message.actor)
        (message.body.empty() ? retry->has_logged_out : retry->has_news) = true;
    }
  }

  bool refuse(const char* reason) {
    reports_.add(std::string("Did not send a message to another shard: ") + reason);
    return false;
  }

  void flush(bool is_urgent) {
    if (std::exchange(is_flushing_, true)) return;
    for (const auto& action : flushes_) action(is_urgent);
    is_flushing_ = false;
  }

  bool enqueue(Topic topic, const Destination& to, std::string_view body, std::uint32_t actor, std::uint32_t request,
               bool has_effect = true) {
    if (!is_open_) return false;
    const std::string sender = take_sender();
    if (to.route != Route::player && to.route != Route::shard) flush(true);
    return push({topic, to.route, actor, request, 0, 0, 0, 0, sender, to.target, std::string(body)}, has_effect);
  }

  std::string take_sender() {
    const std::string npc = std::exchange(sender_, {});
    if (trust_class_ == 0 || npc.empty()) return {};
    return (npc + '\t' + locate(npc)).substr(0, RelayMessage::longest_name);
  }

  bool push(const RelayMessage& message, bool has_effect = true) {
    if (!message.fits()) {
      reports_.exceeded("a message of topic " + std::to_string(static_cast<int>(message.topic)) + " for '" +
                        message.target.substr(0, 60) + "' has more than 60,000 bytes, and is not sent");
      return false;
    }
    if (outgoing_bytes_ > most_queued_bytes) return refuse("32 MiB are waiting");
    outgoing_bytes_ += outgoing_.emplace_back(MessageKind::relay, message.encoded()).second.size();
    needs_checkpoint_ |= has_effect && message.route != Route::player && message.route != Route::shard;
    note_presence(message);
    return true;
  }

  void handle(const RelayMessage& message) {
    if (message.topic == Topic::receipt || message.route == Route::reply) return collect(message);
    bool is_repeated = false;
    if (message.request != 0) guarded(message.topic, [&] { is_repeated = is_repetition(message); });
    if (is_repeated) return;
    const bool can_wait =
        message.route == Route::character && message.target.size() == 4 && (message.request & repeatable) != 0;
    if (can_wait && (!has_character(read_little_endian(message.target)) || is_untimely(message)))
      return reply(message, absent);
    note_presence(message);
    if (message.topic == Topic::hello) {
      self_ = message.source;
      is_ready_ = false;
    } else if (message.topic == Topic::leader) {
      is_leader_ = message.body == "\1";
    } else if (message.topic == Topic::ready) {
      is_ready_ = true;
      for (const auto& [key, value] : published_) enqueue(value.first, {Route::shard, key}, value.second, 0, 0);
    }
    bool is_postponed = false;
    const auto postponer = postponers_.find(message.topic);
    if (postponer != postponers_.end()) guarded(message.topic, [&] { is_postponed = postponer->second(message); });
    if (!is_postponed) resume(message);
  }

  void collect(const RelayMessage& message) {
    const auto found = requests_.find(message.request);
    if (found == requests_.end()) {
      if (message.topic == Topic::receipt && handlers_.count(message.topic) > 0) resume(message);
      return;
    }
    Request& request = found->second;
    if (request.retry && message.topic != Topic::receipt && message.body == absent) {
      request.answers = {};
      request.retry->is_waiting = true;
      if (requests_.size() > most_waiting) finish(message.request);
      return;
    }
    if (message.topic != Topic::receipt) {
      if (request.answers.replies.size() < most_replies) request.answers.replies.push_back(message);
    } else if (message.body.size() == 2) {
      request.has_receipt = true;
      request.answers.lacks_bridge = message.trust_class == no_bridge;
      request.answers.receivers = read_little_endian(message.body + std::string(2, '\0'));
    }
    if (request.has_receipt && request.answers.replies.size() >= request.answers.receivers) finish(message.request);
  }

  void finish(std::uint32_t number) {
    Request request = std::move(requests_.extract(number).mapped());
    request.answers.receivers = std::max(request.answers.receivers, request.answers.replies.size());
    const Topic topic = request.answers.replies.empty() ? Topic::receipt : request.answers.replies.front().topic;
    guarded(topic, [&] { request.done(request.answers); });
  }

  /// Returns whether the action has succeeded.
  template <typename Action>
  bool guarded(Topic topic, Action action) {
    try {
      return action(), true;
    } catch (const BadRecord& error) {
      reports_.add("Dropped a message of topic " + std::to_string(static_cast<int>(topic)) +
                   " from another shard: " + error.what());
      return false;
    }
  }

  Reports& reports_;
  std::string sender_;
  std::map<Topic, std::vector<Handler>> handlers_;
  std::map<Topic, std::function<bool(const RelayMessage&)>> postponers_;
  std::map<std::string, std::pair<Topic, std::string>> published_;
  std::map<std::uint32_t, Request> requests_;
  std::uint32_t last_request_ = 0;

  std::vector<RelayMessage> incoming_;
  std::size_t incoming_bytes_ = 0;
  std::vector<std::pair<MessageKind, std::string>> outgoing_;
  std::size_t outgoing_bytes_ = 0;
  std::size_t misses_ = 0;
  bool needs_checkpoint_ = false;

  std::vector<std::function<void(bool)>> flushes_;
  bool is_flushing_ = false;
  bool has_hello_ = false;
  bool is_open_ = false;
  bool is_ready_ = false;
  bool is_leader_ = false;
  std::uint32_t self_ = 0;
  std::uint8_t trust_class_ = 0;
  std::uint64_t last_volunteer_ = 0;
};

}  // namespace mesh
