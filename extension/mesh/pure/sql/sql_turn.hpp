// The statements of a script's turn. If the turn is lost, they are sent again in a new one.
#pragma once

#include <deque>

#include "../base/codec.hpp"
#include "../base/fingerprint.hpp"
#include "../base/text.hpp"
#include "sql_channel.hpp"

namespace mesh {

struct SqlStep {
  std::string statement;
  bool is_for_logs = false;
  std::uint64_t ticket = 0;
  /// Of the rows that it has read from tables, or 0.
  std::uint64_t rows = 0;
};

/// Home's receipts keep a write from running twice. The repetition restores the session, takes the tables again, and
/// shows whether another script has changed what this one has read.
class SqlTurn {
 public:
  /// Beyond these, the oldest statements are not repeated.
  static constexpr std::size_t most_steps = 64;
  static constexpr std::size_t most_bytes = 24000;

  /// As `SqlChannel` counts them, or 0.
  std::uint32_t number = 0;
  /// A repeated read has had another answer.
  bool is_outdated = false;

  bool is_empty() const { return number == 0 && steps_.empty(); }

  /// Null unless a statement must be sent again before the next one.
  const SqlStep* next_repetition() const { return confirmed_ < steps_.size() ? &steps_[confirmed_] : nullptr; }

  void confirm(const SqlAnswer& answer) {
    SqlStep& step = steps_.at(confirmed_++);
    const std::uint64_t rows = rows_of(step, answer);
    is_outdated |= std::exchange(step.rows, rows) != rows;
  }

  void add(SqlStep step, const SqlAnswer& answer) {
    step.rows = rows_of(step, answer);
    bytes_ += step.statement.size();
    steps_.push_back(std::move(step));
    for (; steps_.size() > most_steps || bytes_ > most_bytes; steps_.pop_front()) {
      bytes_ -= steps_.front().statement.size();
    }
    confirmed_ = steps_.size();
  }

  /// Returns the number to release.
  std::uint32_t lose() { return confirmed_ = 0, std::exchange(number, 0); }

  Writer encode() const {
    Writer list;
    for (const SqlStep& step : steps_) {
      Writer value;
      value.text(1, step.statement).flag(2, step.is_for_logs).number(3, step.ticket);
      list.message(1, value.number(4, step.rows));
    }
    return list.flag(2, is_outdated);
  }

  /// The turn is lost. Throws `BadRecord`.
  static SqlTurn decode(const Reader& list) {
    SqlTurn turn;
    for (const Reader& value : list.messages(1, most_steps)) {
      turn.steps_.push_back({std::string(value.bytes(1)), value.flag(2), value.number(3), value.number(4)});
      turn.bytes_ += turn.steps_.back().statement.size();
    }
    turn.is_outdated = list.flag(2);
    return turn;
  }

 private:
  /// An answer without a table, such as the time, is no reason to doubt the script.
  static std::uint64_t rows_of(const SqlStep& step, const SqlAnswer& answer) {
    const bool reads_table = answer.columns > 0 && lower_case(step.statement).find("from") != std::string::npos;
    return reads_table ? Fingerprint().add_text(answer.text).value() : 0;
  }

  std::deque<SqlStep> steps_;
  std::size_t bytes_ = 0;
  /// How many of them have been answered under `number`.
  std::size_t confirmed_ = 0;
};

}  // namespace mesh
