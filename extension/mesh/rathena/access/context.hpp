// What every module shares: the records, warnings, clocks and the state of the process.
#pragma once

#include "../../pure/base/containers.hpp"
#include "../../pure/base/scoped_value.hpp"
#include "../../pure/players/directory.hpp"
#include "../../pure/records/module.hpp"
#include "../../pure/relay/relay.hpp"
#include "../../pure/scripts/renames.hpp"
#include "../../pure/variables/shared_values.hpp"
#include "compat.hpp"
#include "pandas.hpp"
#include "private_state.hpp"

namespace mesh {

enum class Stage {
  /// Databases and scripts are loading, and OnInit runs.
  loading,
  /// No timer runs. Start-up events run at the end of this stage.
  standby,
  restoring,
  playing,
  /// The last batch is written, and nothing more is recorded.
  stopping,
};

class AtCommandWrappers;
class CallReceipts;
class ClientHolds;
class GuestNpcs;
class OtherShards;
class Outlooks;
class ScriptRuns;
class SentCalls;
class SharedVariables;
class SqlLink;
class StartUp;
class SuspendedRuns;
class VolunteerScripts;
struct FarInstance;

struct WarpGoal {
  uint16 map;
  int16 x;
  int16 y;
  clr_type effect;
  bool checks_cell = false;
};

/// The state that many modules use, in the order of its construction.
struct Context {
  Context();

  Stage stage = Stage::loading;
  /// Set to end the current batch with a checkpoint.
  bool is_checkpoint_wanted = false;
  /// See `keep_awake`.
  t_tick awake_until = 0;
  /// Set when a map's flags have changed, until the other shards are told.
  bool has_new_map_flags = false;
  Store records;
  Reports reports;
  Relay relay{reports};
  SharedValues shared_values{relay, records, reports};
  /// The players of other shards.
  Directory directory;
  /// Complete after `Phase::instances`.
  Renames renames;
  /// The NPCs that are copies of NPCs on other shards, by id.
  std::unordered_set<int32> guest_ids;
  /// The ids of the loaded maps, the shard's own first. In a forked map-server, the slots between them are empty.
  std::vector<int16> own_maps;
  /// The indices of the other shards' maps. They are known before any shard runs.
  std::vector<uint16> other_maps;
  /// The maps of this shard that rAthena could not load.
  std::vector<std::string> missing_maps;
  /// By character: warps that wait for the player's suspended script.
  std::map<std::uint32_t, WarpGoal> postponed_warps;
  /// The characters of restored shops, until the char-server has answered their entries.
  std::set<std::uint32_t> shops_to_enter;
  /// Set before the modules are installed. It runs once, when the quests have been loaded.
  std::function<void()> after_quests;

  // To use one of these, a header must include its type, which the layers may forbid.
  AtCommandWrappers& at_command_wrappers;
  ClientHolds& client_holds;
  OtherShards& other_shards;
  Outlooks& outlooks;
  SentCalls& calls;
  CallReceipts& receipts;
  SqlLink& sql_link;
  SuspendedRuns& suspended_runs;
  ScriptRuns& script_runs;
  StartUp& start_up;
  GuestNpcs& guests;
  VolunteerScripts& volunteer_scripts;
  /// By id.
  std::map<int32, FarInstance>& far_instances;

