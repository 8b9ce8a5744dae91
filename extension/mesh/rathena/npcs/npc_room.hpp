// The waiting room that a script has opened above its NPC.
#pragma once

#include "../scripts/places.hpp"

namespace mesh {

inline std::string encode_waiting_room(const npc_data& npc) {
  const chat_data* room = npc.chat_id != 0 ? map_id2cd(npc.chat_id) : nullptr;
  if (room == nullptr) return {};
  Writer value;
  value.element(1, room->title).number(2, room->limit).number(3, room->trigger).text(4, room->npc_event);
  return value.number(5, room->zeny).number(6, room->minLvl).number(7, room->maxLvl).bytes();
}

inline void apply_waiting_room(npc_data& npc, const Reader& value) {
  const std::string title = value.text(1, CHATROOM_TITLE_SIZE - 1);
  const auto limit = value.number<int32>(2, 0, MAX_CHAT_USERS);
  const auto trigger = value.number<uint8>(3);
  const std::string event = context.renames.apply(value.text(4, EVENT_NAME_LENGTH - 1));
  const auto zeny = value.number<int32>(5, 0, MAX_ZENY);
  const auto lowest_level = value.number<int32>(6);
  const auto highest_level = value.number<int32>(7, 0, MAX_LEVEL);
  require(!value.has(1) || block(npc).m >= 0, "the NPC is on no map");
  if (npc.chat_id != 0) chat_deletenpcchat(&npc);
  if (!value.has(1)) return;
  chat_createnpcchat(&npc, title.c_str(), limit, true, trigger, event.c_str(), zeny, lowest_level, highest_level);
}

}  // namespace mesh
