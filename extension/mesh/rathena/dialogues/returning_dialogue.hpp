// Opens again what a record describes. The script runs its waiting command once more, which shows the button or menu.
#pragma once

#include "../script_state/script_parts.hpp"
#include "../script_state/waiting_scripts.hpp"
#include "../scripts/volunteer_stacks.hpp"
#include "open_dialogues.hpp"

namespace mesh {

class ReturningDialogue {
 public:
  /// Throws `BadRecord`.
  explicit ReturningDialogue(std::string record) : record_(std::move(record)) {
    namespace field = dialogue_field;
    const Reader value(record_);
    step_ = static_cast<DialogueStep>(value.number(field::step, 0, static_cast<std::uint8_t>(DialogueStep::ended)));
    npc_ = NpcName::decode(value.message(field::npc));
    page_ = DialoguePage::decode(value.message(field::page));
    problem_ = value.text(field::problem, Reports::longest);
    touches_ = value.number<int>(field::touches, 0, 3);
    blocked_actions_ = value.number<std::uint16_t>(field::blocked_actions) & ~PCBLOCK_IMMUNE;
    for (const std::string_view event : value.elements(field::queued_event, MAX_EVENTQUEUE)) {
      events_.push_back(context.renames.apply(event));
    }
    has_changed_ = value.flag(field::has_changed);
    is_trading_ = value.flag(field::is_trading);
    ignores_timeout_ = value.flag(field::ignores_timeout);
    is_unchecked_ = value.flag(field::is_unchecked) && context.relay.trust_class() == 0;
    mark_ = VolunteerMark::in(value);
    if (is_unchecked_ && !mark_) mark_.emplace();
  }

  bool is_sleeping() const { return step_ == DialogueStep::sleeping; }

  /// Whether this is the restored script whose page the record has.
  bool belongs_to(const script_state& st, const NpcDirectory& directory) const {
    const npc_data* npc = is_sleeping() ? directory.find(npc_) : nullptr;
    return npc != nullptr && block(*npc).id == st.oid;
  }

  /// Before the map loads. A player who stands in the NPC's area would start the dialogue a second time.
  void keep_touch(map_session_data& sd, const NpcDirectory& directory) const {
    npc_data* npc = touches_ != 0 ? directory.find(npc_) : nullptr;
    if (npc == nullptr || npc->subtype != NPCTYPE_SCRIPT) return;
    const auto add = [id = block(*npc).id](auto& list) {
      if (std::count(list.begin(), list.end(), id) == 0) list.push_back(id);
    };
    if ((touches_ & 1) != 0) add(sd.areanpc);
    if ((touches_ & 2) == 0 || npc->touching_id != 0) return;
    add(sd.npc_ontouch_);
    npc->touching_id = block(sd).id;
  }

  /// Continues a script that waits for the player. Returns whether it does.
  bool continue_script(map_session_data& sd, OpenDialogues& open, ScriptParts& scripts) const {
    if (step_ == DialogueStep::ended) show_last_page(sd, open, scripts.directory());
    if (step_ == DialogueStep::none || step_ == DialogueStep::ended) return false;
    try {
      if (step_ == DialogueStep::lost) throw BadRecord(problem_);
      require(step_ == DialogueStep::asking, "its sleeping script was not continued");
      ask_again(sd, open, scripts);
      return true;
    } catch (const BadRecord& error) {
      const std::string partner = npc_.name.empty() ? "an item" : "'" + npc_.name + "'";
      if (has_changed_) {
        report("Ended a dialogue of " + std::string(sd.status.name) + " with " + partner +
               " that had changed the character: " + error.what());
      }
      return false;
    }
  }

  /// Shows the page of a script that sleeps.
  void join(script_state& st, map_session_data& sd, OpenDialogues& open) const {
    show_page(st, sd);
    open.adopt(st, sd, page_, has_changed_);
    restore_rules(sd);
  }

  /// Everything but the script and its page.
  void open_rest(map_session_data& sd, OpenDialogues& open, ScriptParts& scripts) const {
    // Nothing changes hands before both players have confirmed, so only the window is left.
    if (is_trading_) clif_tradecancelled(either(sd));
    if (Reader(record_).has(dialogue_field::shop)) reopen_shop(sd, open, scripts);
    auto event = events_.begin();
    for (auto& slot : sd.eventqueue) {
      if (slot[0] != '\0' || event == events_.end()) continue;
      context.guests.want(*event);
      if (is_unchecked_) context.volunteer_scripts.expect(sd, *event, mark_->host);
      safestrncpy(slot, (event++)->c_str(), sizeof slot);
    }
    if (sd.npc_id == 0 && !events_.empty()) npc_event_dequeue(&sd);
  }

