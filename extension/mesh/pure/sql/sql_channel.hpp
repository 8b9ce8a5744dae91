// The extension's end of the connection to the node's SQL proxy, as ScriptConnection.swift specifies it.
#pragma once

#include <charconv>
#include <map>
#include <set>
#include <utility>

#include "../records/message.hpp"

namespace mesh {

/// The value of `MESH_SQL`.
struct SqlProxy {
  std::uint16_t port = 0;
  std::string token;

  static std::optional<SqlProxy> parse(std::string_view text) {
    const std::size_t colon = text.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    SqlProxy proxy{0, std::string(text.substr(colon + 1))};
    const char* const end = text.data() + colon;
    if (std::from_chars(text.data(), end, proxy.port).ptr != end || proxy.port == 0) return std::nullopt;
    return proxy;
  }
};

struct SqlQuery {
  static constexpr std::size_t longest_statement = 1 << 20;

  std::string npc;
  std::string statement;
  bool is_for_logs = false;
  bool blocks = false;
  /// The turn ends with this statement.
  bool is_last = false;
  /// From `SqlMarks`, or empty.
  std::string mark = {};
};

struct SqlAnswer {
  /// `lost` is a failure that the proxy does not know of.
  enum class Kind : std::uint8_t { rows = 1, error, failed, slow, lost };

  static constexpr std::size_t longest = (64 << 20) + 13;

  Kind kind;
  /// The cells, or else the message.
  std::string text = {};
  bool may_have_run = false;
  std::uint32_t id = 0;
  std::uint32_t columns = 0;
  std::uint32_t rows = 0;
  /// The cause of the failure can pass, so the statement is worth another attempt.
  bool is_passing = false;

  static SqlAnswer passing(std::string reason, bool may_have_run) {
    return {Kind::lost, std::move(reason), may_have_run, 0, 0, 0, true};
  }

  bool is_failure() const { return kind == Kind::failed || kind == Kind::lost; }

  /// Removes a cell from the front of `cells`. Scripts read NULL as an empty text. Throws `BadMessage`.
  static std::string_view take_cell(std::string_view& cells) {
    const std::uint32_t length = read_little_endian(take_bytes(cells, 4));
    return take_bytes(cells, length == UINT32_MAX ? 0 : length);
  }

  /// Removes a complete frame from the front of `bytes`. Throws `BadMessage`.
  static std::optional<SqlAnswer> take(std::string_view& bytes) {
    if (bytes.size() < 4) return std::nullopt;
    const std::size_t size = read_little_endian(bytes);
    if (size > longest) throw BadMessage("an answer has more than 64 MiB");
    if (bytes.size() - 4 < size) return std::nullopt;
    std::string_view body = take_bytes(bytes, 4 + size).substr(4);
    SqlAnswer answer{static_cast<Kind>(take_bytes(body, 1).front())};
    answer.id = read_little_endian(take_bytes(body, 4));
    if (answer.kind == Kind::rows) {
      answer.columns = read_little_endian(take_bytes(body, 4));
      answer.rows = read_little_endian(take_bytes(body, 4));
      answer.check(body);
    } else if (answer.kind == Kind::error) {
      take_bytes(body, 2);
    } else if (answer.kind == Kind::failed) {
      const char flags = take_bytes(body, 1).front();
      answer.may_have_run = (flags & 1) != 0;
      answer.is_passing = (flags & 2) != 0;
    } else if (answer.kind != Kind::slow) {
      throw BadMessage("an answer is of an unknown kind");
    }
    answer.text = body;
    return answer;
  }

 private:
  static std::string_view take_bytes(std::string_view& bytes, std::size_t count) {
    if (bytes.size() < count) throw BadMessage("an answer is too short");
    return std::exchange(bytes, bytes.substr(count)).substr(0, count);
  }

  void check(std::string_view cells) const {
    for (auto left = static_cast<std::uint64_t>(columns) * rows; left > 0; --left) take_cell(cells);
    if (!cells.empty() || (columns == 0 && rows != 0)) throw BadMessage("an answer has the wrong number of cells");
  }
};

/// Every query gets exactly one answer, and none is sent twice.
class SqlChannel {
 public:
  static constexpr std::size_t most_open = 4096;
  static constexpr std::size_t most_unsent = 64 << 20;

