// Keeps a mail's attachment from being lost between the char-server and the player.
#pragma once

#include <algorithm>
#include <cstring>

#include "../../pure/players/mail_mark.hpp"
#include "../access/client_holds.hpp"
#include "../access/link.hpp"

namespace mesh {

/// The char-server deletes an attachment as it answers. A takeover of home can lose that answer, and rAthena expects
/// the inbox and the reserved room as they were at the request.
class MailReceipts : public Module {
 public:
  /// `Departures` holds the client once the request has been sent.
  void baseline() override {
    context.client_holds.install([this](const map_session_data& sd) {
      return std::any_of(waiting_.begin(), waiting_.end(),
                         [&](const Request& request) { return request.mark.character == sd.status.char_id; });
    });
  }

  /// The request waits until rAthena has handled the client's packets, because its mark must go first.
  void sent_frame(Frame& frame) override {
    if (frame.command() != command::take_attachment || is_sending_) return;
    const map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(2)));
    if (sd == nullptr) return;
    const std::uint32_t parts = frame.u8(10) & (MailMark::zeny | MailMark::items);
    waiting_.push_back({MailMark{sd->status.account_id, frame.u32(2), frame.u32(6), parts},
                        std::string(reinterpret_cast<const char*>(frame.data()), frame.size())});
    frame.truncate(0);
    context.client_holds.interrupt();
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::attachment) return;
    map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(4)));
    if (sd == nullptr || !sd->state.pc_loaded) {
      report("Character " + std::to_string(frame.u32(4)) + " left before the attachment of mail " +
             std::to_string(frame.u32(8)) + " arrived, and the bridge has not kept it");
      return frame.truncate(0);
    }
    const std::uint32_t parts = (frame.u32(12) != 0 ? MailMark::zeny : 0) | (has_items(frame) ? MailMark::items : 0);
    send(MailMark{sd->status.account_id, frame.u32(4), frame.u32(8), parts | MailMark::received}.frame());
    reserved_ = {sd->mail.pending_weight, sd->mail.pending_slots, sd->mail.pending_zeny};
    if (!has_mail(*sd, static_cast<int32>(frame.u32(8)))) give_without_mail(frame, *sd);
  }

  /// rAthena releases the room even if it was reserved in an earlier stay, and its counters then wrap around.
  void after_frame(const Frame& frame) override {
    if (frame.command() != command::attachment) return;
    map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(4)));
    if (sd == nullptr) return;
    if (sd->mail.pending_weight > reserved_.weight) sd->mail.pending_weight = 0;
    if (sd->mail.pending_slots > reserved_.slots) sd->mail.pending_slots = 0;
    if (sd->mail.pending_zeny > reserved_.zeny) sd->mail.pending_zeny = 0;
  }

  /// Crossings happen after the timers, and wait only for requests that have been sent.
  void before_timers(std::int64_t) override { send_requests(); }

  bool before_commit() override {
    send_requests();
    return false;
  }

 private:
  struct Request {
    MailMark mark;
    std::string frame;
  };

  struct Room {
    uint32 weight = 0;
    uint32 slots = 0;
    uint32 zeny = 0;
  };

  /// Where the items start in the answer.
  static constexpr std::size_t first_item = 16;

  static bool has_items(const Frame& answer) {
    return std::any_of(answer.data() + std::min(first_item, answer.size()), answer.data() + answer.size(),
                       [](std::uint8_t byte) { return byte != 0; });
  }

  static bool has_mail(const map_session_data& sd, int32 id) {
    return std::any_of(std::begin(sd.mail.inbox.msg), std::end(sd.mail.inbox.msg),
                       [id](const mail_message& mail) { return mail.id == id; });
  }

  /// The attachment of a player who has left stays in its mail.
  void send_requests() {
    for (const Request& request : std::exchange(waiting_, {})) {
      if (map_charid2sd(static_cast<int32>(request.mark.character)) == nullptr) continue;
      send(request.mark.frame());
      send(request.frame);
    }
  }

  /// The emptied mail may have been deleted or have expired. rAthena ignores the frame then.
  static void give_without_mail(const Frame& answer, map_session_data& sd) {
    mail_message mail{};
    if (answer.size() != first_item + sizeof mail.item) return;
    mail.id = static_cast<int32>(answer.u32(8));
    std::memcpy(mail.item, answer.data() + first_item, sizeof mail.item);
    mail_getattachment(&sd, &mail, static_cast<int32>(answer.u32(12)), mail.item);
  }

  void send(const std::string& frame) {
    const ScopedValue sending(is_sending_, true);
    Link::write(frame);
  }

  std::vector<Request> waiting_;
  /// Before the answer that rAthena is handling.
  Room reserved_;
  bool is_sending_ = false;
};

}  // namespace mesh
