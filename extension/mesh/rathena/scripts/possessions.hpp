// What a player owns, to find out what a dialogue has changed.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../access/context.hpp"

namespace mesh {

/// Changes with anything that a script can take from its player in return for a later reward, except variables.
inline std::uint64_t possessions_fingerprint(const map_session_data& sd) {
  Fingerprint print;
  print.add(sd.status.zeny, sd.bank_vault, sd.cashPoints, sd.kafraPoints, sd.status.class_, sd.status.base_level);
  print.add(sd.status.status_point, sd.status.skill_point, sd.cart_weight, sd.num_quests, sd.avail_quests);
  for (int32 index = 0; index < sd.num_quests; ++index) print.add(sd.quest_log[index].quest_id);
  for (int slot = 0; slot < MAX_INVENTORY; ++slot) {
    const item& held = sd.inventory.u.items_inventory[slot];
    if (held.nameid != 0) print.add(held.nameid, held.amount, held.refine);
  }
  return print.value();
}

/// The assets that the bridge's firewall counts.
class Possessions {
 public:
  explicit Possessions(const map_session_data& sd)
      : zeny_(std::int64_t{sd.status.zeny} + sd.bank_vault),
        cash_(std::int64_t{sd.cashPoints} + sd.kafraPoints),
        base_experience_(sd.status.base_exp),
        job_experience_(sd.status.job_exp),
        base_level_(sd.status.base_level),
        job_level_(sd.status.job_level) {
    for (int slot = 0; slot < MAX_INVENTORY; ++slot) {
      const item& held = sd.inventory.u.items_inventory[slot];
      if (held.nameid != 0) items_[{held.nameid, held.unique_id}] += held.amount;
    }
  }

  /// The bodies of `restored_pickup` messages for all that is more than `before`.
  std::vector<Writer> gains_since(const Possessions& before) const {
    std::vector<Writer> gains;
    for (const auto& [kind, amount] : items_) {
      const auto earlier = before.items_.find(kind);
      const std::uint64_t gain = rise(earlier != before.items_.end() ? earlier->second : 0, amount);
      if (gain > 0) gains.push_back(Writer().number(1, kind.first).number(2, gain).number(10, kind.second));
    }
    const std::uint64_t experience =
        rise(base_level_ > before.base_level_ ? 0 : before.base_experience_, base_experience_) +
        rise(job_level_ > before.job_level_ ? 0 : before.job_experience_, job_experience_);
    Writer others;
    others.number(13, rise(before.zeny_, zeny_)).number(14, rise(before.cash_, cash_));
    others.number(15, experience).number(16, rise(before.base_level_, base_level_));
    if (!others.empty()) gains.push_back(others);
    return gains;
  }

 private:
  static std::uint64_t rise(std::int64_t from, std::int64_t to) { return to > from ? to - from : 0; }

  std::int64_t zeny_;
  std::int64_t cash_;
  std::int64_t base_experience_;
  std::int64_t job_experience_;
  std::int64_t base_level_;
  std::int64_t job_level_;
  /// By the item's id and its unique id.
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::int64_t> items_;
};

}  // namespace mesh
