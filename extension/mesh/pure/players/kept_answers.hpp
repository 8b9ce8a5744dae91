// Answers of the char-server that the bridge repeats until a map-server has given them to their player.
#pragma once

#include <list>
#include <set>
#include <vector>

#include "../relay/relay_message.hpp"
#include "mail_mark.hpp"
#include "paid_requests.hpp"

namespace mesh {

struct AnswerReceipt {
  std::uint32_t account = 0;
  std::uint32_t character = 0;
  std::uint64_t number = 0;

  std::string frame() const { return mark_frame(account, character, "mesh_answer", 0, number); }
};

struct KeptAnswer {
  AnswerReceipt receipt;
  std::vector<std::uint8_t> bytes;
  /// When to look again whether the player can take it. 0 before the first look.
  std::int64_t next_try = 0;

  Frame frame() { return {bytes.data(), bytes.size()}; }

  /// Throws `BadRecord` unless the message has an answer with value that names the message's own player.
  static KeptAnswer decode(const RelayMessage& message) {
    constexpr std::size_t number_size = 8;
    const std::string_view body = message.body;
    require(body.size() > number_size, "it has no frame");
    const std::uint64_t number = read_little_endian(body) | std::uint64_t{read_little_endian(body.substr(4))} << 32;
    require(number >> 63 == 0, "its number is too large");
    KeptAnswer answer{{message.account, message.actor, number}, {body.begin() + number_size, body.end()}};
    const auto player = PaidRequests::receiver_of(answer.frame());
    require(player && player->id == (player->is_account ? message.account : message.actor),
            "it carries no value for its player");
    return answer;
  }
};

/// The answers that wait for their players, and those that this process has given.
class KeptAnswers {
 public:
  static constexpr std::size_t most_waiting = 10000;
  /// A copy comes only until the bridge has the receipt.
  static constexpr std::size_t most_given = 65536;

  bool knows(std::uint64_t number) const { return numbers_.count(number) > 0; }

  /// For a number that is not known. Returns false if too many wait.
  bool hold(KeptAnswer answer) {
    if (waiting_.size() == most_waiting) return false;
    numbers_.insert(answer.receipt.number);
    waiting_.push_back(std::move(answer));
    return true;
  }

  /// Removes the waiting answers that match and returns them, oldest first. Their numbers are no longer known.
  template <typename Matches>
  std::list<KeptAnswer> take(Matches matches) {
    std::list<KeptAnswer> taken;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      const auto answer = next++;
      if (!matches(*answer)) continue;
      numbers_.erase(answer->receipt.number);
      taken.splice(taken.end(), waiting_, answer);
    }
    return taken;
  }

  template <typename Matches>
  bool holds(Matches matches) {
    return std::any_of(waiting_.begin(), waiting_.end(), matches);
  }

  void note_given(const AnswerReceipt& receipt) {
    if (given_.size() == most_given) {
      numbers_.erase(given_.front().number);
      given_.pop_front();
    }
    numbers_.insert(receipt.number);
    given_.push_back(receipt);
  }

  const std::deque<AnswerReceipt>& given() const { return given_; }

 private:
  std::list<KeptAnswer> waiting_;
  std::deque<AnswerReceipt> given_;
  /// Of both.
  std::set<std::uint64_t> numbers_;
};

}  // namespace mesh
