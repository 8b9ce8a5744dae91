// Decides for each player whether an event such as OnPCLoginEvent runs.
#pragma once

#include "wrap.hpp"

/// npc.cpp exports its lists of events without a declaration.
struct event_data {
  npc_data* nd;
  int32 pos;
};
struct script_event_s {
  event_data* event;
  const char* event_name;
};
extern std::map<npce_event, std::vector<script_event_s>> script_event;

namespace mesh {

/// rAthena runs these events deep inside its own functions. The gate therefore puts an event of its own at each end of
/// the list: the first may replace the others with empty ones, and the last puts them back.
class EventGate {
 public:
  using Decision = std::function<bool(map_session_data&)>;

  /// `admits` is called for each occurrence, even if no script has the event.
  EventGate(npce_event type, Decision admits) : type_(type), admits_(std::move(admits)) {}

  void install() {
    wrap_script_command("debugmes", [this](ScriptCommand original, script_state* st) -> int32 {
      if (st->script != opening_.script() && st->script != closing_.script()) return original(st);
      map_session_data* sd = map_id2sd(st->rid);
      set_open(st->script == closing_.script() || sd == nullptr || admits_(*sd));
      return SCRIPT_CMD_SUCCESS;
    });
  }

  /// Call often, because rAthena rebuilds the list whenever NPCs are loaded or removed.
  void arm() {
    if (is_armed()) return;
    opening_.compile();
    closing_.compile();
    std::vector<script_event_s>& events = script_event[type_];
    real_ = events;
    events.insert(events.begin(), opening_.entry());
    events.push_back(closing_.entry());
  }

 private:
  class OwnEvent {
   public:
    void compile() {
      if (script() == nullptr) npc_->u.scr.script = parse_script("{ debugmes \"\"; }", "athena-mesh", 0, 0);
      block(*npc_).id = block(*fake_nd).id;
    }

    const script_code* script() const { return npc_->u.scr.script; }
    /// rAthena does not queue an event without a name.
    script_event_s entry() { return {&data_, ""}; }

   private:
    std::unique_ptr<npc_data> npc_ = std::make_unique<npc_data>();
    event_data data_{npc_.get(), 0};
  };

  bool is_armed() {
    const std::vector<script_event_s>& events = script_event[type_];
    return !events.empty() && events.front().event == opening_.entry().event;
  }

  void set_open(bool is_open) {
    if (!is_armed()) return;
    for (std::size_t index = 0; index < real_.size(); ++index) {
      // The node's own script belongs to every entry.
      const bool runs = is_open || strncmp(real_[index].event_name, "MeshEntry::", 11) == 0;
      script_event[type_][index + 1] = runs ? real_[index] : empty_.entry();
    }
  }

  npce_event type_;
  Decision admits_;
  OwnEvent opening_;
  OwnEvent closing_;
  OwnEvent empty_;
  std::vector<script_event_s> real_;
};

}  // namespace mesh
