// Tracks requests to the char-server whose answer hands something to a player, so that a departure can wait for it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <optional>

#include "../records/frame.hpp"

namespace mesh {

/// Times are milliseconds of any monotonic clock.
class PaidRequests {
 public:
  /// From a request's command to its answer's.
  static constexpr int answer_offset = 0x800;

  struct Player {
    std::uint32_t id;
    /// Otherwise the id is a character's.
    bool is_account;
  };

  /// Nothing unless the frame is such a request.
  static std::optional<Player> sender_of(const Frame& request) {
    const Kind* kind = kind_of(request.command());
    if (kind == nullptr) return std::nullopt;
    return Player{request.u32(kind->player_in_request), kind->names_account};
  }

  /// Nothing unless the frame answers such a request.
  static std::optional<Player> receiver_of(const Frame& answer) {
    const Kind* kind = kind_of(answer.command() - answer_offset);
    if (kind == nullptr) return std::nullopt;
    return Player{answer.u32(kind->player_in_answer), kind->names_account};
  }

  /// Returns whether the frame is such a request.
  bool asked(const Frame& frame, std::int64_t now) {
    const Kind* kind = kind_of(frame.command());
    if (kind == nullptr) return false;
    while (!open_.empty() && now - open_.front().asked_at >= lifetime) open_.pop_front();
    open_.push_back({kind, frame.u32(kind->player_in_request), now});
    return true;
  }

  void answered(const Frame& frame) {
    const Kind* kind = kind_of(frame.command() - answer_offset);
    if (kind == nullptr) return;
    const auto request = std::find_if(open_.begin(), open_.end(), [&](const Request& candidate) {
      return candidate.kind == kind && candidate.player == frame.u32(kind->player_in_answer);
    });
    if (request != open_.end()) open_.erase(request);
  }

  bool awaits_answer(std::int64_t now) const { return !open_.empty() && now - open_.back().asked_at < lifetime; }

  /// Whether the player has made a request after `since` that has no answer yet.
  bool awaits_answer_for(std::uint32_t account, std::uint32_t character, std::int64_t since) const {
    bool is_open = false;
    each_since(since, [&](std::uint32_t id, bool is_account) { is_open |= id == (is_account ? account : character); });
    return is_open;
  }

  /// Calls `visit(id, is_account)` for the player of each such request. Otherwise the id is a character's.
  template <typename Visit>
  void each_since(std::int64_t since, Visit visit) const {
    for (auto request = open_.rbegin(); request != open_.rend() && request->asked_at > since; ++request) {
      visit(request->player, request->kind->names_account);
    }
  }

 private:
  struct Kind {
    int command;
    /// Offsets.
    std::size_t player_in_request;
    std::size_t player_in_answer;
    /// Otherwise both name a character.
    bool names_account;
  };

  struct Request {
    const Kind* kind;
    std::uint32_t player;
    std::int64_t asked_at;
  };

  /// The char-server leaves some requests unanswered, for example one for an attachment that is already taken.
  static constexpr std::int64_t lifetime = 30000;
  static constexpr std::array<Kind, 12> kinds = {{
      {0x3030, 4, 2, true},    // Create a guild. The answer takes the Emperium.
      {0x304a, 2, 4, false},   // Take an attachment. The char-server deletes it as it answers.
      {0x304d, 12, 8, false},  // Send mail. A refusal returns the attachments.
      {0x3051, 8, 8, false},   // Open an auction. A refusal returns the item.
      {0x3055, 4, 2, false},   // Bid. The answer returns the surplus.
      {0x3064, 2, 2, false},   // Claim an achievement. The answer runs the reward's script.
      {0x3070, 8, 9, false},   // Create a mercenary.
      {0x307c, 8, 9, false},   // Create an elemental.
      {0x3080, 2, 2, true},    // Create a pet. The answer brings the egg.
      {0x3081, 2, 4, true},    // Hatch an egg. The incubator is used up.
      {0x3090, 4, 4, true},    // Create a homunculus.
      {0x3091, 2, 4, true},    // Call a homunculus. The skill's cost is paid.
  }};

  /// Null for any other command.
  static const Kind* kind_of(int command) {
    const auto found =
        std::find_if(kinds.begin(), kinds.end(), [command](const Kind& kind) { return kind.command == command; });
    return found != kinds.end() ? &*found : nullptr;
  }

  /// Oldest first.
  std::deque<Request> open_;
};

}  // namespace mesh
