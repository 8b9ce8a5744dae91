#include "../mesh/pure/players/storage_loans.hpp"

#include "check.hpp"

namespace {

using mesh::StorageLoans;
using mesh::StorageMessage;
using Outcome = StorageLoans::Outcome;
using Verb = StorageLoans::Verb;

struct Borrower {
  static constexpr std::int32_t guild = 5;

  StorageLoans loans;
  std::vector<Outcome> outcomes;
  int installed = 0;

  void want(Verb verb, std::int64_t deadline = 5000) {
    loans.want(guild, {verb, 150001, deadline, [this](Outcome outcome) { outcomes.push_back(outcome); }});
  }

  std::vector<Verb> requests(std::int64_t now) {
    std::vector<Verb> verbs;
    loans.advance(now, [&](std::int32_t, const StorageLoans::Wish& wish) { verbs.push_back(wish.verb); });
    return verbs;
  }

  void grant() {
    loans.grant(guild, [this] { ++installed; });
  }
};

}  // namespace

TEST(a_storage_is_asked_for_with_the_most_forceful_wish_until_it_arrives) {
  Borrower borrower;
  borrower.want(Verb::open);
  borrower.want(Verb::use);
  CHECK(borrower.requests(0) == std::vector{Verb::use});
  CHECK(borrower.requests(999).empty());
  CHECK(borrower.requests(1000) == std::vector{Verb::use});
  borrower.grant();
  CHECK(borrower.outcomes == std::vector{Outcome::held, Outcome::held});
  CHECK(borrower.loans.holds(Borrower::guild) && borrower.requests(3000).empty());
}

TEST(a_storage_that_is_open_elsewhere_refuses_only_those_who_want_to_open_it) {
  Borrower borrower;
  borrower.want(Verb::open);
  borrower.want(Verb::evict);
  borrower.loans.note_in_use(Borrower::guild);
  CHECK(borrower.outcomes == std::vector{Outcome::in_use});
  borrower.loans.note_gone(Borrower::guild);
  CHECK(borrower.outcomes == std::vector{Outcome::in_use, Outcome::gone});
}

TEST(a_storage_that_comes_too_late_is_held_so_that_it_gets_returned) {
  Borrower borrower;
  borrower.want(Verb::use, 700);
  CHECK(borrower.requests(700).empty() && borrower.outcomes == std::vector{Outcome::late});
  borrower.grant();
  CHECK(borrower.outcomes.size() == 1 && borrower.loans.held() == std::vector{Borrower::guild});
}

TEST(a_storage_is_not_asked_for_again_before_its_return_is_confirmed) {
  Borrower borrower;
  borrower.grant();
  borrower.loans.give_back(Borrower::guild);
  borrower.want(Verb::open);
  borrower.grant();
  CHECK(borrower.requests(0).empty() && borrower.installed == 1 && borrower.outcomes.empty());
  CHECK(!borrower.loans.confirm(Borrower::guild));
  CHECK(borrower.requests(0) == std::vector{Verb::open});
}

TEST(after_a_lost_link_an_unanswered_request_is_returned_and_a_held_storage_stays) {
  Borrower borrower;
  borrower.want(Verb::open);
  borrower.loans.grant(6, [] {});
  borrower.loans.link_was_lost();
  CHECK(borrower.loans.returned() == std::vector{Borrower::guild} && borrower.loans.holds(6));
  CHECK(borrower.loans.confirm(6) && !borrower.loans.holds(6));
}

TEST(a_storage_message_has_a_guild_and_a_known_verb) {
  const std::string body = StorageMessage{70000, Verb::evict}.encoded();
  CHECK(body == std::string("\x70\x11\x01\x00\x02", 5));
  CHECK(StorageMessage::decode(body)->guild == 70000 && StorageMessage::decode(body)->verb == Verb::evict);
  CHECK(!StorageMessage::decode(body.substr(1)) && !StorageMessage::decode(body.substr(0, 4) + "\x05"));
}