  // Modules, which their rows set before any hook runs.
  SharedVariables* shared_variables = nullptr;
  /// From `RecordedRuns`: ends the waiting runs of a player who crosses, and describes them in at most so many bytes.
  std::function<Writer(const map_session_data&, std::size_t)> take_runs;
  /// Continues them, from the main loop. Throws `BadRecord`.
  std::function<void(const Reader&)> continue_runs;
};

/// units/start.hpp constructs it, before any module.
extern Context context;

inline bool playing() { return context.stage == Stage::playing; }

/// A shard without players rests, and scans only once a second. This keeps the full pace for a few scans.
inline void keep_awake() { context.awake_until = gettick() + 300; }

/// Warns the operator through the node.
inline void report(std::string_view text) { context.reports.add(text); }
inline void report_limit(const std::string& text) { context.reports.exceeded(text); }

/// If `action` throws `BadRecord`, reports the consequence and the reason.
template <typename Action>
void try_or_report(const std::string& consequence, Action action) {
  try {
    action();
  } catch (const BadRecord& error) {
    report(consequence + ": " + error.what());
  }
}

inline std::int64_t unix_now() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

/// Unix time minus rAthena's tick. It changes only when the clock is set, so a deadline always encodes the same.
inline std::int64_t tick_offset() {
  static std::int64_t offset = 0;
  const t_tick before = gettick_nocache();
  const std::int64_t measured = unix_now() - before;
  if (std::abs(measured - offset) > 50 && gettick_nocache() - before <= 1) offset = measured;
  return offset != 0 ? offset : measured;
}

inline std::int64_t to_unix(t_tick tick) { return tick + tick_offset(); }
inline t_tick to_tick(std::int64_t unix_milliseconds) { return unix_milliseconds - tick_offset(); }

/// When a timer fires in Unix milliseconds, or 0 if `id` is not a running timer.
inline std::int64_t timer_deadline(int32 id) {
  const TimerData* timer = get_timer(id);
  return timer != nullptr && timer->func != nullptr && timer->type != 0 ? to_unix(timer->tick) : 0;
}

/// The map with this name in this process, or null. Unlike rAthena's lookups, it prints nothing for an unknown name.
inline map_data* find_map(const std::string& name) {
  if (name.empty() || name.size() >= MAP_NAME_LENGTH) return nullptr;
  const auto index = mapindex_name2idx(name.c_str(), nullptr);
  const int16 id = index != 0 ? map_mapindex2mapid(index) : -1;
  map_data* found = id >= 0 ? map_getmapdata(id) : nullptr;
  return found != nullptr && found->cell != nullptr ? found : nullptr;
}

struct MapAddress {
  uint32 ip = 0;
  uint16 port = 0;
};

/// Nothing unless the char-server has announced the map as that of another map-server.
inline std::optional<MapAddress> address_of_map(uint16 index) {
  MapAddress address;
  return map_mapname2ipport(index, &address.ip, &address.port) == 0 ? std::optional(address) : std::nullopt;
}

/// The character whose id is this optional argument, or else the attached one. Null if that player is not here.
inline map_session_data* script_player(script_state* st, int32 argument) {
  return script_hasdata(st, argument) ? map_charid2sd(script_getnum(st, argument)) : map_id2sd(st->rid);
}

/// Also finds a player who is entering or leaving.
inline map_session_data* find_player(std::uint32_t account) {
  if (map_session_data* sd = map_id2sd(account)) return sd;
  const auth_node* node = chrif_search(account);
  return node != nullptr ? node->sd : nullptr;
}

/// The player whom rAthena is about to free, if the frame asks for a change of map-servers. Unlike the logout event,
/// this shows every crossing, so pointers to the player are removed here.
inline map_session_data* crossing_player(const Frame& sent) {
  return sent.command() == command::change_map_server ? map_id2sd(sent.u32(2)) : nullptr;
}

/// A shop or a fork's bot. A player who has only lost the client still has a login.
inline bool is_clientless(const map_session_data& sd) {
  return sd.state.autotrade || (sd.fd <= 0 && sd.login_id1 == 0);
}

/// The character whose entry has sent this frame, or null. Every entry asks for variables, also by a fork's own frames.
inline map_session_data* entering_player(const Frame& sent) {
  map_session_data* sd = sent.command() == command::load_variables ? find_player(sent.u32(2)) : nullptr;
  return sd != nullptr && !sd->state.active ? sd : nullptr;
}

/// Whether a command for this local player is to go through the relay, where it waits until the player's items have
/// loaded. The bridge would refuse most such commands from a volunteer.
inline bool needs_relay(const map_session_data& sd) {
  return context.relay.is_ready() && context.relay.trust_class() == 0 &&
         !context.relay.has_character(sd.status.char_id);
}

inline map_data& require_map(const std::string& name) {
  map_data* found = find_map(name);
  require(found != nullptr, "the map is not loaded");
  return *found;
}

template <typename Visit>
void each_unit(bl_type type, Visit visit) {
  s_mapiterator* iterator = mapit_alloc(MAPIT_NORMAL, type);
  for (block_list* unit = mapit_first(iterator); unit != nullptr; unit = mapit_next(iterator)) visit(*unit);
  mapit_free(iterator);
}

}  // namespace mesh
