// Keeps a mail's attachment from being lost between the char-server and the player.
#pragma once

#include <algorithm>
#include <cstring>

#include "../../mail_mark.hpp"
#include "../hooks/client_holds.hpp"
#include "../hooks/link.hpp"

namespace mesh {

/// The char-server deletes an attachment as it answers. A takeover of home can lose that answer, and rAthena drops it if
/// the player has left.
class MailReceipts : public Module {
 public:
  /// `Departures` holds the client once the request has been sent.
  void baseline() override {
    ClientHolds::install([this](const map_session_data& sd) {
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
    ClientHolds::interrupt();
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::attachment) return;
    const map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(4)));
    if (sd == nullptr || !has_mail(*sd, static_cast<int32>(frame.u32(8)))) return mail_again(frame);
    const std::uint32_t parts = (frame.u32(12) != 0 ? MailMark::zeny : 0) | (has_items(frame) ? MailMark::items : 0);
    send(MailMark{sd->status.account_id, frame.u32(4), frame.u32(8), parts | MailMark::received}.frame());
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

  /// The same mail as the node's `ReturnedAttachment`. The bridge knows it by its sender, and fills in the date.
  void mail_again(Frame& answer) {
    mail_message mail;
    if (answer.size() != first_item + sizeof mail.item) return;
    std::memset(&mail, 0, sizeof mail);
    safestrncpy(mail.send_name, "Post office", sizeof mail.send_name);
    safestrncpy(mail.title, "Your attachment", sizeof mail.title);
    safestrncpy(mail.body, "You had left when this was handed over.", sizeof mail.body);
    mail.dest_id = answer.u32(4);
    mail.zeny = answer.u32(12);
    std::memcpy(mail.item, answer.data() + first_item, sizeof mail.item);
    const auto size = static_cast<std::uint32_t>(8 + sizeof mail);
    send(little_endian(command::send_mail | size << 16) + little_endian(0) +
         std::string(reinterpret_cast<const char*>(&mail), sizeof mail));
    answer.truncate(0);
  }

  void send(const std::string& frame) {
    if (!session_isActive(char_fd)) return;
    is_sending_ = true;
    WFIFOHEAD(char_fd, frame.size());
    std::memcpy(WFIFOP(char_fd, 0), frame.data(), frame.size());
    WFIFOSET(char_fd, frame.size());
    is_sending_ = false;
  }

  std::vector<Request> waiting_;
  bool is_sending_ = false;
};

}  // namespace mesh