 private:
  void ask_again(map_session_data& sd, OpenDialogues& open, ScriptParts& scripts) const {
    namespace field = dialogue_field;
    const Reader value(record_);
    npc_data& npc = value.has(field::item) ? *fake_nd : require_partner(value.message(field::npc), scripts.directory());
    script_code& root = root_of(npc, value.number<t_itemid>(field::item));
    CompiledScripts compiled;
    const StackPlan plan(value, root, compiled,
                         {std::begin(OpenDialogues::questions), std::end(OpenDialogues::questions)}, true);
    if (is_unchecked_) {
      VolunteerStacks::check_npc(npc);
      VolunteerStacks::check_references(plan);
      VolunteerStacks::check_rest(plan);
    }
    const bool has_bar = plan.stands_at("progressbar");
    const Reader bar = value.message(field::progress_bar);
    const std::string colour = bar.text(1, Key::longest_name);
    const t_tick left = std::clamp<t_tick>(to_tick(bar.time(2)) - gettick(), 0, INT32_MAX - 1000);
    const bool is_free_loop = value.flag(field::is_free_loop);
    const bool has_window = value.flag(field::has_window) || plan.stands_at("next");
    const bool allows_items = value.flag(field::allows_items);
    const bool forbids_commands = value.flag(field::forbids_commands);
    require(plan.has_arguments() != has_bar, "the stack does not match the code");

    const int32 id = block(npc).id;
    script_state* st = scripts.waiting().build(plan, compiled, [&] { return plan.build_at_command(id); });
    if (st->state == END) {
      run_script_main(st);
      throw BadRecord("its NPC is suspended after a crash");
    }
    if (has_bar) {
      StackPlan::push_argument(*st, {StackValue::text, 0, colour});
      StackPlan::push_argument(*st, {StackValue::integer, std::max<int64>((left + 999) / 1000, 1)});
    }
    st->rid = block(sd).id;
    context.volunteer_scripts.adopt(*st, mark_);
    context.volunteer_scripts.wake(*st);
    st->freeloop = is_free_loop;
    st->mes_active = has_window;
    st->npc_item_flag = allows_items;
    show_page(*st, sd);
    st->state = RERUNLINE;
    sd.state.menu_or_input = 0;
    run_script_main(st);
    require(sd.st == st, "its script did not wait again");
    // rAthena ignores answers to an NPC that is out of sight, and a crash may have lost the player's last steps.
    if (&npc != fake_nd && npc_checknear(&sd, &block(npc)) == nullptr) sd.state.using_fake_npc = 1;
    open.adopt(*st, sd, page_, has_changed_);
    if (has_bar) sd.progressbar.timeout = gettick() + left;
    sd.state.disable_atcommand_on_npc &= forbids_commands;
    restore_rules(sd);
  }

  /// What the script has set for as long as it runs.
  void restore_rules(map_session_data& sd) const {
    sd.state.block_action |= blocked_actions_;
    if (ignores_timeout_) sd.state.ignoretimeout = 1;
  }

  void show_page(script_state& st, map_session_data& sd) const {
    for (const auto& [index, numbers] : page_.layout()) {
      call_in(st, DialoguePage::layout_commands[index], numbers.first, numbers.second);
    }
    show_text(sd, st.oid);
  }

  void show_text(map_session_data& sd, int32 npc) const {
    if (!page_.picture().empty()) clif_cutin(either(sd), page_.picture().c_str(), page_.picture_position());
    for (const std::string& line : page_.lines()) clif_scriptmes(sd, npc, line.c_str());
  }

  void show_last_page(map_session_data& sd, OpenDialogues& open, const NpcDirectory& directory) const {
    const npc_data* npc = directory.find(npc_);
    const int32 id = block(npc != nullptr ? *npc : *fake_nd).id;
    show_text(sd, id);
    clif_scriptclose(either(sd), id);
    open.of(sd).page() = page_;
    open.of(sd).leave_open(sd, id);
  }

  /// Runs a command on top of the script's stack, if this rAthena has it.
  static void call_in(script_state& st, const char* name, int64 first, int64 second) {
    const ScriptCommand* command = script_command_slot(name);
    if (command == nullptr) return;
    const auto earlier = std::make_pair(st.start, st.end);
    const int32 top = st.start = st.stack->sp;
    push_val2(st.stack, C_NAME, add_str(name), nullptr);
    push_val2(st.stack, C_ARG, 0, nullptr);
    for (const int64 number : {first, second}) push_result(&st, number);
    st.end = st.stack->sp;
    (*command)(&st);
    pop_stack(&st, top, st.stack->sp);
    std::tie(st.start, st.end) = earlier;
  }

  void reopen_shop(map_session_data& sd, OpenDialogues& open, ScriptParts& scripts) const {
    try_or_report(std::string("Did not reopen a shop for ") + sd.status.name, [&] {
      const Reader value = Reader(record_).message(dialogue_field::shop);
      npc_data& shop = ShopWindow::shop_in(value, scripts.directory());
      if (is_unchecked_) VolunteerStacks::check_npc(shop);
      open.of(sd).set_shop(ShopWindow::reopen(sd, shop, value), mark_);
      if (mark_) context.volunteer_scripts.watch(sd, mark_->host);
    });
  }

  std::string record_;
  DialogueStep step_;
  NpcName npc_;
  DialoguePage page_;
  std::string problem_;
  int touches_;
  std::uint16_t blocked_actions_;
  std::vector<std::string> events_;
  bool has_changed_;
  bool is_trading_;
  bool ignores_timeout_;
  bool is_unchecked_;
  VolunteerScripts::Mark mark_;
};

}  // namespace mesh
