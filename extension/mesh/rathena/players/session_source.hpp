// Where a session comes from, which decides how much of it is believed.
#pragma once

namespace mesh {

enum class SessionSource {
  /// The state of this shard.
  record,
  /// The same, if a volunteer may have written it and this host has class 0.
  volunteer_record,
  trusted_shard,
  volunteer_shard,
};

inline bool is_record(SessionSource source) {
  return source == SessionSource::record || source == SessionSource::volunteer_record;
}

inline bool is_believed(SessionSource source) {
  return source == SessionSource::record || source == SessionSource::trusted_shard;
}

}  // namespace mesh
