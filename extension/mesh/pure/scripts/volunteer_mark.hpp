// Says that a script on class 0 stems from a volunteer.
#pragma once

#include <optional>

#include "../base/codec.hpp"

namespace mesh {

/// It stays with the script through moves and crossings, in the same field of every kind of record.
struct VolunteerMark {
  /// The host against which the script's gains count, or 0 if the bridge did not know it.
  std::uint64_t host = 0;
  /// The volunteer has chosen the script's place and variables. Otherwise it has only asked for an event.
  bool may_be_forged = true;

  /// Throws `BadRecord`.
  static std::optional<VolunteerMark> in(const Reader& record) {
    if (!record.has(field)) return std::nullopt;
    const Reader value = record.message(field);
    return VolunteerMark{value.number(1), value.flag(2)};
  }

  /// It replaces a mark that the record has.
  static Writer& add(Writer& record, const std::optional<VolunteerMark>& mark) {
    return mark ? record.message(field, Writer().number(1, mark->host).flag(2, mark->may_be_forged)) : record;
  }

 private:
  static constexpr std::uint32_t field = 31;
};

}  // namespace mesh
