// Answers a client's question for the name of a character who plays on another shard.
#pragma once

#include "../access/client_packets.hpp"

/// clif.cpp exports this without a declaration.
void clif_parse_SolveCharName(int32 fd, map_session_data* sd);

namespace mesh {

/// rAthena asks the char-server for a name that it does not know, and then forgets which player has asked.
class NameRequests : public Module {
 public:
  void baseline() override {
    wrap_client_packet(&clif_parse_SolveCharName, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      asker_ = sd->status.char_id;
      original(fd, sd);
      asker_ = 0;
    });
  }

  void sent_frame(Frame& frame) override {
    if (frame.command() == question && asker_ != 0 && askers_.size() < most_open) askers_.emplace(frame.u32(2), asker_);
  }

  void after_frame(const Frame& frame) override {
    if (frame.command() != answer) return;
    const auto askers = askers_.equal_range(frame.u32(2));
    const std::vector<std::pair<uint32, uint32>> due(askers.first, askers.second);
    askers_.erase(askers.first, askers.second);
    for (const auto& [character, asker] : due) {
      map_session_data* sd = map_charid2sd(static_cast<int32>(asker));
      if (sd != nullptr) map_reqnickdb(sd, static_cast<int32>(character));
    }
  }

  void reconnected() override { askers_.clear(); }

 private:
  static constexpr std::uint16_t question = 0x2b08;
  static constexpr std::uint16_t answer = 0x2b09;
  static constexpr std::size_t most_open = 4096;

  /// The character whose packet is being handled.
  uint32 asker_ = 0;
  /// By the character in question.
  std::multimap<uint32, uint32> askers_;
};

}  // namespace mesh
