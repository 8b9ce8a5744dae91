// Follows the script commands and client packets that open and close dialogues, shops and trades.
#pragma once

#include "../access/client_packets.hpp"
#include "dialogue.hpp"
#include "replaced_npc_ids.hpp"

// clif.cpp exports these without a declaration.
void clif_parse_NpcClicked(int32 fd, map_session_data* sd);
void clif_parse_NpcBuySellSelected(int32 fd, map_session_data* sd);
void clif_parse_NPCShopClosed(int32 fd, map_session_data* sd);
void clif_parse_TradeAck(int32 fd, map_session_data* sd);
void clif_parse_progressbar(int32 fd, map_session_data* sd);
void clif_parse_NpcBuyListSend(int32 fd, map_session_data* sd);
void clif_parse_NpcSellListSend(int32 fd, map_session_data* sd);
void clif_parse_npccashshop_buy(int32 fd, map_session_data* sd);
void clif_parse_barter_buy(int32 fd, map_session_data* sd);
void clif_parse_barter_extended_buy(int32 fd, map_session_data* sd);

namespace mesh {

class OpenDialogues {
 public:
  static constexpr const char* questions[] = {"next",   "close",  "close2", "close3",     "menu",
                                              "select", "prompt", "input",  "progressbar"};

  /// Called before a script shows anything to a player.
  std::function<void(script_state&, map_session_data&)> before_showing;

  void install() {
    wrap("mes", [](Dialogue& dialogue, script_state* st, map_session_data&) {
      for (int32 index = 2; script_hasdata(st, index); ++index) dialogue.page().add_line(script_getstr(st, index));
    });
    wrap("clear", [](Dialogue& dialogue, script_state*, map_session_data&) { dialogue.page().clear_text(); });
    wrap("cutin", [](Dialogue& dialogue, script_state* st, map_session_data&) {
      dialogue.page().set_picture(script_getstr(st, 2), static_cast<std::uint8_t>(script_getnum(st, 3)));
    });
    for (std::size_t index = 0; index < std::size(DialoguePage::layout_commands); ++index) {
      wrap(DialoguePage::layout_commands[index], [index](Dialogue& dialogue, script_state* st, map_session_data&) {
        dialogue.page().set_layout(index, script_getnum(st, 2), script_hasdata(st, 3) ? script_getnum(st, 3) : 0);
      });
    }
    for (const std::string_view name : questions) {
      wrap(name.data(), [name](Dialogue& dialogue, script_state* st, map_session_data& sd) {
        if (dialogue.script_of(sd) != st) return;
        if (st->state == GOTO) dialogue.note_jump();
        if (!waits_for_player(*st)) return;
        if (name == "next") dialogue.page().end_with(DialoguePage::Ending::next);
        if (begins_with(name, "close")) dialogue.page().end_with(DialoguePage::Ending::close);
        dialogue.ask(sd);
      });
    }
    before_script_commands({"end"}, [this](script_state* st) {
      // After `callshop`, rAthena shows no button.
      const map_session_data* sd = st->mes_active ? map_id2sd(st->rid) : nullptr;
      Dialogue* dialogue = sd != nullptr && !sd->state.callshop ? find(*sd) : nullptr;
      if (dialogue != nullptr && dialogue->script_of(*sd) == st) dialogue->leave_open(*sd, st->oid);
    });
    wrap_script_command("callshop", [this](ScriptCommand original, script_state* st) {
      const int32 result = original(st);
      map_session_data* sd = map_id2sd(st->rid);
      if (result != SCRIPT_CMD_SUCCESS || sd == nullptr || st->state == RERUNLINE) return result;
      const int32 choice = script_hasdata(st, 3) ? script_getnum(st, 3) : 0;
      note_shop(*sd, sd->npc_shopid,
                choice == 1   ? Shop::buying
                : choice == 2 ? Shop::selling
                              : Shop::choice,
                context.volunteer_scripts.mark_of(*st));
      return result;
    });
  }

