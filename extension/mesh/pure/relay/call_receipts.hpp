// Remembers the replies to other shards' calls, so that a repeated call has no second effect.
#pragma once

#include <set>

#include "../base/containers.hpp"
#include "../records/module.hpp"
#include "relay.hpp"
#include "ticket.hpp"

namespace mesh {

/// A receipt is in the same batch as the call's effect. It lasts until a later call shows that its sender has the reply.
class CallReceipts {
 public:
  /// Beyond these limits, the oldest receipts go.
  static constexpr std::size_t most_receipts = 20000;
  static constexpr std::int64_t longest_life = 7 * 24 * 3600 * 1000;
  static constexpr std::size_t most_carried = 64;

  /// Whether a run that the call with this id has started is still waiting. The reply waits for it.
  std::function<bool(std::uint64_t)> is_running = [](std::uint64_t) { return false; };

  CallReceipts(Relay& link, Store& store) : relay_(link), store_(store) {
    relay_.is_repetition = [this](const RelayMessage& request) { return is_repetition(request); };
    relay_.takes_reply = [this](const RelayMessage& request, std::string_view body) { return keep(request, body); };
  }

  void restore(Restoration& restoration) {
    for (const Key& key : store_.keys_named(RecordType::world, prefix)) {
      restoration.one(key, [&](const Key&, const Reader& value) { require(key == add(value), "it has another name"); });
    }
  }

  /// The newest receipts of calls to a player who crosses. Their repetitions follow the player.
  Writer of_character(std::uint32_t character) const {
    Writer list;
    std::size_t count = 0;
    for (auto at = by_age_.rbegin(); at != by_age_.rend() && count < most_carried; ++at) {
      const Receipt& receipt = receipts_.at(at->second);
      if (receipt.character != character || receipt.reply.size() > longest_carried_reply) continue;
      list.message(1, encode(at->second, receipt));
      ++count;
    }
    return list;
  }

  /// Throws `BadRecord`.
  void adopt(const Reader& list) {
    for (const Reader& value : list.messages(1, most_carried)) add(value);
  }

  /// Call in each round, with the Unix time in milliseconds.
  void tick(std::int64_t now) {
    now_ = now;
    erase_where(unanswered_, [this](const auto& entry) {
      const auto receipt = receipts_.find(entry.first);
      if (receipt == receipts_.end() || is_running(entry.first.id())) return false;
      return relay_.send_reply(entry.second, receipt->second.reply), true;
    });
    while (!by_age_.empty() && (by_age_.size() > most_receipts || now - by_age_.begin()->first > longest_life)) {
      erase(receipts_.find(by_age_.begin()->second));
    }
  }

 private:
  static constexpr const char* prefix = "receipt\t";
  static constexpr std::size_t longest_carried_reply = 64;

  struct Receipt {
    std::string reply;
    std::uint32_t character;
    std::int64_t time;
  };

  using Receipts = std::map<Ticket, Receipt>;

  static Key key_of(const Ticket& ticket) { return {RecordType::world, {}, prefix + ticket.name()}; }

  static std::optional<Ticket> ticket_of(const RelayMessage& request) {
    return Ticket::is_used_by(request.topic) ? Ticket::in(Reader(request.body)) : std::nullopt;
  }

  static Writer encode(const Ticket& ticket, const Receipt& receipt) {
    return ticket.encode().text(1, receipt.reply).number(2, receipt.character).number(3, receipt.time);
  }

  Key add(const Reader& value) {
    const std::optional<Ticket> ticket = Ticket::in(value);
    require(ticket.has_value(), "a receipt has no ticket");
    add(*ticket, {std::string(value.bytes(1)), value.number<std::uint32_t>(2), std::min(value.time(3), now_)});
    return key_of(*ticket);
  }

  void add(const Ticket& ticket, const Receipt& receipt) {
    if (const auto earlier = receipts_.find(ticket); earlier != receipts_.end()) erase(earlier);
    receipts_.emplace(ticket, receipt);
    by_age_.emplace(receipt.time, ticket);
    store_.put(key_of(ticket), encode(ticket, receipt));
  }

  Receipts::iterator erase(Receipts::iterator receipt) {
    store_.erase(key_of(receipt->first));
    by_age_.erase({receipt->second.time, receipt->first});
    return receipts_.erase(receipt);
  }

  bool is_repetition(const RelayMessage& request) {
    const std::optional<Ticket> ticket = ticket_of(request);
    if (!ticket) return false;
    const Reader fields(request.body);
    const Ticket first_open{ticket->author, fields.number(Ticket::first_open_field)};
    for (auto at = receipts_.lower_bound({ticket->author, 0}); at != receipts_.end() && at->first < first_open;) {
      unanswered_.erase(at->first);
      at = erase(at);
    }
    // A receipt that a volunteer has forged must not suppress a new call.
    const bool is_known = receipts_.count(*ticket) > 0 || unanswered_.count(*ticket) > 0;
    const bool is_repeated = is_known && fields.flag(Ticket::is_repeated_field);
    if (is_repeated || unanswered_.size() < most_receipts) unanswered_.insert_or_assign(*ticket, request);
    return is_repeated;
  }

  /// The reply goes to the latest repetition.
  bool keep(const RelayMessage& request, std::string_view reply) {
    const std::optional<Ticket> ticket = ticket_of(request);
    if (!ticket) return false;
    if (reply == Relay::absent) return unanswered_.erase(*ticket), false;
    add(*ticket, {std::string(reply), request.route == Route::character ? request.target_id() : 0, now_});
    if (is_running(ticket->id())) return true;
    const auto latest = unanswered_.extract(*ticket);
    relay_.send_reply(latest ? latest.mapped() : request, reply);
    return true;
  }

  Relay& relay_;
  Store& store_;
  Receipts receipts_;
  std::set<std::pair<std::int64_t, Ticket>> by_age_;
  /// The latest request of each call that is being carried out.
  std::map<Ticket, RelayMessage> unanswered_;
  std::int64_t now_ = 0;
};

}  // namespace mesh
