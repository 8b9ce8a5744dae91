// Continues the timers that a fork runs for a player, and keeps their ids right in the fork's fields.
#pragma once

#include "../../pure/process/program_symbols.hpp"
#include "../access/fork_fields.hpp"
#include "../access/wrap.hpp"

namespace mesh {

/// A timer travels under the name of its function. Only those of `carried::timer_functions` can be started.
class ForkTimers {
 public:
  /// Most of these functions are static, so only the program's symbols name them.
  void install() {
    if (carried::timer_functions.empty()) return;
    const ProgramSymbols symbols = ProgramSymbols::of_this_program();
    for (const carried::TimerFunction& listed : carried::timer_functions) {
      // The fork may have left it out with an `#ifdef`.
      if (void* address = symbols.function_named(listed.name))
        functions_[reinterpret_cast<TimerFunc>(address)] = listed;
    }
    is_stripped_ = !symbols.has_names();
  }

  /// Finds the running timers. `encode` knows only those of the last call.
  void look() {
    if (std::exchange(is_stripped_, false)) use_registered_names();
    if (functions_.empty()) return;
    running_.clear();
    each_timer([&](int32 id, const TimerData& timer) {
      // A timer that is firing may have warped its player.
      const bool is_spent = timer.type == (TIMER_ONCE_AUTODEL | TIMER_REMOVE_HEAP);
      if (!is_spent && functions_.count(timer.func) > 0) running_.emplace(timer.id, id);
    });
  }

  Writer encode(const map_session_data& sd) const {
    Writer value;
    if (functions_.empty()) return value;
    for (const auto& listed : functions_) value.element(known_function, listed.second.name);
    std::vector<int32> ids = timers_of(sd);
    if (ids.size() > most_timers) report_limit(std::string("the fork runs over 100 timers for ") + sd.status.name);
    ids.resize(std::min(ids.size(), most_timers));
    for (const int32 id : ids) {
      const TimerData& running = *get_timer(id);
      Writer entry;
      entry.text(function, functions_.at(running.func).name).number(earlier_id, id);
      const bool is_firing = (running.type & TIMER_REMOVE_HEAP) != 0;
      entry.number(deadline, to_unix(running.tick + (is_firing ? running.interval : 0))).integer(data, running.data);
      entry.number(interval, (running.type & TIMER_INTERVAL) != 0 ? running.interval : 0);
      value.message(timer, entry.flag(names_character, running.id != block(sd).id));
    }
    return value.text(fields, encode_fork_fields<carried::PlayerTimers>(sd).bytes());
  }

  /// For a player who crosses. Returns what `encode` gave until then.
  Writer depart(map_session_data& sd) {
    look();
    Writer value = encode(sd);
    for (const int32 id : timers_of(sd)) delete_timer(id, get_timer(id)->func);
    // Without their timers, the fields become invalid.
    TimerFields(Reader(value.bytes()).message(fields)).apply(sd, field_translation());
    return value;
  }

  /// When the first map has loaded. The player's timers replace those that the entry has started. Throws `BadRecord`.
  void arrive(map_session_data& sd, const Reader& value) {
    look();
    const std::vector<int32> of_entry = timers_of(sd);
    const TimerFields ids(value.message(fields));
    FieldTranslation here = field_translation();
    std::set<TimerFunc> continued;
    for (const Reader& entry : value.messages(timer, most_timers)) {
      const auto is_named = [&](const auto& listed) { return entry.bytes(function) == listed.second.name; };
      const auto found = std::find_if(functions_.begin(), functions_.end(), is_named);
      if (found == functions_.end()) continue;
      here.timers[entry.number<int32>(earlier_id)] = start(found->first, entry, sd);
      continued.insert(found->first);
    }
    // An earlier build may not have had the function.
    const std::vector<std::string_view> known = value.elements(known_function, SIZE_MAX);
    std::set<std::int64_t> kept;
    for (const int32 id : of_entry) {
      const TimerFunc started = get_timer(id)->func;
      const carried::TimerFunction& listed = functions_.at(started);
      const bool is_new = std::count(known.begin(), known.end(), listed.name) == 0;
      if (is_new || (listed.starts_with_each_map && continued.count(started) == 0)) {
        kept.insert(id);
      } else {
        delete_timer(id, started);
      }
    }
    const auto is_replaced = [&](const char*, const auto& present) {
      if constexpr (std::is_integral_v<std::decay_t<decltype(present)>>) return kept.count(present) == 0;
      return true;
    };
    for (const std::string& problem : ids.apply(sd, here, is_replaced)) report(problem);
  }

 private:
  using TimerFields = OwnFields<carried::PlayerTimers>;

  enum Field : std::uint32_t { timer = 1, fields, known_function };
  enum TimerField : std::uint32_t { function = 1, earlier_id, deadline, data, interval, names_character };

  static constexpr std::size_t most_timers = 100;

  static int32 start(TimerFunc callback, const Reader& entry, const map_session_data& sd) {
    const t_tick tick = std::max<t_tick>(to_tick(entry.time(deadline)), gettick());
    const int32 owner = entry.flag(names_character) ? sd.status.char_id : block(sd).id;
    const auto argument = entry.integer<intptr_t>(data);
    const auto period = entry.number<int32>(interval);
    return period > 0 ? add_timer_interval(tick, callback, owner, argument, period)
                      : add_timer(tick, callback, owner, argument);
  }

  void use_registered_names() {
    for (const carried::TimerFunction& listed : carried::timer_functions) {
      if (const TimerFunc registered = timer_function(listed.name)) {
        functions_[registered] = listed;
      } else {
        report(std::string("Cannot carry the timers of ") + listed.name + ", because map-server is stripped");
      }
    }
  }

  std::vector<int32> timers_of(const map_session_data& sd) const {
    std::vector<int32> ids;
    for (const int32 owner : std::set<int32>{block(sd).id, static_cast<int32>(sd.status.char_id)}) {
      const auto [first, last] = running_.equal_range(owner);
      for (auto entry = first; entry != last; ++entry) ids.push_back(entry->second);
    }
    return ids;
  }

  std::map<TimerFunc, carried::TimerFunction> functions_;
  bool is_stripped_ = false;
  /// The ids of timers, by the id of the account or character that they name.
  std::multimap<int32, int32> running_;
};

}  // namespace mesh
