#include "../mesh/pure/world/war.hpp"

#include "check.hpp"

namespace {

using mesh::War;
using Outcome = War::Outcome;
using Request = War::Request;

constexpr std::int64_t minute = 60000;
constexpr std::int64_t hour = 60 * minute;
/// A full hour, at which the wars below begin.
constexpr std::int64_t opening = 500000 * hour;

War war_seen_until(std::int64_t time) {
  War war;
  war.observe(true, opening);
  war.observe(true, time);
  const mesh::Writer value = war.encode();
  return War::decode(mesh::Reader(value.bytes()));
}

Outcome outcome_at(const War& war, Request request, std::int64_t now) {
  return war.outcome(request, now, now - now % hour);
}

}  // namespace

TEST(a_running_war_is_recorded_once_a_minute_and_peace_never) {
  War war;
  CHECK(!war.observe(false, opening - hour));
  CHECK(war.observe(true, opening));
  CHECK(!war.observe(true, opening + minute - 1));
  CHECK(war.observe(true, opening + minute));
  CHECK(war.changed == opening);
  CHECK(war.observe(false, opening + minute + 1));
  CHECK(!war.observe(false, opening + hour));
}

TEST(a_war_resumes_without_starting_again) {
  const War war = war_seen_until(opening + 30 * minute);
  CHECK(war.continues(opening + 31 * minute));
  CHECK(outcome_at(war, Request::none, opening + 31 * minute) == Outcome::resume);
  CHECK(outcome_at(war, Request::start, opening + 31 * minute) == Outcome::resume);
}

TEST(a_war_whose_end_fell_into_the_interruption_ends) {
  CHECK(outcome_at(war_seen_until(opening + 119 * minute), Request::end, opening + 126 * minute) == Outcome::end);
}

TEST(a_war_started_in_the_hour_after_a_scheduled_end_resumes) {
  CHECK(outcome_at(war_seen_until(opening + 5 * minute), Request::end, opening + 6 * minute) == Outcome::resume);
}

TEST(after_a_long_interruption_the_schedule_decides) {
  const War war = war_seen_until(opening + 5 * minute);
  CHECK(!war.continues(opening + hour));
  CHECK(outcome_at(war, Request::start, opening + hour) == Outcome::resume);
  CHECK(outcome_at(war, Request::none, opening + 24 * hour) == Outcome::end);
}

TEST(a_war_ended_early_stays_ended_until_the_next_one) {
  War war = war_seen_until(opening + 5 * minute);
  war.observe(false, opening + 6 * minute);
  CHECK(outcome_at(war, Request::start, opening + hour) == Outcome::peace);
  CHECK(outcome_at(war, Request::start, opening + 48 * hour) == Outcome::start);
}

TEST(a_shard_without_a_record_follows_the_schedule) {
  CHECK(outcome_at(War{}, Request::start, opening) == Outcome::start);
  CHECK(outcome_at(War{}, Request::end, opening) == Outcome::peace);
}

TEST(a_war_record_with_an_impossible_time_is_refused) {
  const mesh::Writer value = mesh::Writer().flag(1, true).number(3, ~std::uint64_t{0});
  CHECK_THROWS(War::decode(mesh::Reader(value.bytes())));
}
