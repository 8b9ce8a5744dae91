// What one player has open: a dialogue's script and page, a shop, or a trade.
#pragma once

#include "../../pure/players/dialogue_page.hpp"
#include "../runs/suspended_runs.hpp"
#include "../scripts/volunteer_scripts.hpp"
#include "shop_window.hpp"

namespace mesh {

class Dialogue {
 public:
  explicit Dialogue(const map_session_data& sd) : key_(dialogue_key(sd)) {}

  const Key& key() const { return key_; }

  /// Null once it has ended or has another player.
  script_state* script_of(const map_session_data& sd) const {
    return script_ != nullptr && script_->rid == block(sd).id ? script_ : nullptr;
  }

  /// A script of the player shows something. `possessions` is the player's fingerprint from its start, if known.
  void follow(script_state& st, const map_session_data& sd, std::optional<std::uint64_t> possessions) {
    is_stale_ = true;
    page_.proceed();
    last_speaker_.reset();
    if (script_ != &st) {
      page_.close_window();
      scripts_.clear();
      script_ = &st;
      has_changed_ = false;
      possessions_ = possessions;
      question_.reset();
    }
    has_changed_ |= sd.vars_dirty;
  }

  /// Makes a restored script the dialogue's.
  void adopt(script_state& st, const map_session_data& sd, DialoguePage page, bool has_changed) {
    script_ = &st;
    possessions_ = possessions_fingerprint(sd);
    page_ = std::move(page);
    has_changed_ = has_changed;
    is_stale_ = true;
  }

  void forget_script(const script_state* ended) {
    if (ended != script_) return;
    script_ = nullptr;
    question_.reset();
    scripts_.clear();
  }

  /// The script ends with its page open, or the page has been shown again.
  void leave_open(const map_session_data& sd, int32 npc) {
    last_speaker_ = {npc, block(sd).m};
    is_stale_ = true;
  }

  /// The player has clicked "Close".
  void close() { last_speaker_.reset(); }

  /// rAthena may have freed functions.
  void forget_code() { scripts_.clear(); }

  DialoguePage& page() {
    is_stale_ = true;
    return page_;
  }

  /// Call inside the command in which the script has begun to wait for the player.
  void ask(const map_session_data& sd) {
    question_ = Question{script_->script, script_->pos, script_->state == CLOSE};
    try {
      question_->fields = encode_question(sd);
    } catch (const BadRecord& error) {
      question_->problem = error.what();
    }
    has_changed_ = has_changed_ || possessions_ != possessions_fingerprint(sd);
  }

  /// The answer to a `menu` has moved the script to a label, where it may have to wait before it runs.
  void note_jump() {
    if (question_) question_->position = script_->pos;
  }

  /// Call in every round. A script that has gone on may pass the same place again.
  void note_progress() {
    if (question_ && (question_->code != script_->script || question_->position != script_->pos)) question_.reset();
  }

  /// Also after the answer, for as long as the script has not gone on, as when it waits for a lock.
  bool is_asking(const map_session_data& sd) const {
    const script_state* st = script_of(sd);
    return st != nullptr && question_ && question_->code == st->script && question_->position == st->pos;
  }

  /// Whether the player may lose something if the script ends now.
  bool is_halfway(const map_session_data& sd) const {
    if (script_of(sd) == nullptr) return false;
    return is_asking(sd) ? has_changed_ && !question_->is_last
                         : has_changed_ || possessions_ != possessions_fingerprint(sd);
  }

  void set_shop(std::optional<ShopWindow> shop, VolunteerScripts::Mark mark = std::nullopt) {
    // The choice between buying and selling opens the same shop again.
    if (mark || !shop || !shop_ || shop->shop_id() != shop_->shop_id()) shop_mark_ = mark;
    shop_ = shop;
    is_stale_ = true;
  }

  const std::optional<ShopWindow>& shop() const { return shop_; }
  /// Set if a volunteer has left the shop open, or its script has opened it.
  const VolunteerScripts::Mark& shop_mark() const { return shop_mark_; }

  void set_trading(bool is_trading) {
    is_trading_ = is_trading;
    is_stale_ = true;
  }

  /// Brings the record up to date. Returns whether anything is still open.
  bool record(map_session_data& sd, NpcDirectory& directory) {
    context.volunteer_scripts.charge(block(sd).id);
    if (shop_ && !shop_->is_open(sd)) set_shop(std::nullopt);
    if (is_trading_ && !sd.state.trading) set_trading(false);
    if (is_changing_maps(sd) || (last_speaker_ && last_speaker_->map != block(sd).m)) {
      page_.close_window();
      close();
    }
    const DialogueStep step = step_of(sd);
    const std::vector<std::string> events = queued_events(sd);
    is_stale_ |= std::exchange(recorded_step_, step) != step;
    is_stale_ |= std::exchange(recorded_events_, events) != events;
    if (step == DialogueStep::none && !shop_ && !is_trading_) {
      context.records.erase(key_);
      return script_of(sd) != nullptr;
    }
    if (std::exchange(is_stale_, false)) context.records.put(key_, encode(sd, step, directory));
    return true;
  }

 private:
  struct Question {
    const script_code* code;
    int32 position;
    /// The script ends with the answer.
    bool is_last;
    Writer fields = {};
    /// Why a record cannot describe the script.
    std::string problem = {};
  };

