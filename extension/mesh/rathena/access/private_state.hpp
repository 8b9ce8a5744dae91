// Variables that rAthena's .cpp files export without a declaration, and copies of their types. The linker does not
// compare a variable's type, so each needs a probe in layout_checks.hpp.
#pragma once

#include "adapter.hpp"

// timer.cpp
extern struct timer_func_list* tfl_root;

// mapindex.cpp: one more than the highest map index in use.
extern int32 max_index;

// map.cpp
extern char sales_table[32];

// storage.cpp
extern std::map<int32, s_storage> guild_storage_db;

// instance.cpp
struct s_instance_wait {
  std::deque<int32> id;
  int32 timer;
};
extern s_instance_wait instance_wait;

// npc.cpp
struct script_event_s {
  struct event_data* event;
  const char* event_name;
};
extern std::map<npce_event, std::vector<script_event_s>> script_event;
extern std::vector<std::string> npc_src_files;

namespace mesh {

/// The layout of `timer_func_list`.
struct TimerName {
  const TimerName* next;
  TimerFunc function;
  const char* name;

  static const TimerName* first() { return reinterpret_cast<const TimerName*>(tfl_root); }
};

/// The layout of `event_data`, under another name because Pandas defines that in a header.
struct EventTarget {
  npc_data* npc;
  int32 position;

  static const EventTarget& of(const script_event_s& entry) {
    return *reinterpret_cast<const EventTarget*>(entry.event);
  }
};

}  // namespace mesh
