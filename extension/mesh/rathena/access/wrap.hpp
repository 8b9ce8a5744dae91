// Runs the extension's code around rAthena's script commands, `@` commands and timers.
#pragma once

#include "../../pure/base/hook.hpp"
#include "access.hpp"
#include "context.hpp"

namespace mesh {

extern template class Hook<ScriptCommand>;
extern template class Hook<AtCommandFunc>;
extern template class Hook<TimerFunc>;

/// Sets the result of a wrapped script command, and returns the status of success.
inline int32 push_result(script_state* st, int64 value) {
  push_val2(st->stack, C_INT, value, nullptr);
  return SCRIPT_CMD_SUCCESS;
}

/// Whether a waiting script runs this command when it wakes.
inline bool stands_at(const script_state& st, const char* command) {
  return strcmpi(get_str(static_cast<int32>(st.stack->stack_data[st.start].u.num)), command) == 0;
}

/// Ends a script that waits on its sleep timer.
inline void cancel_sleep(script_state& st) {
  delete_timer(st.sleep.timer, run_script_timer);
  st.state = END;
  run_script_timer(INVALID_TIMER, gettick(), 0, reinterpret_cast<intptr_t>(&st));
}

/// Call from `Module::install`, with `[](ScriptCommand original, script_state* st) { ... }`. Each alias of a command is
/// a separate name. Returns false if this rAthena has no such command.
inline bool wrap_script_command(const char* name, Hook<ScriptCommand>::Wrapper wrapper) {
  ScriptCommand* slot = script_command_slot(name);
  if (slot != nullptr) *slot = Hook<ScriptCommand>::wrap(*slot, std::move(wrapper));
  return slot != nullptr;
}

template <typename Names = std::initializer_list<const char*>>
void wrap_script_commands(const Names& names, const Hook<ScriptCommand>::Wrapper& wrapper) {
  for (const char* name : names) wrap_script_command(name, wrapper);
}

/// For a module that only has to see the calls. `note` has returned before the command runs.
template <typename Names = std::initializer_list<const char*>>
void before_script_commands(const Names& names, const std::function<void(script_state*)>& note) {
  wrap_script_commands(names, [note](ScriptCommand original, script_state* st) { return note(st), original(st); });
}

/// Wrappers of `@` commands, which must be put back whenever rAthena rebuilds its table.
class AtCommandWrappers {
 public:
  void add(const char* name, Hook<AtCommandFunc>::Wrapper wrapper) { wanted_.emplace_back(name, std::move(wrapper)); }

  void apply() {
    for (auto& [name, wrapper] : std::exchange(wanted_, {})) {
      AtCommandFunc* slot = at_command_slot(name.c_str());
      if (slot == nullptr) continue;
      AtCommandFunc& outermost = wrapped_.emplace(name, *slot).first->second;
      outermost = Hook<AtCommandFunc>::wrap(outermost, wrapper);
    }
    for (const auto& [name, function] : wrapped_) {
      if (AtCommandFunc* slot = at_command_slot(name.c_str())) *slot = function;
    }
  }

 private:
  std::vector<std::pair<std::string, Hook<AtCommandFunc>::Wrapper>> wanted_;
  std::map<std::string, AtCommandFunc> wrapped_;
};

/// Call from `Module::install`, with `[](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command,
/// const char* message) { ... }`. It takes effect after OnInit.
inline void wrap_at_command(const char* name, Hook<AtCommandFunc>::Wrapper wrapper) {
  context.at_command_wrappers.add(name, std::move(wrapper));
}

struct AtCall {
  AtCommandFunc original;
  int32 fd;
  map_session_data* sd;
  const char* command;
  const char* text;

  int32 run() const { return original(fd, sd, command, text); }
};

inline void wrap_at_commands(std::initializer_list<const char*> names, std::function<int32(const AtCall&)> wrapper) {
  for (const char* name : names) wrap_at_command(name, [wrapper](auto... parts) { return wrapper(AtCall{parts...}); });
}

/// Call before the wrappers are in place.
inline bool is_same_at_command(const char* name, const char* other_name) {
  const AtCommandFunc* one = at_command_slot(name);
  const AtCommandFunc* other = at_command_slot(other_name);
  return one != nullptr && other != nullptr && *one == *other;
}

/// The function that rAthena registered under this name, even a static one, or null. Call after start-up.
inline TimerFunc timer_function(const char* name) {
  for (const TimerName* entry = TimerName::first(); entry != nullptr; entry = entry->next) {
    if (strcmp(entry->name, name) == 0) return entry->function;
  }
  return nullptr;
}

/// Keeps the timers' order.
inline void postpone_all_timers(t_tick time) {
  for (int32 id = 0; const TimerData* timer = get_timer(id); ++id) const_cast<TimerData*>(timer)->tick += time;
}

/// Calls `visit(id, timer)` for each running timer. `visit` must not add timers.
template <typename Visit>
void each_timer(Visit visit) {
  for (int32 id = 0; const TimerData* timer = get_timer(id); ++id) {
    if (timer->type != 0 && timer->func != nullptr) visit(id, const_cast<TimerData&>(*timer));
  }
}

/// `timer_function`, or its outermost wrapper.
inline TimerFunc& running_timer_function(const char* name) {
  static std::map<std::string, TimerFunc> outermost;
  return outermost.emplace(name, timer_function(name)).first->second;
}

/// Call from `Module::baseline`, with `[](TimerFunc original, int32 tid, t_tick tick, int32 id, intptr_t data) {...}`.
/// It affects only timers that already run, and rAthena cannot delete them afterwards, so it suits permanent interval
/// timers. Returns false if none runs.
inline bool wrap_timer(const char* name, Hook<TimerFunc>::Wrapper wrapper) {
  TimerFunc& current = running_timer_function(name);
  if (current == nullptr) return false;
  const TimerFunc original = std::exchange(current, Hook<TimerFunc>::wrap(current, std::move(wrapper)));
  bool found = false;
  each_timer([&](int32, TimerData& timer) {
    if (timer.func != original) return;
    timer.func = current;
    found = true;
  });
  return found;
}

}  // namespace mesh
