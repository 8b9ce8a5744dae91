// A player's place in a chat room or in an NPC's waiting room.
#pragma once

#include "../../pure/players/seating.hpp"
#include "../scripts/places.hpp"
#include "../scripts/script_values.hpp"

namespace mesh {

/// Whether a character is on no map of this map-server.
inline bool is_off_map(std::uint32_t character) {
  const map_session_data* sd = map_charid2sd(character);
  return sd == nullptr || block(*sd).prev == nullptr;
}

/// Every member's seat describes the whole room, so that whoever returns first can open it again.
class ChatSeat {
 public:
  static Writer encode(const chat_data& room) {
    Writer value;
    const Seating::Members everybody = all_members_of(room);
    for (const std::uint32_t character : everybody) value.message(member, Writer().number(1, character));
    if (room.owner->type == BL_NPC) {
      return value.text(npc, object_at<npc_data>(*room.owner).exname).flag(was_due, everybody.size() >= room.trigger);
    }
    value.text(title, room.title).text(password, room.pass).number(limit, room.limit).flag(is_public, room.pub);
    std::size_t count = 0;
    each_entry(room.kick_list, [&](DBKey key, DBData*) {
      if (++count <= most_kicked) value.message(kicked, Writer().number(1, key.ui));
    });
    return value;
  }

  /// For a change of doors, before rAthena takes the player out of the room.
  static void leave_for_now(const map_session_data& sd) {
    const chat_data* room = sd.chatID != 0 ? map_id2cd(sd.chatID) : nullptr;
    if (room != nullptr) seating_.remember(sd.chatID, all_members_of(*room), gettick());
  }

  /// Throws `BadRecord`.
  explicit ChatSeat(const Reader& value)
      : npc_(context.renames.apply(value.text(npc, NPC_NAME_LENGTH))),
        was_due_(value.flag(was_due)),
        title_(value.text(title, CHATROOM_TITLE_SIZE - 1)),
        password_(value.text(password, CHATROOM_PASS_SIZE - 1)),
        limit_(value.number<uint8>(limit, 0, MAX_CHAT_USERS)),
        is_public_(value.flag(is_public)) {
    for (const Reader& entry : value.messages(member, MAX_CHAT_USERS)) members_.push_back(entry.number<int32>(1));
    for (const Reader& entry : value.messages(kicked, most_kicked)) kicked_.push_back(entry.number<int32>(1));
  }

  /// Once the map has loaded. The player has had the achievements for this room already.
  void take(map_session_data& sd) const {
    if (sd.chatID != 0) return;
    const auto has_achievements = std::exchange(battle_config.feature_achievement, 0);
    chat_data* room = find_room(sd);
    if (room != nullptr) {
      join(sd, *room);
    } else if (npc_.empty()) {
      open(sd);
    }
    battle_config.feature_achievement = has_achievements;
    if (sd.chatID != 0 && (room == nullptr || !npc_.empty())) seating_.remember(sd.chatID, members_, gettick());
    // Others may have joined, or a script may have enabled the event, while this player was missing.
    const bool is_due = room != nullptr && sd.chatID != 0 && !was_due_ && room->users == room->trigger;
    if (is_due && room->npc_event[0] != '\0') npc_event_do(room->npc_event);
  }

 private:
  enum Field : std::uint32_t { member = 1, npc, was_due, title, password, limit, is_public, kicked };

  static constexpr std::size_t most_kicked = 200;

  static std::vector<std::uint32_t> members_of(const chat_data& room) {
    std::vector<std::uint32_t> characters;
    for (int index = 0; index < room.users; ++index) characters.push_back(room.usersd[index]->status.char_id);
    return characters;
  }

  static Seating::Members all_members_of(const chat_data& room) {
    return seating_.complete(block(room).id, members_of(room), MAX_CHAT_USERS, gettick(), &is_off_map);
  }

  chat_data* find_room(const map_session_data& sd) const {
    if (!npc_.empty()) {
      const npc_data* owner = npc_name2id(npc_.c_str());
      return owner != nullptr && owner->chat_id != 0 ? map_id2cd(owner->chat_id) : nullptr;
    }
    for (const std::uint32_t character : members_) {
      const map_session_data* other = map_charid2sd(character);
      chat_data* room = other != nullptr && other->chatID != 0 ? map_id2cd(other->chatID) : nullptr;
      if (room == nullptr || room->owner->type != BL_PC || block(*room).m != block(sd).m) continue;
      // The player's own record is no proof, because a volunteer may have written it.
      const Seating::Members known = seating_.earlier(block(*room).id, gettick());
      if (std::count(known.begin(), known.end(), sd.status.char_id) > 0) return room;
    }
    return nullptr;
  }

  void open(map_session_data& sd) const {
    chat_createpcchat(&sd, title_.c_str(), password_.c_str(), limit_, is_public_);
    chat_data* room = sd.chatID != 0 ? map_id2cd(sd.chatID) : nullptr;
    if (room == nullptr) return;
    for (const std::uint32_t character : kicked_) idb_put(room->kick_list, character, room);
    // A client knows the title only if its player has just typed it.
    clif_changechatstatus(either(*room));
  }

  /// The player met the room's conditions when joining.
  void join(map_session_data& sd, chat_data& room) const {
    const Seating::Members order = npc_.empty() ? seating_.earlier(block(room).id, gettick()) : members_;
    const std::size_t seat = seat_of_returning(sd.status.char_id, order, members_of(room));
    const auto conditions = std::make_tuple(room.limit, room.zeny, room.minLvl, room.maxLvl, room.npc_event[0]);
    auto current = std::tie(room.limit, room.zeny, room.minLvl, room.maxLvl, room.npc_event[0]);
    if (room.users + (room.owner->type == BL_NPC ? 1 : 0) >= room.limit) room.limit = MAX_CHAT_USERS;
    std::tie(room.zeny, room.minLvl, room.maxLvl, room.npc_event[0]) = std::make_tuple(0, 0, MAX_LEVEL, '\0');
    chat_joinchat(&sd, block(room).id, room.pass);
    const bool was_widened = room.limit != std::get<0>(conditions);
    current = conditions;
    if (sd.chatID == 0) return;
    if (was_widened) clif_changechatstatus(either(room));
    map_session_data** const last = room.usersd + room.users - 1;
    if (seat == 0 && room.owner->type == BL_PC) {
      // This swaps the two players' places.
      chat_changechatowner(room.usersd[0], sd.status.name);
      std::rotate(room.usersd + 1, last, last + 1);
    } else {
      std::rotate(room.usersd + seat, last, last + 1);
    }
  }

  static inline Seating seating_;

  std::string npc_;
  bool was_due_;
  std::string title_;
  std::string password_;
  uint8 limit_;
  bool is_public_;
  std::vector<std::uint32_t> members_;
  std::vector<std::uint32_t> kicked_;
};

}  // namespace mesh
