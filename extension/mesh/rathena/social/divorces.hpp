// Shows the notice of a divorce from a partner on another shard, whom rAthena takes to be offline.
#pragma once

#include "../access/context.hpp"

namespace mesh {

class Divorces : public Module {
 public:
  void before_frame(Frame& frame) override {
    if (frame.command() != divorced) return;
    tell(frame.u32(2), frame.u32(6));
    tell(frame.u32(6), frame.u32(2));
  }

 private:
  static constexpr std::uint16_t divorced = 0x2b12;

  static void tell(std::uint32_t character, std::uint32_t partner) {
    map_session_data* sd = map_charid2sd(character);
    const RemotePlayer* remote = context.directory.find_character(partner);
    if (sd == nullptr || remote == nullptr || sd->status.partner_id != partner) return;
    clif_divorced(either(*sd), remote->name.c_str());
  }
};

}  // namespace mesh
