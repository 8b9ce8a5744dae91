// Decides which of a script's SQL statements may run on a standby.
#pragma once

#include <cctype>
#include <string>
#include <string_view>

#include "text.hpp"

namespace mesh {

/// The node's own statements are for this host's database.
inline bool is_nodes_sql(std::string_view statement) { return begins_with(statement, "/*mesh-local*/"); }

/// True for queries, session settings and `CREATE TABLE IF NOT EXISTS`.
inline bool is_harmless_sql(std::string_view statement) {
  std::string start;
  for (std::size_t index = 0; index < statement.size() && start.size() < 32; ++index) {
    const auto character = static_cast<unsigned char>(statement[index]);
    if (std::isalpha(character)) {
      start.push_back(static_cast<char>(std::tolower(character)));
    } else if (!start.empty() && start.back() != ' ') {
      start.push_back(' ');
    }
  }
  for (const char* words : {"set global ", "set persist ", "set statement ", "set password ", "set default role "}) {
    if (begins_with(start, words)) return false;
  }
  for (const char* words : {"select ", "show ", "describe ", "explain ", "set ", "create table if not exists "}) {
    if (begins_with(start, words)) return true;
  }
  return false;
}

}  // namespace mesh
