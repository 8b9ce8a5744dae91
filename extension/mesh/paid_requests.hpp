// Tracks requests to the char-server whose answer hands something to a player, so that a planned stop or a crossing can
// wait for it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>

#include "frame.hpp"

namespace mesh {

/// Times are milliseconds of any monotonic clock.
class PaidRequests {
 public:
  void asked(const Frame& frame, std::int64_t now) {
    const std::size_t kind = kind_of(frame.command());
    if (kind == kinds.size()) return;
    std::deque<Request>& open = open_[kind];
    while (!open.empty() && now - open.front().asked_at >= lifetime) open.pop_front();
    open.push_back({now, frame.u32(kinds[kind].player_offset)});
  }

  /// Answers of one kind arrive in the order of their requests.
  void answered(const Frame& frame) {
    const std::size_t kind = kind_of(frame.command() - answer_offset);
    if (kind != kinds.size() && !open_[kind].empty()) open_[kind].pop_front();
  }

  bool awaits_answer(std::int64_t now) const {
    return std::any_of(open_.begin(), open_.end(),
                       [now](const auto& open) { return !open.empty() && now - open.back().asked_at < lifetime; });
  }

  /// Whether the player has made a request after `since` that has no answer yet.
  bool awaits_answer_for(std::uint32_t account, std::uint32_t character, std::int64_t since) const {
    for (std::size_t kind = 0; kind < kinds.size(); ++kind) {
      const std::uint32_t player = kinds[kind].names_account ? account : character;
      for (auto request = open_[kind].rbegin(); request != open_[kind].rend() && request->asked_at > since; ++request) {
        if (request->player == player) return true;
      }
    }
    return false;
  }

 private:
  struct Kind {
    int command;
    std::size_t player_offset;
    /// Otherwise the request names a character.
    bool names_account;
  };

  struct Request {
    std::int64_t asked_at;
    std::uint32_t player;
  };

  /// The char-server leaves some requests unanswered, for example one for an attachment that is already taken.
  static constexpr std::int64_t lifetime = 30000;
  static constexpr int answer_offset = 0x800;
  static constexpr std::array<Kind, 9> kinds = {{
      {0x3030, 4, true},   // Create a guild. The answer takes the Emperium.
      {0x304a, 2, false},  // Take an attachment. The char-server deletes it as it answers.
      {0x304d, 4, true},   // Send mail. A refusal returns the attachments.
      {0x3051, 8, false},  // Open an auction. A refusal returns the item.
      {0x3055, 4, false},  // Bid. The answer returns the surplus.
      {0x3070, 8, false},  // Create a mercenary.
      {0x307c, 8, false},  // Create an elemental.
      {0x3080, 2, true},   // Create a pet. The answer brings the egg.
      {0x3090, 4, true},   // Create a homunculus.
  }};

  /// `kinds.size()` for any other command.
  static std::size_t kind_of(int command) {
    const auto found = std::find_if(kinds.begin(), kinds.end(), [command](const Kind& kind) { return kind.command == command; });
    return static_cast<std::size_t>(found - kinds.begin());
  }

  std::array<std::deque<Request>, kinds.size()> open_;
};

inline PaidRequests paid_requests;

}  // namespace mesh