  void baseline() {
    on_script_start([this](script_state& st) { started(st); });
    on_script_end([this](uint32 id) { forget_script(id); });
    wrap_client_packet(&clif_parse_NpcClicked, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      const auto npc = static_cast<int32>(RFIFOL(fd, 2));
      const std::size_t written = session[fd]->wdata_size;
      original(fd, sd);
      if (sd->npc_shopid == npc || offers_choice(fd, written)) note_shop(*sd, npc, Shop::choice);
    });
    wrap_client_packet(&clif_parse_NpcBuySellSelected, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      const auto npc = static_cast<int32>(RFIFOL(fd, 2));
      const Shop kind = RFIFOB(fd, 6) == 0 ? Shop::buying : Shop::selling;
      original(fd, sd);
      if (sd->npc_shopid == npc) note_shop(*sd, npc, kind);
    });
    wrap_client_packet(&clif_parse_NPCShopClosed, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      original(fd, sd);
      if (Dialogue* dialogue = find(*sd)) dialogue->set_shop(std::nullopt);
    });
    wrap_client_packet(&clif_parse_NpcCloseClicked, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      if (Dialogue* dialogue = find(*sd)) dialogue->close();
      original(fd, sd);
    });
    // The client's next packet could drop the reward, or put it into the cart.
    for (const PacketHandler handler :
         {&clif_parse_NpcNextClicked, &clif_parse_NpcCloseClicked, &clif_parse_NpcSelectMenu,
          &clif_parse_NpcAmountInput, &clif_parse_NpcStringInput, &clif_parse_progressbar, &clif_parse_NpcBuyListSend,
          &clif_parse_NpcSellListSend, &clif_parse_NPCMarketPurchase, &clif_parse_npccashshop_buy,
          &clif_parse_barter_buy, &clif_parse_barter_extended_buy}) {
      wrap_client_packet(handler, [this](PacketHandler original, int32 fd, map_session_data* sd) {
        const int32 account = block(*sd).id;
        original(fd, sd);
        context.volunteer_scripts.charge(account);
      });
    }
    wrap_client_packet(&clif_parse_TradeAck, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      original(fd, sd);
      map_session_data* partner = sd->state.trading ? map_id2sd(trade_partner_of(*sd)) : nullptr;
      if (partner == nullptr) return;
      for (const map_session_data* side : {sd, partner}) of(*side).set_trading(true);
    });
  }

  Dialogue* find(const map_session_data& sd) {
    const auto entry = dialogues_.find(block(sd).id);
    return entry != dialogues_.end() && entry->second.player == identity(sd) ? &entry->second.dialogue : nullptr;
  }

  Dialogue& of(const map_session_data& sd) {
    if (Dialogue* dialogue = find(sd)) return *dialogue;
    if (const auto earlier = dialogues_.extract(block(sd).id)) context.records.erase(earlier.mapped().dialogue.key());
    return dialogues_.emplace(block(sd).id, Entry{identity(sd), Dialogue(sd)}).first->second.dialogue;
  }

  /// Makes a restored script the player's dialogue.
  void adopt(script_state& st, const map_session_data& sd, DialoguePage page, bool has_changed) {
    scripts_[st.id].players.insert(block(sd).id);
    of(sd).adopt(st, sd, std::move(page), has_changed);
  }

  /// The fingerprint of the player with whom the script has started, if it is known.
  std::optional<std::uint64_t> possessions_at_start(const script_state& st) const {
    const Script* script = find_value(scripts_, st.id);
    return script != nullptr ? script->possessions : std::nullopt;
  }

  /// Leaves the record as it is.
  void release(const map_session_data& sd) { dialogues_.erase(block(sd).id); }

  /// Whether `test(dialogue, player)` holds for one of them.
  template <typename Test>
  bool any(Test test) const {
    return std::any_of(dialogues_.begin(), dialogues_.end(), [&](const auto& entry) {
      const map_session_data* sd = map_id2sd(entry.first);
      return sd != nullptr && entry.second.player == identity(*sd) && test(entry.second.dialogue, *sd);
    });
  }

  void record(NpcDirectory& directory) {
    erase_where(dialogues_, [&](auto& entry) {
      map_session_data* sd = map_id2sd(entry.first);
      const bool is_present = sd != nullptr && entry.second.player == identity(*sd) && !sd->state.autotrade;
      if (is_present && entry.second.dialogue.record(*sd, directory)) return false;
      context.records.erase(entry.second.dialogue.key());
      return true;
    });
  }

  void end_round() {
    for (auto& [account, entry] : dialogues_) {
      entry.dialogue.note_progress();
      const auto& mark = entry.dialogue.shop_mark();
      if (const map_session_data* sd = mark ? map_id2sd(account) : nullptr) {
        context.volunteer_scripts.watch(*sd, mark->host);
      }
    }
  }

  void forget_code() {
    for (auto& entry : dialogues_) entry.second.dialogue.forget_code();
  }

 private:
  using Shop = ShopWindow::Kind;
  /// The character and its login.
  using Identity = std::pair<std::uint32_t, std::uint32_t>;

  struct Entry {
    Identity player;
    Dialogue dialogue;
  };

  struct Script {
    std::optional<std::uint64_t> possessions;
    /// Those to whom it has shown something.
    std::set<int32> players;
  };

  static Identity identity(const map_session_data& sd) { return {sd.status.char_id, sd.login_id1}; }

  static int32 trade_partner_of(const map_session_data& sd) {
    return first_valid(
        sd.trade_partner, [](auto& partner) -> std::decay_t<decltype(partner.id)> { return partner.id; },
        [](auto& partner) { return partner; });
  }

  static bool waits_for_player(const script_state& st) {
    return st.state == STOP || st.state == CLOSE || st.state == RERUNLINE;
  }

  /// Whether rAthena has asked the client to choose between buying and selling, since it had written so many bytes.
  static bool offers_choice(int32 fd, std::size_t written) {
    constexpr std::uint16_t choice = 0x00c4;
    if (!session_isValid(fd) || session[fd]->wdata_size <= written) return false;
    return packet_id({reinterpret_cast<const char*>(session[fd]->wdata) + written, 2}) == choice;
  }

  void note_shop(const map_session_data& sd, int32 id, Shop kind, VolunteerScripts::Mark mark = std::nullopt) {
    const npc_data* shop = map_id2nd(id);
    if (shop != nullptr && (is_shop(*shop) || shop->subtype == NPCTYPE_BARTER))
      of(sd).set_shop({{sd, *shop, kind}}, mark);
  }

  /// `note(dialogue, script, player)` runs after the command.
  template <typename Note>
  void wrap(const char* name, Note note) {
    wrap_script_command(name, [this, note](ScriptCommand original, script_state* st) {
      map_session_data* sd = playing() ? map_id2sd(st->rid) : nullptr;
      if (sd == nullptr) return original(st);
      before_showing(*st, *sd);
      const int32 result = original(st);
      if (result != SCRIPT_CMD_SUCCESS || st->state == END) return result;
      Dialogue& dialogue = of(*sd);
      // Another script may add to an open window. Once it waits for the player too, rAthena ends the first one.
      if (dialogue.script_of(*sd) == st || !dialogue.is_asking(*sd) || waits_for_player(*st)) {
        Script& script = scripts_[st->id];
        script.players.insert(st->rid);
        dialogue.follow(*st, *sd, script.possessions);
      }
      note(dialogue, st, *sd);
      return result;
    });
  }

  void started(const script_state& st) {
    const map_session_data* sd = st.oid != 0 && st.rid != 0 ? map_id2sd(st.rid) : nullptr;
    if (sd == nullptr) return;
    scripts_[st.id] = {possessions_fingerprint(*sd), {}};
    const Dialogue* dialogue = find(*sd);
    const npc_data* shop =
        dialogue != nullptr && dialogue->shop_mark() ? map_id2nd(dialogue->shop()->shop_id()) : nullptr;
    if (shop == nullptr || shop->master_nd == nullptr || block(*shop->master_nd).id != st.oid) return;
    context.volunteer_scripts.adopt(st, dialogue->shop_mark());
    context.volunteer_scripts.wake(st);
  }

  void forget_script(uint32 id) {
    const auto ended = scripts_.extract(id);
    if (!ended) return;
    const auto* st = static_cast<const script_state*>(idb_get(st_db, id));
    for (const int32 account : ended.mapped().players) {
      const auto entry = dialogues_.find(account);
      if (entry != dialogues_.end()) entry->second.dialogue.forget_script(st);
    }
  }

  /// By account.
  std::unordered_map<int32, Entry> dialogues_;
  /// The running scripts of NPCs and usable items that have a player, by their id.
  std::unordered_map<uint32, Script> scripts_;
};

}  // namespace mesh
