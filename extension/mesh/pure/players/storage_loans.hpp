// Which guild storages this map-server has borrowed from the bridge, and who waits for one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "../records/message.hpp"

namespace mesh {

/// The body of a relay message about a guild storage, as StorageMessage.swift specifies it.
struct StorageMessage {
  /// The first three ask for the storage, with rising force.
  enum class Verb : std::uint8_t { open, use, evict, in_use, gone };

  std::int32_t guild = 0;
  Verb verb = Verb::open;

  std::string encoded() const { return little_endian(static_cast<std::uint32_t>(guild)) + static_cast<char>(verb); }

  static std::optional<StorageMessage> decode(std::string_view body) {
    if (body.size() != 5 || static_cast<std::uint8_t>(body[4]) > static_cast<std::uint8_t>(Verb::gone)) return {};
    return StorageMessage{static_cast<std::int32_t>(read_little_endian(body)), static_cast<Verb>(body[4])};
  }
};

/// A loan goes from asked to held to returned, and ends when the node confirms the return. The storage is not asked
/// for again before that, so a copy that is saved a second time after a lost link is never older than another loan's.
class StorageLoans {
 public:
  using Verb = StorageMessage::Verb;
  enum class Outcome { held, in_use, gone, late };

  struct Wish {
    Verb verb;
    /// The member on whose behalf the storage is wanted.
    std::uint32_t character;
    std::int64_t deadline;
    /// Called exactly once, and never from `want`. It may call `want`.
    std::function<void(Outcome)> done;
  };

  /// A request can be lost with a bridge.
  static constexpr std::int64_t retry_interval = 1000;

  bool holds(std::int32_t guild) const { return is(guild, State::held); }
  std::vector<std::int32_t> held() const { return all(State::held); }
  std::vector<std::int32_t> returned() const { return all(State::returned); }

  /// A wish for a storage that is held waits for the next loan.
  void want(std::int32_t guild, Wish wish) {
    Loan& loan = loans_[guild];
    loan.wishes.push_back(std::move(wish));
    loan.next_request = 0;
  }

  /// Ends overdue wishes, and calls `ask(guild, wish)` with the most forceful wish of each storage that is due.
  template <typename Ask>
  void advance(std::int64_t now, Ask ask) {
    for (const std::int32_t guild : all(std::nullopt)) {
      end_wishes(guild, Outcome::late, [now](const Wish& wish) { return now >= wish.deadline; });
      Loan& loan = loans_.at(guild);
      if (loan.state != State::asked || loan.wishes.empty() || now < loan.next_request) continue;
      loan.next_request = now + retry_interval;
      const auto is_weaker = [](const Wish& left, const Wish& right) { return left.verb < right.verb; };
      ask(guild, *std::max_element(loan.wishes.begin(), loan.wishes.end(), is_weaker));
    }
  }

  /// The contents have arrived. Calls `install()` and then the wishes, unless the earlier loan has not ended.
  template <typename Install>
  void grant(std::int32_t guild, Install install) {
    State& state = loans_[guild].state;
    if (state != State::asked) return;
    state = State::held;
    install();
    end_wishes(guild, Outcome::held, [](const Wish&) { return true; });
  }

  /// A member on another shard has it open. Only those who want to open it give up.
  void note_in_use(std::int32_t guild) {
    end_wishes(guild, Outcome::in_use, [](const Wish& wish) { return wish.verb == Verb::open; });
  }

  void note_gone(std::int32_t guild) {
    end_wishes(guild, Outcome::gone, [](const Wish&) { return true; });
  }

  void give_back(std::int32_t guild) { loans_.at(guild).state = State::returned; }

  /// The node has ended the loan. Returns true if the storage was still held, so that it must be taken out of use.
  bool confirm(std::int32_t guild) {
    const auto loan = loans_.find(guild);
    if (loan == loans_.end() || loan->second.state == State::asked) return false;
    const bool was_held = std::exchange(loan->second.state, State::asked) == State::held;
    loan->second.next_request = 0;
    if (loan->second.wishes.empty()) loans_.erase(loan);
    return was_held;
  }

  /// An answer may have been lost with the link, so what was asked for is to be returned as well.
  void link_was_lost() {
    for (const std::int32_t guild : all(State::asked)) give_back(guild);
  }

 private:
  enum class State { asked, held, returned };

  struct Loan {
    State state = State::asked;
    std::vector<Wish> wishes;
    std::int64_t next_request = 0;
  };

  bool is(std::int32_t guild, State state) const {
    const auto loan = loans_.find(guild);
    return loan != loans_.end() && loan->second.state == state;
  }

  std::vector<std::int32_t> all(std::optional<State> state) const {
    std::vector<std::int32_t> guilds;
    for (const auto& [guild, loan] : loans_) {
      if (state ? loan.state == *state : !loan.wishes.empty()) guilds.push_back(guild);
    }
    return guilds;
  }

  template <typename Matches>
  void end_wishes(std::int32_t guild, Outcome outcome, Matches matches) {
    const auto loan = loans_.find(guild);
    if (loan == loans_.end()) return;
    std::vector<Wish> ended;
    for (Wish& wish : std::exchange(loan->second.wishes, {})) {
      (matches(wish) ? ended : loan->second.wishes).push_back(std::move(wish));
    }
    for (const Wish& wish : ended) wish.done(outcome);
  }

  std::map<std::int32_t, Loan> loans_;
};

}  // namespace mesh