  struct Speaker {
    int32 npc;
    /// The player's.
    int16 map;
  };

  /// rAthena ends the dialogue when the next map has loaded.
  static bool is_changing_maps(const map_session_data& sd) { return block(sd).prev == nullptr; }

  static std::vector<std::string> queued_events(const map_session_data& sd) {
    std::vector<std::string> events;
    for (const auto& event : sd.eventqueue) {
      if (event[0] != '\0') events.emplace_back(event);
    }
    return events;
  }

  DialogueStep step_of(const map_session_data& sd) const {
    const script_state* st = script_of(sd);
    if (is_changing_maps(sd)) return DialogueStep::none;
    if (st == nullptr) return last_speaker_ && sd.npc_id == 0 ? DialogueStep::ended : DialogueStep::none;
    if (is_asking(sd)) return DialogueStep::asking;
    const bool sleeps = WaitingScripts::is_in_sleep(*st) || context.suspended_runs.contains(*st);
    return sleeps ? DialogueStep::sleeping : DialogueStep::lost;
  }

  Writer encode(const map_session_data& sd, DialogueStep step, NpcDirectory& directory) {
    namespace field = dialogue_field;
    Writer value;
    if (step != DialogueStep::none) {
      try {
        require(step != DialogueStep::lost, "it cannot wait at that command");
        if (step == DialogueStep::asking) {
          require(question_->problem.empty(), question_->problem.c_str());
          value = question_->fields;
        }
        DialoguePage page = page_;
        // The player has answered before the script fell asleep.
        if (step == DialogueStep::sleeping) page.proceed();
        value.message(field::page, page.encode());
        require(value.size() <= Store::longest_value - room_for_other_fields, "its variables exceed 58,000 bytes");
      } catch (const BadRecord& error) {
        value = Writer().text(field::problem, error.what());
        step = DialogueStep::lost;
      }
      const npc_data* npc = map_id2nd(script_of(sd) != nullptr ? script_->oid : last_speaker_->npc);
      if (npc != nullptr && has_name(*npc)) value.message(field::npc, encode_partner(*npc, directory));
      if (script_of(sd) != nullptr) describe_script(sd, value);
    }
    const npc_data* shop = shop_ ? map_id2nd(shop_->shop_id()) : nullptr;
    if (shop != nullptr && has_name(*shop)) value.message(field::shop, shop_->encode(sd, directory));
    for (const std::string& event : recorded_events_) value.text(field::queued_event, event);
    value.number(field::step, static_cast<std::uint8_t>(step)).flag(field::is_trading, is_trading_);
    const auto mark = script_of(sd) != nullptr ? context.volunteer_scripts.mark_of(*script_) : std::nullopt;
    return VolunteerMark::add(value, mark ? mark : shop_mark_);
  }

  static bool has_name(const npc_data& npc) { return is_script_owned(npc) || map_id2nd(npc.src_id) != nullptr; }

  Writer encode_question(const map_session_data& sd) {
    namespace field = dialogue_field;
    script_state& st = *script_;
    const npc_data* npc = map_id2nd(st.oid);
    require(npc == fake_nd || (npc != nullptr && npc->subtype == NPCTYPE_SCRIPT), "its NPC is gone");
    const script_code& root = npc == fake_nd ? *frames_of(st).back().code : *npc->u.scr.script;
    const bool has_bar = stands_at(st, "progressbar");
    Writer value = StackWriter(st, root, scripts_).encode(!has_bar);
    if (npc == fake_nd) value.number(field::item, item_with(root, sd.itemid));
    if (has_bar) {
      const char* colour = script_getstr(&st, 2);
      value.message(field::progress_bar, Writer().text(1, colour).number(2, to_unix(sd.progressbar.timeout)));
    }
    value.flag(field::is_free_loop, st.freeloop).flag(field::has_window, st.mes_active || question_->is_last);
    value.flag(field::allows_items, st.npc_item_flag);
    return value.flag(field::forbids_commands, sd.state.disable_atcommand_on_npc);
  }

  void describe_script(const map_session_data& sd, Writer& value) const {
    namespace field = dialogue_field;
    const auto has_npc = [&](const auto& list) { return std::count(list.begin(), list.end(), script_->oid) > 0; };
    value.number(field::touches, (has_npc(sd.areanpc) ? 1 : 0) | (has_npc(sd.npc_ontouch_) ? 2 : 0));
    value.number(field::blocked_actions, sd.state.block_action & ~PCBLOCK_IMMUNE);
    value.flag(field::has_changed, is_halfway(sd)).flag(field::ignores_timeout, sd.state.ignoretimeout);
  }

  static constexpr std::size_t room_for_other_fields = 2000;

  Key key_;
  script_state* script_ = nullptr;
  CompiledScripts scripts_;
  DialoguePage page_;
  std::optional<Question> question_;
  std::optional<Speaker> last_speaker_;
  std::optional<std::uint64_t> possessions_;
  bool has_changed_ = false;
  std::optional<ShopWindow> shop_;
  VolunteerScripts::Mark shop_mark_;
  bool is_trading_ = false;
  DialogueStep recorded_step_ = DialogueStep::none;
  std::vector<std::string> recorded_events_;
  bool is_stale_ = true;
};

}  // namespace mesh
