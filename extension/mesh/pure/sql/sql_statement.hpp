// Classifies a script's SQL statements by sql_kinds.inc.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "../base/text.hpp"

namespace mesh {

enum class SqlKind { harmless, setting, session, temporary, rows, write };

/// The words of a statement, split as by the proxy's `SQLLexer`.
class SqlWords {
 public:
  explicit SqlWords(std::string_view statement) : rest_(statement) {}

  /// In lower case. Empty at the end.
  std::string next() {
    while (!rest_.empty()) {
      const char first = rest_.front();
      if (first == '@') return std::string(take(1));
      if (is_in_word(first)) {
        return lower_case(take(std::find_if_not(rest_.begin(), rest_.end(), is_in_word) - rest_.begin()));
      }
      if (first == '#' ||
          (begins_with(rest_, "--") && (rest_.size() == 2 || static_cast<unsigned char>(rest_[2]) <= ' '))) {
        skip(1, "\n");
      } else if (begins_with(rest_, "/*")) {
        skip(2, "*/");
      } else if (first == '`') {
        skip(1, "`");
      } else if (first == '\'' || first == '"') {
        take(1);
        while (!rest_.empty() && rest_.front() != first) take(rest_.front() == '\\' ? 2 : 1);
        take(1);
      } else {
        take(1);
      }
    }
    return {};
  }

  bool contains(std::string_view wanted) {
    for (std::string word = next(); !word.empty(); word = next()) {
      if (word == wanted) return true;
    }
    return false;
  }

 private:
  static bool is_in_word(unsigned char byte) {
    const int letter = byte | 32;
    return (letter >= 'a' && letter <= 'z') || (byte >= '0' && byte <= '9') || byte == '_' || byte == '$' ||
           byte >= 128;
  }

  std::string_view take(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip(std::size_t opening, std::string_view closing) {
    take(rest_.find(closing, opening));
    take(closing.size());
  }

  std::string_view rest_;
};

inline SqlKind kind_of_sql(std::string_view statement) {
  constexpr int most_first_words = 5;
  SqlWords words(statement);
  std::string start;
  for (int count = 0; count < most_first_words; ++count) start += words.next() + ' ';
  const auto matches = [&](std::string_view first, std::string_view word) {
    return begins_with(start, first) && (word.empty() || SqlWords(statement).contains(word));
  };
#define MESH_SQL_KIND(kind, first, word) \
  if (matches(first " ", word)) return SqlKind::kind;
#include "../../sql_kinds.inc"
#undef MESH_SQL_KIND
  return SqlKind::write;
}

/// The node's own statements are for this host's database.
inline bool is_nodes_sql(std::string_view statement) { return begins_with(statement, "/*mesh-local*/"); }

/// Precedes a statement that home is to check as a volunteer's. No database would run it in this form.
inline constexpr const char* volunteer_sql_mark = "mesh-volunteer ";

/// Whether a volunteer's host would run it without asking home.
inline bool reads_no_table(std::string_view statement) {
  const std::string text = lower_case(statement);
  return begins_with(text, "set names ") || (begins_with(text, "select ") && text.find("from") == std::string::npos);
}

/// Whether a standby may run it.
inline bool is_harmless_sql(std::string_view statement) {
  const SqlKind kind = kind_of_sql(statement);
  return kind == SqlKind::harmless || kind == SqlKind::setting;
}

}  // namespace mesh
