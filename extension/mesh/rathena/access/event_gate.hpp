// Decides for each player whether an event such as OnPCLoginEvent runs.
#pragma once

#include "wrap.hpp"

namespace mesh {

/// rAthena runs these events deep inside its own functions. The gate therefore puts an event of its own at each end of
/// the list: the first may turn the others into empty ones, and the last turns them back. Pandas runs a copy of the list
/// and removes single entries, so the gate switches what the entries point to and never the entries themselves.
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
    used_ = 0;
    for (script_event_s& event : events) {
      // The node's own script belongs to every entry.
      if (strncmp(event.event_name, "MeshEntry::", 11) == 0) continue;
      if (used_ == switches_.size()) switches_.emplace_back();
      event = switches_[used_++].take_over(event);
    }
    events.insert(events.begin(), opening_.entry());
    events.push_back(closing_.entry());
  }

 private:
  /// Passed to rAthena as an `event_data`. A fork may have appended members to that, which then read as zero.
  struct PaddedTarget {
    EventTarget target{};
    std::array<char, 64> padding{};

    script_event_s entry(const char* name) { return {reinterpret_cast<event_data*>(this), name}; }
  };

  class OwnEvent {
   public:
    void compile() {
      if (script() == nullptr) npc_->u.scr.script = parse_script("{ debugmes \"\"; }", "athena-mesh", 0, 0);
      block(*npc_).id = block(*fake_nd).id;
    }
    const script_code* script() const { return npc_->u.scr.script; }
    const EventTarget& target() const { return data_.target; }
    /// rAthena does not queue an event without a name.
    script_event_s entry() { return data_.entry(""); }

   private:
    std::unique_ptr<npc_data> npc_ = std::make_unique<npc_data>();
    PaddedTarget data_{{npc_.get(), 0}};
  };

  /// Takes the place of one script's event.
  class Switch {
   public:
    script_event_s take_over(const script_event_s& event) {
      real_ = EventTarget::of(event);
      real_name_ = event.event_name;
      open();
      return shown_.entry(shown_name_);
    }
    void open() {
      shown_.target = real_;
      safestrncpy(shown_name_, real_name_.c_str(), sizeof shown_name_);
    }
    void close(const EventTarget& empty) {
      shown_.target = empty;
      shown_name_[0] = '\0';
    }

   private:
    EventTarget real_{};
    std::string real_name_;
    PaddedTarget shown_;
    char shown_name_[EVENT_NAME_LENGTH] = "";
  };

  bool is_armed() {
    const std::vector<script_event_s>& events = script_event[type_];
    return !events.empty() && events.front().event == opening_.entry().event;
  }

  void set_open(bool is_open) {
    for (std::size_t index = 0; index < used_; ++index) {
      is_open ? switches_[index].open() : switches_[index].close(empty_.target());
    }
  }

  npce_event type_;
  Decision admits_;
  OwnEvent opening_;
  OwnEvent closing_;
  OwnEvent empty_;
  /// It never shrinks, because a running copy of an earlier list may point to any of them.
  std::deque<Switch> switches_;
  std::size_t used_ = 0;
};

}  // namespace mesh
