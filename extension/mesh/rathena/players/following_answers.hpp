// Gives players the answers with value that the bridge keeps for them, wherever they made the request.
#pragma once

#include "../../pure/players/kept_answers.hpp"
#include "../access/link.hpp"
#include "../travel/departures.hpp"
#include "answer_fit.hpp"

namespace mesh {

/// Forgetting an answer is always safe: without a receipt, the bridge repeats it after the player's next entry.
class FollowingAnswers : public Module {
 public:
  /// `deliver` gives a frame to the modules and to rAthena.
  explicit FollowingAnswers(std::function<void(Frame&)> deliver) : deliver_(std::move(deliver)) {}

  /// Call with each frame as it joins a batch.
  static void announce(const Frame& request) {
    const auto player = PaidRequests::sender_of(request);
    if (!player || Departures::is_part_of_entry(request)) return;
    const auto id = static_cast<int32>(player->id);
    const map_session_data* sd = player->is_account ? map_id2sd(id) : map_charid2sd(id);
    if (sd == nullptr) return;
    const std::string answer = little_endian(request.command() + PaidRequests::answer_offset).substr(0, 2);
    context.relay.send(Topic::answer, {Route::server, {}}, answer, sd->status.char_id);
  }

  /// Call in the link's order, also during a restore. Another map-server may have given what came before an entry.
  void note_entry(std::uint32_t account) {
    answers_.take([account](const KeptAnswer& answer) { return answer.receipt.account == account; });
  }

  /// Call in the link's order, also during a restore. Throws `BadMessage`.
  void receive(std::string_view payload) {
    const std::optional<RelayMessage> message = RelayMessage::decode(payload);
    if (!message) throw BadMessage("a relay message is malformed");
    unless_refused(message->actor, [&] {
      KeptAnswer answer = KeptAnswer::decode(*message);
      if (answers_.knows(answer.receipt.number)) return;
      Departures::note_answer(answer.frame());
      AnswerFit::check_size(answer.frame());
      offer(std::move(answer), false);
    });
  }

  /// Without a link, the players may have played elsewhere.
  void forget_waiting() {
    answers_.take([](const KeptAnswer&) { return true; });
  }

  void before_timers(std::int64_t now) override {
    for (KeptAnswer& answer : answers_.take([now](const KeptAnswer& held) { return held.next_try <= now; })) {
      unless_refused(answer.receipt.character, [&] { offer(std::move(answer), true); });
    }
  }

  /// A save that lacked the waiting reward has marked it as unclaimed, so the char-server would grant it again.
  void sent_frame(Frame& frame) override {
    if (frame.command() != command::claim_reward) return;
    const auto is_its_answer = [&](KeptAnswer& held) {
      const Frame answer = held.frame();
      return answer.command() == command::reward && answer.u32(2) == frame.u32(2) && answer.u32(6) == frame.u32(6);
    };
    if (answers_.holds(is_its_answer)) frame.truncate(0);
  }

  /// The saves that follow contain the effects of answers whose receipts may have been lost with the link.
  void reconnected() override {
    for (const AnswerReceipt& receipt : answers_.given()) {
      const map_session_data* sd = find_player(receipt.account);
      if (sd != nullptr && sd->status.char_id == receipt.character) Link::write(receipt.frame());
    }
  }

 private:
  static constexpr t_tick retry_interval = 500;

  template <typename Action>
  static void unless_refused(std::uint32_t character, Action action) {
    try_or_report("Left an answer for character " + std::to_string(character) + " with the bridge", action);
  }

  /// Null unless the player is in the game here or is entering.
  static map_session_data* player_of(const AnswerReceipt& receipt) {
    const auth_node* node = chrif_search(receipt.account);
    map_session_data* sd = node == nullptr || node->state == ST_LOGIN ? find_player(receipt.account) : nullptr;
    return sd != nullptr && sd->status.char_id == receipt.character ? sd : nullptr;
  }

  /// A trade has counted on the player's items and free room.
  static bool is_ready(const map_session_data& sd) {
    return playing() && session_isActive(char_fd) && chrif_isconnected() && sd.state.active && sd.state.pc_loaded &&
           (!sd.state.connect_new || is_clientless(sd)) && !sd.state.trading;
  }

  void offer(KeptAnswer answer, bool has_waited) {
    map_session_data* sd = player_of(answer.receipt);
    if (sd == nullptr) return;
    if (is_ready(*sd)) {
      const AnswerFit::Verdict verdict = AnswerFit::of(answer.frame(), *sd);
      if (verdict == AnswerFit::fits) return give(answer, *sd, has_waited);
      if (verdict == AnswerFit::is_obsolete) return acknowledge(answer.receipt);
      if (verdict == AnswerFit::needs_room && answer.next_try == 0) {
        clif_displaymessage(sd->fd, "Items or zeny are waiting for you. You will get them when you can carry them.");
      }
      answer.next_try = gettick() + retry_interval;
    }
    require(answers_.hold(std::move(answer)), "10,000 answers are waiting");
  }

  void acknowledge(const AnswerReceipt& receipt) {
    answers_.note_given(receipt);
    Link::write(receipt.frame());
  }

  void give(KeptAnswer& answer, map_session_data& receiver, bool has_waited) {
    Frame frame = answer.frame();
    const bool founds_guild = frame.command() == command::guild_created && frame.u32(6) != 0;
    const int32 emperiums = emperiums_of(receiver);
    // First, because a reward's script can make the player leave.
    acknowledge(answer.receipt);
    deliver_(frame);
    map_session_data* sd = player_of(answer.receipt);
    if (sd == nullptr) return;
    if (founds_guild && has_waited && emperiums_of(*sd) == emperiums) take_emperium(*sd);
    if (founds_guild && sd->guild == nullptr) join_guild(*sd);
    // A checkpoint notices an item without weight only once the client has been told of it.
    chrif_save(sd, CSAVE_INVENTORY);
  }

  /// In the first slot. rAthena overlooks that slot, and an entry may have sorted the Emperium into it.
  static int32 emperiums_of(const map_session_data& sd) {
    const item& first = sd.inventory.u.items_inventory[0];
    return first.nameid == ITEMID_EMPERIUM ? first.amount : 0;
  }

  static void take_emperium(map_session_data& sd) {
    if (battle_config.guild_emperium_check && emperiums_of(sd) > 0) pc_delitem(&sd, 0, 1, 0, 0, LOG_TYPE_CONSUME);
  }

  /// rAthena leaves this to the frame with the guild, which may have come earlier or gone to another map-server.
  static void join_guild(map_session_data& sd) {
    guild_member_joined(&sd);
    if (sd.guild == nullptr) return;
    guild_send_memberinfoshort(&sd, 1);
    clif_guild_belonginfo(either(sd));
    clif_guild_masterormember(either(sd));
  }

  std::function<void(Frame&)> deliver_;
  KeptAnswers answers_;
};

}  // namespace mesh
