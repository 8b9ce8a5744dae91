// Names a player's record without revealing the login's secret.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>

#include "../records/key.hpp"

namespace mesh {

/// How long a restored record waits for its player, in milliseconds. Doors give up after two minutes.
inline constexpr std::int64_t longest_absence = 5 * 60 * 1000;

/// The finaliser of SplitMix64. Stored keys depend on it, so it must not change.
inline std::uint64_t scramble(std::uint64_t value) {
  value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
  value = (value ^ value >> 27) * 0x94d049bb133111eb;
  return value ^ value >> 31;
}

/// Tells two logins of a character apart, except once in 256 times. Every replica can read it, and `login_id1` has
/// only 31 bits, so a longer digest would let a replica find the login's secret by trying all values.
inline std::uint8_t login_digest(std::uint32_t character, std::uint32_t login_id1) {
  return static_cast<std::uint8_t>(scramble(std::uint64_t{character} << 32 | login_id1));
}

inline Key player_key(std::uint32_t account, std::uint32_t character, std::uint32_t login_id1) {
  const std::uint64_t who = scramble(std::uint64_t{account} << 32 | character);
  char name[17];
  std::snprintf(name, sizeof name, "%016llx",
                static_cast<unsigned long long>(scramble(who + login_digest(character, login_id1))));
  return {RecordType::player, "", name};
}

}  // namespace mesh
