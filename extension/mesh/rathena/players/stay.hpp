// What a warp would end, and what therefore comes back only when a player re-enters the same map.
#pragma once

#include "chat_seat.hpp"
#include "duel_seat.hpp"
#include "npc_contacts.hpp"
#include "player_links.hpp"

namespace mesh {

class Stay {
 public:
  /// For a player who stands on a map.
  static Writer encode(map_session_data& sd) {
    Writer value;
    value.text(place, place_of(block(sd).m)).message(contacts, NpcContacts::encode(sd)).flag(sits, pc_issit(&sd));
    const chat_data* room = sd.chatID != 0 ? map_id2cd(sd.chatID) : nullptr;
    if (room != nullptr) value.message(chat, ChatSeat::encode(*room));
    if (DuelSeat::exists_for(sd)) value.message(duel, DuelSeat::encode(sd));
    value.integer(points, sd.pvp_point).number(wins, sd.pvp_won).number(losses, sd.pvp_lost);
    value.number(protection, timer_deadline(sd.invincible_timer));
    value.message(links, PlayerLinks::encode(sd));
    if (sd.state.storage_flag == own_storage) value.message(storage, Writer());
    if (sd.state.storage_flag != extra_storage) return value;
    const s_storage& open = sd.premiumStorage;
    const int mode = (open.state.get ? STOR_MODE_GET : 0) | (open.state.put ? STOR_MODE_PUT : 0);
    return value.message(storage, Writer().number(1, open.stor_id).number(2, mode));
  }

  /// Adds what must be recorded in the same batch as its effects.
  static void add_signs(const map_session_data& sd, Fingerprint& signs) {
    signs.add(block(sd).m, block(sd).prev != nullptr, sd.state.dead_sit, sd.state.storage_flag);
    const chat_data* room = sd.chatID != 0 ? map_id2cd(sd.chatID) : nullptr;
    signs.add(sd.chatID, room != nullptr ? room->users : 0, sd.duel_group, sd.pvp_point);
    NpcContacts::add_signs(sd, signs);
  }

  /// For a change of doors, after `encode`.
  static void leave_for_now(map_session_data& sd) {
    ChatSeat::leave_for_now(sd);
    DuelSeat::leave_for_now(sd);
    NpcContacts::leave_for_now(sd);
  }

  /// Throws `BadRecord`.
  explicit Stay(const Reader& value)
      : place_(value.text(place, Key::longest_name)),
        contacts_(value.message(contacts)),
        sits_(value.flag(sits)),
        score_{value.integer<int16>(points), value.number<uint16>(wins), value.number<uint16>(losses)},
        protection_(value.time(protection)),
        links_(value.message(links)) {
    if (value.has(chat)) chat_.emplace(value.message(chat));
    if (value.has(duel)) duel_.emplace(value.message(duel));
    const Reader open = value.message(storage);
    if (value.has(storage)) storage_.emplace(open.number<uint8>(1), open.number<uint8>(2, 0, STOR_MODE_ALL));
  }

  bool is_on_map_of(const map_session_data& sd) const { return place_ == place_of(block(sd).m); }
  const map_data* map() const { return find_place(place_); }
  const NpcContacts& npc_contacts() const { return contacts_; }

  /// Once the map has loaded.
  void resume(map_session_data& sd) const {
    std::tie(sd.pvp_point, sd.pvp_won, sd.pvp_lost) = score_;
    if (const TimerData* timer = get_timer(sd.invincible_timer)) {
      if (protection_ <= unix_now()) {
        pc_delinvincibletimer(&sd);
      } else {
        settick_timer(sd.invincible_timer, std::min(timer->tick, to_tick(protection_)));
      }
    }
    // That may have let a skill on the ground move the player.
    if (block(sd).prev == nullptr) return;
    if (pc_isdead(&sd)) {
      clif_party_dead(sd);
    } else {
      clif_changed_dir(either(block(sd)), SELF);
    }
    if (sits_ && sd.state.dead_sit == 0) sit(sd);
    if (duel_) duel_->take(sd);
    if (storage_) open_storage(sd);
    links_.resume(sd);
    if (chat_) chat_->take(sd);
  }

 private:
  enum Field : std::uint32_t {
    place = 1,
    contacts,
    sits,
    chat,
    duel,
    points,
    wins,
    losses,
    protection,
    links,
    storage
  };

  /// Values of `storage_flag`.
  static constexpr unsigned own_storage = 1;
  static constexpr unsigned extra_storage = 3;

  static void sit(map_session_data& sd) {
    pc_setsit(&sd);
    skill_sit(&sd, true);
    clif_sitting(either(block(sd)));
  }

  void open_storage(map_session_data& sd) const {
    const auto [id, mode] = *storage_;
    if (id == 0) {
      storage_storageopen(&sd);
    } else if (storage_exists(id)) {
      storage_premiumStorage_load(&sd, id, mode);
    }
  }

  std::string place_;
  NpcContacts contacts_;
  bool sits_;
  std::tuple<int16, uint16, uint16> score_;
  std::int64_t protection_;
  PlayerLinks links_;
  std::optional<ChatSeat> chat_;
  std::optional<DuelSeat> duel_;
  /// Its number and what the player may do with it.
  std::optional<std::pair<uint8, uint8>> storage_;
};

}  // namespace mesh
