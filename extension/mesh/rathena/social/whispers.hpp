// Gives a whisper from another shard the outcome that it has within one map-server.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

/// Between map-servers, rAthena lets players ignore GMs, reports `/exall` like `/ex`, overlooks autotraders, and leaves
/// out the sender's id.
class Whispers : public Module {
 public:
  void sent_frame(Frame& frame) override {
    if (frame.command() != request) return;
    if (receivers_.size() >= most_open) receivers_.clear();
    receivers_[name_at(frame, 8)] = name_at(frame, 8 + NAME_LENGTH);
  }

  void before_frame(Frame& frame) override {
    if (frame.command() == delivery) deliver(frame);
    if (frame.command() == result) show_result(frame);
  }

 private:
  static constexpr std::uint16_t request = 0x3001;
  static constexpr std::uint16_t delivery = 0x3801;
  static constexpr std::uint16_t result = 0x3802;
  static constexpr std::size_t most_open = 4096;

  /// The client's numbers, and one that only this module knows.
  enum Result : std::uint8_t { delivered = 0, ignored = 2, ignores_everyone = 3, autotrader = 4 };

  static std::string text_at(const Frame& frame, std::size_t offset, std::size_t size) {
    return packet_text({reinterpret_cast<const char*>(frame.data()), frame.size()}, offset, size - 1);
  }

  static std::string name_at(const Frame& frame, std::size_t offset) { return text_at(frame, offset, NAME_LENGTH); }

  static bool ignores(const map_session_data& receiver, const std::string& sender) {
    for (const auto& entry : receiver.ignore) {
      if (entry.name[0] == '\0') break;
      if (sender == entry.name) return true;
    }
    return false;
  }

  static void deliver(Frame& frame) {
    constexpr std::size_t text_offset = 12 + 2 * NAME_LENGTH;
    const std::string sender = name_at(frame, 12);
    const std::string name = name_at(frame, 12 + NAME_LENGTH);
    map_session_data* receiver = map_nick2sd(name.c_str(), false);
    if (receiver == nullptr || name != receiver->status.name || frame.size() <= text_offset) return;
    const auto level = static_cast<int32>(frame.u32(8));
    const bool may_ignore = level <= pc_get_group_level(receiver);
    Result outcome = delivered;
    if (may_ignore && receiver->state.ignoreAll) {
      // rAthena reports an invisible GM as offline.
      if (pc_isinvisible(receiver) && level < pc_get_group_level(receiver)) return;
      outcome = ignores_everyone;
    } else if (receiver->state.autotrade == 1) {
      outcome = autotrader;
    } else if (may_ignore && ignores(*receiver, sender)) {
      outcome = ignored;
    } else {
      const std::string text = text_at(frame, text_offset, CHAT_SIZE_MAX);
      std::optional<ProxyPlayer> speaker;
      if (const RemotePlayer* remote = find_remote_player(sender)) speaker.emplace(*remote).list();
      clif_wis_message(receiver, sender.c_str(), text.c_str(), text.size() + 1, level);
    }
    intif_wis_reply(static_cast<int32>(frame.u32(4)), outcome);
    frame.truncate(0);
  }

  void show_result(Frame& frame) {
    const auto open = receivers_.extract(name_at(frame, 2));
    if (frame.u8(2 + NAME_LENGTH) != autotrader) return;
    frame.truncate(0);
    map_session_data* sender = open ? map_nick2sd(open.key().c_str(), false) : nullptr;
    if (sender == nullptr) return;
    const std::string text = open.mapped() + " is in autotrade mode and cannot receive whispered messages.";
    clif_wis_message(sender, wisp_server_name, text.c_str(), text.size() + 1, 0);
  }

  /// By sender: to whom the last unanswered whisper went.
  std::map<std::string, std::string> receivers_;
};

}  // namespace mesh
