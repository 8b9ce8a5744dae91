// Lets a replicated database keep an attachment until a save has it.
#pragma once

#include <algorithm>
#include <cstring>

#include "../../mail_mark.hpp"
#include "../hooks/link.hpp"

namespace mesh {

/// The char-server deletes an attachment as it answers, and a takeover of home can lose that answer.
class MailReceipts : public Module {
 public:
  /// The request waits for the end of the round, because its mark must go first.
  void sent_frame(Frame& frame) override {
    if (frame.command() != command::take_attachment || is_sending_) return;
    const map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(2)));
    if (sd == nullptr) return;
    const std::uint32_t parts = frame.u8(10) & (MailMark::zeny | MailMark::items);
    waiting_.push_back(MailMark{sd->status.account_id, frame.u32(2), frame.u32(6), parts}.frame());
    waiting_.emplace_back(reinterpret_cast<const char*>(frame.data()), frame.size());
    frame.truncate(0);
  }

  void before_frame(Frame& frame) override {
    if (frame.command() != command::attachment) return;
    const map_session_data* sd = map_charid2sd(static_cast<int32>(frame.u32(4)));
    if (sd == nullptr) return;
    const std::uint32_t parts = (frame.u32(12) != 0 ? MailMark::zeny : 0) | (has_items(frame) ? MailMark::items : 0);
    send(MailMark{sd->status.account_id, frame.u32(4), frame.u32(8), parts | MailMark::received}.frame());
  }

  bool before_commit() override {
    for (const std::string& frame : std::exchange(waiting_, {})) send(frame);
    return false;
  }

 private:
  static bool has_items(const Frame& answer) {
    return std::any_of(answer.data() + std::min<std::size_t>(16, answer.size()), answer.data() + answer.size(),
                       [](std::uint8_t byte) { return byte != 0; });
  }

  void send(const std::string& frame) {
    if (!session_isActive(char_fd)) return;
    is_sending_ = true;
    WFIFOHEAD(char_fd, frame.size());
    std::memcpy(WFIFOP(char_fd, 0), frame.data(), frame.size());
    WFIFOSET(char_fd, frame.size());
    is_sending_ = false;
  }

  std::vector<std::string> waiting_;
  bool is_sending_ = false;
};

}  // namespace mesh
