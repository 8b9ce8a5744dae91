// What ties a player to another one on the same map: following, and Devotion.
#pragma once

#include "../scripts/other_shards.hpp"

namespace mesh {

/// The two players return at different times, so a link waits for the other one.
class PlayerLinks {
 public:
  static Writer encode(map_session_data& sd) {
    Writer value;
    if (sd.followtimer != INVALID_TIMER && map_id2sd(sd.followtarget) != nullptr) value.number(leader, sd.followtarget);
    for (const int32 account : sd.devotion) {
      if (account > 0) value.message(ward, Writer().number(1, account));
    }
    const status_change_entry* shield = sd.sc.getSCE(SC_DEVOTION);
    if (shield == nullptr || !is_from_player(*shield)) return value;
    value.number(protector, shield->val1).number(slot, shield->val2).number(range, std::max(shield->val3, 0));
    return value.number(deadline, timer_deadline(shield->timer));
  }

  /// Throws `BadRecord`.
  explicit PlayerLinks(const Reader& value)
      : leader_(value.number<int32>(leader)),
        protector_(value.number<int32>(protector)),
        slot_(value.number<int32>(slot, 0, MAX_DEVOTION - 1)),
        range_(value.number<int16>(range)),
        deadline_(value.time(deadline)) {
    for (const Reader& entry : value.messages(ward, MAX_DEVOTION)) wards_.push_back(entry.number<int32>(1));
  }

  /// Once the map has loaded.
  void resume(map_session_data& sd) const {
    // These have stayed while this player changed doors.
    for (const int32 account : wards_) {
      map_session_data* other = map_id2sd(account);
      const status_change_entry* shield = other != nullptr ? other->sc.getSCE(SC_DEVOTION) : nullptr;
      if (shield == nullptr || shield->val1 != block(sd).id || !is_from_player(*shield)) continue;
      sd.devotion[shield->val2] = account;
      clif_devotion(&block(sd), nullptr);
    }
    await(sd.status.char_id, leader_, attempts, [](map_session_data& self, map_session_data& other) {
      if (self.followtimer == INVALID_TIMER) pc_follow(&self, block(other).id);
    });
    await(sd.status.char_id, protector_, attempts,
          [links = *this](map_session_data& self, map_session_data& other) { links.protect(self, other); });
  }

 private:
  enum Field : std::uint32_t { leader = 1, ward, protector, slot, range, deadline };

  using Link = std::function<void(map_session_data& self, map_session_data& other)>;

  static constexpr t_tick interval = 100;
  static constexpr int attempts = 300;

  static bool is_from_player(const status_change_entry& shield) {
    return shield.val1 >= START_ACCOUNT_NUM && shield.val1 <= END_ACCOUNT_NUM && shield.val2 >= 0 &&
           shield.val2 < MAX_DEVOTION;
  }

  static void await(std::uint32_t character, int32 account, int left, Link link) {
    if (account == 0 || left == 0) return;
    run_later(interval, [=] {
      map_session_data* self = map_charid2sd(character);
      map_session_data* other = map_id2sd(account);
      if (self == nullptr || self == other || block(*self).prev == nullptr) return;
      if (other == nullptr || block(*other).prev == nullptr) return await(character, account, left - 1, link);
      link(*self, *other);
    });
  }

  /// A volunteer may have written the record, so the protector must be able to cast this very Devotion.
  void protect(map_session_data& sd, map_session_data& by) const {
    const uint16 level = pc_checkskill(&by, CR_DEVOTION);
    if (level == 0 || sd.status.party_id == 0 || sd.status.party_id != by.status.party_id) return;
    const int32 reach = std::min<int32>(range_, skill_get_range2(&block(by), CR_DEVOTION, level, true));
    const t_tick left = std::min<t_tick>(deadline_ - unix_now(), skill_get_time2(CR_DEVOTION, level));
    if (left <= 0 || block(by).m != block(sd).m || pc_isdead(&by) || by.devotion[slot_] != 0) return;
    if (sd.sc.getSCE(SC_DEVOTION) != nullptr) return;
    status_change_start(&block(by), &block(sd), SC_DEVOTION, 10000, protector_, slot_, reach, 0, left,
                        SCSTART_NOAVOID | SCSTART_NOTICKDEF | SCSTART_LOADED | SCSTART_NORATEDEF);
    if (sd.sc.getSCE(SC_DEVOTION) == nullptr) return;
    by.devotion[slot_] = block(sd).id;
    clif_devotion(&block(by), nullptr);
  }

  int32 leader_;
  int32 protector_;
  int32 slot_;
  int32 range_;
  std::int64_t deadline_;
  std::vector<int32> wards_;
};

}  // namespace mesh
