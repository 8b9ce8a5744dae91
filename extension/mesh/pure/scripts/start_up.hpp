// Tracks the answers that start-up events wait for: OnAgitInit needs the castles and the guilds that own them.
#pragma once

#include <set>

#include "../records/frame.hpp"

namespace mesh {

class StartUpQuestions {
 public:
  void asked(const Frame& frame) {
    if (frame.command() == command::load_castles) awaits_castles_ = true;
    if (frame.command() == command::load_guild) guilds_.insert(frame.u32(2));
  }

  void answered(const Frame& frame) {
    if (frame.command() == command::castles) {
      awaits_castles_ = false;
      has_castles_ = true;
    }
    if (frame.command() == command::guild) guilds_.erase(frame.u32(4));
  }

  bool all_answered() const { return !awaits_castles_ && guilds_.empty(); }
  bool has_castles() const { return has_castles_; }

 private:
  bool has_castles_ = false;
  bool awaits_castles_ = false;
  std::set<std::uint32_t> guilds_;
};

}  // namespace mesh
