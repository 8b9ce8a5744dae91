// Marries two players of different shards. The partner's shard does its half first.
#pragma once

#include "../../pure/commands/call.hpp"
#include "command_answers.hpp"

namespace mesh {

class Weddings : public Module {
 public:
  explicit Weddings(CommandAnswers& answers) : answers_(answers) {}

  void install() override {
    wrap_at_command(
        "marry", [this](AtCommandFunc original, int32 fd, map_session_data* sd, const char* command, const char* text) {
          const RemotePlayer* partner = find_remote_player(text);
          return partner != nullptr ? propose(fd, *sd, partner->character, command) : original(fd, sd, command, text);
        });
  }

  static bool is_free(const map_session_data& sd) { return sd.status.partner_id == 0 && !(sd.class_ & JOBL_BABY); }

  /// On the partner's shard. Throws `BadRecord`.
  static bool take_step(const std::string& step, map_session_data& sd, uint32 suitor) {
    if (step == "marriage") return wed(sd, suitor);
    if (step == "@marry") return has_room_for_ring(sd) && wed(sd, suitor);
    require(step == "divorce" || step == "ring", "the command is not forwarded");
    if (sd.status.partner_id != suitor) return false;
    if (step == "ring") celebrate(sd);
    if (step == "divorce") sd.status.partner_id = 0;
    return true;
  }

  /// On the suitor's shard, with the answer to the first step if one came.
  static bool conclude(uint32 suitor, uint32 partner, std::optional<int64> answer) {
    map_session_data* sd = map_charid2sd(suitor);
    if (answer == 0) return false;
    if (answer && sd != nullptr && wed(*sd, partner)) return true;
    // The other half may have happened.
    context.relay.tell(Topic::player_call, Destination::character(partner), encode("divorce", suitor, partner));
    return false;
  }

 private:
  static std::string encode(const char* step, uint32 suitor, uint32 partner) {
    return Call{step, {}, {Argument::of(suitor), Argument::of(partner)}}.encode().bytes();
  }

  static bool wed(map_session_data& sd, uint32 partner) {
    if (!is_free(sd)) return false;
    sd.status.partner_id = partner;
    achievement_update_objective(&sd, AG_MARRY, 1, 1);
    return true;
  }

  static bool has_room_for_ring(map_session_data& sd) {
    if (pc_inventoryblank(&sd) > 0 && sd.weight <= sd.max_weight) return true;
    clif_additem(&sd, 0, 0, sd.weight > sd.max_weight ? ADDITEM_OVERWEIGHT : ADDITEM_OVERITEM);
    return false;
  }

  static void celebrate(map_session_data& sd) {
    clif_wedding_effect(either(block(sd)));
    getring(&sd);
  }

  int32 propose(int32 fd, map_session_data& sd, uint32 partner, const std::string& command) {
    if (!has_room_for_ring(sd)) return -1;
    if (!is_free(sd)) return clif_displaymessage(fd, msg_txt(&sd, 1174)), -1;
    const uint32 suitor = sd.status.char_id;
    const auto finish = [=, listener = answers_.later(fd)](const Answers& answers) {
      const Outcome outcome =
          answers.replies.empty() ? Outcome{} : Outcome::decode(Reader(answers.replies.front().body));
      const bool is_wed =
          conclude(suitor, partner, outcome.is_found ? std::optional(outcome.result.number) : std::nullopt);
      listener([&](map_session_data& giver) {
        clif_displaymessage(giver.fd, msg_txt(&giver, is_wed ? 1173 : outcome.is_found ? 1174 : 3));
        if (!is_wed) CommandAnswers::show_failure(giver, command);
      });
      if (!outcome.is_found) context.relay.miss(command, "", "", std::to_string(partner));
      if (!is_wed) return;
      context.relay.tell(Topic::player_call, Destination::character(partner), encode("ring", suitor, partner));
      if (map_session_data* spouse = map_charid2sd(suitor)) celebrate(*spouse);
    };
    if (!context.relay.ask(Topic::player_call, Destination::character(partner), encode("@marry", suitor, partner), 0,
                           finish))
      finish({});
    return 0;
  }

  CommandAnswers& answers_;
};

}  // namespace mesh
