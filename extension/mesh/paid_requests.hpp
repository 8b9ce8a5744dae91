// Tracks requests to the char-server whose answer hands something to a player, so that a planned stop can wait for it.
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
    std::deque<std::int64_t>* open = deadlines_of(frame.command());
    if (open == nullptr) return;
    while (!open->empty() && open->front() <= now) open->pop_front();
    open->push_back(now + lifetime);
  }

  /// Answers of one kind arrive in the order of their requests.
  void answered(const Frame& frame) {
    std::deque<std::int64_t>* open = deadlines_of(frame.command() - answer_offset);
    if (open != nullptr && !open->empty()) open->pop_front();
  }

  bool awaits_answer(std::int64_t now) const {
    return std::any_of(deadlines_.begin(), deadlines_.end(),
                       [now](const auto& open) { return !open.empty() && open.back() > now; });
  }

 private:
  /// The char-server leaves some requests unanswered, for example one for an attachment that is already taken.
  static constexpr std::int64_t lifetime = 30000;
  static constexpr int answer_offset = 0x800;
  static constexpr std::array<int, 9> requests = {
      0x3030,  // Create a guild. The answer takes the Emperium.
      0x304a,  // Take an attachment. The char-server deletes it as it answers.
      0x304d,  // Send mail. A refusal returns the attachments.
      0x3051,  // Open an auction. A refusal returns the item.
      0x3055,  // Bid. The answer returns the surplus.
      0x3070,  // Create a mercenary.
      0x307c,  // Create an elemental.
      0x3080,  // Create a pet. The answer brings the egg.
      0x3090,  // Create a homunculus.
  };

  std::deque<std::int64_t>* deadlines_of(int request) {
    const auto found = std::find(requests.begin(), requests.end(), request);
    return found == requests.end() ? nullptr : &deadlines_[static_cast<std::size_t>(found - requests.begin())];
  }

  std::array<std::deque<std::int64_t>, requests.size()> deadlines_;
};

}  // namespace mesh
