// Keeps out the characters and suspends the scripts that the node lists for this shard.
#pragma once

#include <fstream>

#include "../scripts/script_values.hpp"
#include "suspects.hpp"

namespace mesh {

/// The list is a file, because it must hold before the first player or timer, also after a restart of the node.
class Containment : public Module {
 public:
  void configure() override { path_ = getenv("ATHENA_MESH_MEASURES"); }

  void baseline() override {
    on_script_start([this](script_state& st) { started(st); });
  }

  void restore(Phase phase, Restoration&) override {
    if (phase == Phase::done) read();
  }

  void before_timers(std::int64_t) override {
    if (may_have_sleepers_) end_sleepers();
  }

  void scan(const Budget&) override {
    read();
    for (const std::uint32_t character : measures_.characters) {
      map_session_data* sd = map_charid2sd(character);
      if (sd != nullptr && is_clientless(*sd)) {
        map_quit(sd);
      } else if (sd != nullptr && session_isActive(sd->fd)) {
        clif_authfail_fd(sd->fd, by_staff);
      }
    }
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::entry_accepted) return;
    read();
    const auth_node* node = chrif_search(frame.u32(4));
    if (node == nullptr || node->state != ST_LOGIN || measures_.characters.count(node->char_id) == 0) return;
    ShowNotice("athena-mesh: character %u is kept out. See mesh-ctl crashes.\n", node->char_id);
    clif_authfail_fd(node->fd, by_staff);
    // With another login number, rAthena drops the player before it has loaded anything.
    frame.set(8, ~frame.u32(8), 4);
  }

 private:
  /// A door does not try again after this reason.
  static constexpr int32 by_staff = 15;

  bool is_suspended(const script_state& st) const {
    const npc_data* npc = measures_.scripts.empty() ? nullptr : source_npc(st);
    return npc != nullptr && measures_.scripts.count(ScriptKey(npc->exname).text) > 0;
  }

  void read() {
    std::string text;
    if (path_ != nullptr) std::getline(std::ifstream(path_), text, '\0');
    if (text == text_) return;
    text_ = text;
    measures_ = Measures::parse(text);
    may_have_sleepers_ = true;
  }

  void end_sleepers() {
    std::vector<uint32> ids;
    each_script([&](const script_state& st) {
      if (is_suspended(st)) ids.push_back(st.id);
    });
    // The others wait for a player, the database or another shard, and may sleep later.
    may_have_sleepers_ = !ids.empty();
    for (const uint32 id : ids) {
      auto* st = static_cast<script_state*>(idb_get(st_db, id));
      if (st == nullptr || st->state != RERUNLINE || st->sleep.timer == INVALID_TIMER) continue;
      if (stands_at(*st, "sleep") || stands_at(*st, "sleep2")) cancel_sleep(*st);
    }
  }

  /// Start-up events still run, so that the NPC is ready when the measure is lifted.
  void started(script_state& st) {
    if (context.other_shards.is_starting() || !is_suspended(st)) return;
    st.state = END;
    // A script that arrives from another shard is put to sleep after this.
    may_have_sleepers_ |= st.rid == 0 && st.pos == 0;
    const map_session_data* sd = st.pos == 0 ? map_id2sd(st.rid) : nullptr;
    if (sd != nullptr) clif_displaymessage(sd->fd, "This NPC is out of order.");
  }

  const char* path_ = nullptr;
  std::string text_;
  Measures measures_;
  bool may_have_sleepers_ = false;
};

}  // namespace mesh
