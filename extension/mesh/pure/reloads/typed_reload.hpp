// What a GM's reload command means, and whether the GM has given it twice.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "../base/text.hpp"

namespace mesh {

class TypedReloads {
 public:
  static constexpr std::int64_t time_to_repeat = 30000;

  /// The word after "reload" in the command that does the same. Empty if `@reload` does not know the text.
  static std::string subject_of(std::string_view command, std::string_view text) {
    if (command != "reload") return std::string(command.substr(std::string_view("reload").size()));
    // In the order in which rAthena searches.
    static constexpr std::string_view subjects[] = {
        "achievementdb", "atcommand", "attendancedb", "barterdb", "battleconf", "cashdb",
        "instancedb",    "itemdb",    "logconf",      "mobdb",    "motd",       "msgconf",
        "pcdb",          "script",    "skilldb",      "statusdb", "questdb"};
    for (const std::string_view subject : subjects) {
      if (subject == lower_case(text)) return std::string(subject);
    }
    for (const std::string_view subject : subjects) {
      if (!text.empty() && subject.find(text) != subject.npos) return std::string(subject);
    }
    return {};
  }

  /// Notes a command that would change nothing. Returns whether it repeats the last such command.
  bool insists(std::uint32_t account, const std::string& subject, std::int64_t now) {
    const bool repeats = account == account_ && subject == subject_ && now - given_at_ <= time_to_repeat;
    account_ = account;
    subject_ = repeats ? std::string() : subject;
    given_at_ = now;
    return repeats;
  }

 private:
  std::uint32_t account_ = 0;
  std::string subject_;
  std::int64_t given_at_ = 0;
};

}  // namespace mesh