  void open(std::string_view token) {
    is_open_ = true;
    add(Up::hello, token);
  }

  /// Fails the open queries and ends all turns.
  void close(const std::string& reason) {
    for (const auto& entry : std::exchange(open_, {})) {
      answers_.emplace(entry.first, SqlAnswer::passing(reason, true));
    }
    is_open_ = false;
    turns_.clear();
    input_.clear();
    output_.clear();
  }

  /// Returns the query's id. `turn` is 0 before the first query of a turn, and after its last.
  std::uint32_t ask(std::uint32_t& turn, const SqlQuery& query) {
    if (!is_open_) return refuse("the node's SQL proxy cannot be reached");
    if (turn != 0 && turns_.count(turn) == 0) return refuse("its turn was lost with the connection to the SQL proxy");
    if (query.statement.size() > SqlQuery::longest_statement) {
      const SqlAnswer refusal{SqlAnswer::Kind::lost, "the statement has more than 1 MiB"};
      return answers_.emplace(next_id(), refusal).first->first;
    }
    if (open_.size() == most_open || output_.size() > most_unsent) return refuse("4,096 queries or 64 MiB are waiting");
    const std::uint32_t id = next_id();
    if (turn == 0) turns_.insert(turn = id);
    const std::string npc = query.npc.substr(0, UINT8_MAX);
    const auto flags =
        static_cast<char>(query.is_for_logs | query.blocks << 1 | query.is_last << 2 | (query.mark.empty() ? 0 : 8));
    add(Up::query, little_endian(id) + little_endian(turn) + flags + query.mark + static_cast<char>(npc.size()) + npc +
                       query.statement);
    if (query.is_last) turns_.erase(std::exchange(turn, 0));
    open_[id] = false;
    return id;
  }

  /// Returns the id of a query that cannot be sent now.
  std::uint32_t refuse(const std::string& reason) {
    return answers_.emplace(next_id(), SqlAnswer::passing(reason, false)).first->first;
  }

  void release(std::uint32_t turn) {
    if (turns_.erase(turn) > 0) add(Up::release, little_endian(turn));
  }

  /// Throws `BadMessage`.
  void receive(std::string_view bytes) {
    std::string_view rest = input_.append(bytes);
    while (std::optional<SqlAnswer> answer = SqlAnswer::take(rest)) {
      const auto query = open_.find(answer->id);
      if (query == open_.end()) continue;
      query->second = true;
      if (answer->kind == SqlAnswer::Kind::slow) continue;
      answers_.emplace(query->first, std::move(*answer));
      open_.erase(query);
    }
    if (rest.size() < input_.size()) std::string(rest).swap(input_);
  }

  bool is_answered(std::uint32_t id) const { return answers_.count(id) > 0; }
  /// For an open query.
  bool is_slow(std::uint32_t id) const { return open_.at(id); }

  /// Forgets the query. An answer that has not arrived will be ignored.
  SqlAnswer take(std::uint32_t id) {
    open_.erase(id);
    auto entry = answers_.extract(id);
    return entry ? std::move(entry.mapped()) : SqlAnswer{SqlAnswer::Kind::lost, "no answer came in time", true};
  }

  std::string_view unsent() const { return output_; }
  void mark_sent(std::size_t count) { output_.erase(0, count); }

 private:
  enum class Up : char { hello = 1, query, release };

  std::uint32_t next_id() { return ++last_id_ != 0 ? last_id_ : ++last_id_; }

  void add(Up kind, std::string_view body) {
    output_.append(little_endian(static_cast<std::uint32_t>(body.size() + 1)) + static_cast<char>(kind)).append(body);
  }

  bool is_open_ = false;
  std::uint32_t last_id_ = 0;
  std::set<std::uint32_t> turns_;
  /// Whether the proxy has called each query slow.
  std::map<std::uint32_t, bool> open_;
  std::map<std::uint32_t, SqlAnswer> answers_;
  std::string input_;
  std::string output_;
};

}  // namespace mesh
