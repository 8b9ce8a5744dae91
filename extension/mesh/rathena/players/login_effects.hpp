// What rAthena does once per login while the character's data arrive. A continued login has had it already.
#pragma once

#include "../travel/proxy_player.hpp"

namespace mesh {

class LoginEffects {
 public:
  /// Call after the entry frame. The effects of `EquipScript` are kept only if the status changes are.
  void withhold(const map_session_data& sd, bool has_statuses) {
    due_[sd.status.account_id] = has_statuses ? inbox | rates | rentals | equipment : inbox | rates | rentals;
  }

  void forget(std::uint32_t account) { due_.erase(account); }

  void before_frame(const Frame& frame) {
    if (frame.command() == command::items) {
      if (frame.u8(4 + container_frame_shift) != TABLE_INVENTORY) return;
      if (take(map_id2sd(frame.u32(5 + container_frame_shift)), equipment)) hide_equip_scripts(frame);
    } else if (frame.command() == inbox_frame) {
      if (take(map_charid2sd(frame.u32(4)), inbox)) mail_notice_ = std::exchange(battle_config.mail_show_status, 0);
    } else if (frame.command() == vip_frame) {
      hide_rates(map_id2sd(frame.u32(2)));
    }
  }

  void after_frame(const Frame& frame) {
    for (const auto& [item, script] : std::exchange(equip_scripts_, {})) item->equip_script = script;
    if (mail_notice_) battle_config.mail_show_status = *std::exchange(mail_notice_, std::nullopt);
    if (show_rates_) std::exchange(show_rates_, nullptr)();
    map_session_data* sd = frame.command() == command::statuses ? map_id2sd(frame.u32(4)) : nullptr;
    if (take(sd, rentals)) take_back_rental_notices(*sd);
  }

  /// Call once the map has loaded, before rAthena sends what it has written.
  static void take_back_pet_greeting(const map_session_data& sd) {
    if (sd.pd == nullptr) return;
    constexpr std::uint32_t pet_action = 0x1aa;
    const std::string start = little_endian(pet_action).substr(0, 2) + little_endian(block(*sd.pd).id);
    each_local_player([&](const map_session_data& other) {
      if (block(other).m == block(sd).m) unsend_packet(other.fd, start, start.size() + 4);
    });
  }

 private:
  enum Effect : unsigned { equipment = 1, inbox = 2, rates = 4, rentals = 8 };

  static constexpr std::uint16_t inbox_frame = 0x3848;
  static constexpr std::uint16_t vip_frame = 0x2b2b;

  bool take(const map_session_data* sd, Effect effect) {
    const auto entry = sd != nullptr ? due_.find(sd->status.account_id) : due_.end();
    return entry != due_.end() && (std::exchange(entry->second, entry->second & ~effect) & effect) != 0;
  }

  void hide_equip_scripts(const Frame& frame) {
    const std::size_t start = 10 + container_frame_shift;
    if (frame.size() != start + sizeof(s_storage)) return;
    const auto hide = [&](t_itemid id) {
      const auto found = id != 0 ? item_db.find(id) : nullptr;
      if (found == nullptr || found->equip_script == nullptr) return;
      equip_scripts_.emplace_back(found, std::exchange(found->equip_script, nullptr));
    };
    for (int slot = 0; slot < MAX_INVENTORY; ++slot) {
      item worn;
      std::memcpy(&worn, frame.data() + start + offsetof(s_storage, u) + slot * sizeof worn, sizeof worn);
      if (worn.equip == 0) continue;
      hide(worn.nameid);
      for (int index = 0; index < MAX_SLOTS; ++index) hide(worn.card[index]);
    }
  }

  void hide_rates([[maybe_unused]] map_session_data* sd) {
#ifdef VIP_ENABLE
    if (!take(sd, rates) || sd->vip.disableshowrate) return;
    sd->vip.disableshowrate = 1;
    show_rates_ = [sd] { sd->vip.disableshowrate = 0; };
#endif
  }

  static void take_back_rental_notices(map_session_data& sd) {
    for (int slot = 0; slot < MAX_INVENTORY; ++slot) {
      const item& held = sd.inventory.u.items_inventory[slot];
      if (held.nameid == 0 || held.expire_time == 0) continue;
      for (const std::string& notice : capture_packets(sd.fd, [&] { clif_rental_time(&sd, held.nameid, 0); })) {
        // It ends with the seconds.
        unsend_packet(sd.fd, std::string_view(notice).substr(0, notice.size() - 4), notice.size());
      }
    }
  }

  /// By account.
  std::unordered_map<std::uint32_t, unsigned> due_;
  std::vector<std::pair<std::shared_ptr<item_data>, script_code*>> equip_scripts_;
  std::optional<int32> mail_notice_;
  std::function<void()> show_rates_;
};

}  // namespace mesh
