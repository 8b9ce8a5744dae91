// The module that takes from the char-server's frames what would crash this map-server. It may stem from a volunteer,
// and only this process knows its own databases.
#pragma once

#include "../fights/status.hpp"

namespace mesh {

class FrameGuard : public Module {
 public:
  void before_frame(Frame& frame) override {
    if (frame.command() == command::item_announcement) check_monster(frame);
    if (frame.command() == command::statuses) remove_unsafe_statuses(frame);
  }

  /// rAthena has just read the copied skills from the character's variables.
  void after_frame(const Frame& frame) override {
    map_session_data* sd = frame.command() == command::variables ? find_player(frame.u32(4)) : nullptr;
    if (sd == nullptr) return;
    for (const int index : {int{sd->cloneskill_idx}, int{sd->reproduceskill_idx}}) {
      if (index <= 0) continue;
      s_skill& copied = sd->status.skill[index];
      copied.lv = static_cast<uint8>(std::min<int32>(copied.lv, highest_safe_level(copied.id)));
    }
  }

 private:
  /// The announcement goes out without an unknown monster.
  static void check_monster(Frame& frame) {
    if (frame.u8(10) != ITEMOBTAIN_TYPE_MONSTER_ITEM || mob_db.find(frame.u16(8)) != nullptr) return;
    char name[NAME_LENGTH] = {};
    for (std::size_t index = 0; index + 1 < sizeof name; ++index) name[index] = static_cast<char>(frame.u8(11 + index));
    if (name[0] != '\0') clif_broadcast_obtain_special_item(name, frame.u32(4), 0, ITEMOBTAIN_TYPE_NPC);
    frame.truncate(0);
  }

  static void remove_unsafe_statuses(Frame& frame) {
    constexpr std::size_t count_offset = 12, list_offset = 14;
    status_change_data saved;
    std::uint32_t kept = 0;
    for (std::size_t index = 0; index < frame.u16(count_offset); ++index) {
      const std::size_t offset = list_offset + index * sizeof saved;
      if (offset + sizeof saved > frame.size()) break;
      std::memcpy(&saved, frame.data() + offset, sizeof saved);
      const Status status{static_cast<sc_type>(saved.type),
                          {static_cast<int32>(saved.val1), static_cast<int32>(saved.val2),
                           static_cast<int32>(saved.val3), static_cast<int32>(saved.val4)},
                          0};
      if (saved.type >= SC_MAX || !status.is_safe_for(BL_PC)) continue;
      std::memcpy(frame.data() + list_offset + kept++ * sizeof saved, &saved, sizeof saved);
    }
    frame.set(count_offset, kept, 2);
  }
};

}  // namespace mesh
