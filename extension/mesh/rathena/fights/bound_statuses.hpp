// Status changes that belong to another unit, to a ground skill or to the unit's place.
#pragma once

#include "references.hpp"
#include "status.hpp"

namespace mesh {

class BoundStatuses {
 public:
  static void collect(block_list& holder, std::vector<Tie>& ties) {
    each_status(holder, [&](sc_type type, const status_change_entry& entry) {
      const std::string_view roles = StatusRules::of(type).roles;
      // `PlayerLinks` has the Devotion of a player.
      if (roles.empty() || (type == SC_DEVOTION && map_id2mc(entry.val1) == nullptr)) return;
      const Status status = Status::of(type, entry);
      Tie tie{status.encoded()};
      for (std::size_t index = 0; index < roles.size(); ++index) {
        if (roles[index] == 'u') tie.references[index] = References::to_unit(status.values[index]);
        if (roles[index] == 'g') tie.references[index] = References::to_ground_skill(status.values[index]);
      }
      ties.push_back(std::move(tie));
    });
  }

  /// Throws `BadRecord`.
  static void resume(block_list& holder, const Reader& value, const Tie::Ids& ids) {
    Status status = Status::decode(value);
    const std::string_view roles = StatusRules::of(status.type).roles;
    require(!roles.empty() && status.is_safe_for(holder.type) && status_get_sc(&holder) != nullptr,
            "a status change has an unknown type or an unsafe value");
    block_list* other = nullptr;
    for (std::size_t index = 0; index < roles.size(); ++index) {
      // An ensemble without a partner has this mark.
      if (roles[index] == '.' || (roles[index] == 'u' && status.values[index] == BCT_SELF)) continue;
      status.values[index] = ids[index];
      if (roles[index] == 'u') other = map_id2bl(ids[index]);
    }
    require(status.type != SC_DEVOTION || (other != nullptr && other->type == BL_MER), "a protector is no mercenary");
    if (status.type == SC_BOSSMAPINFO && map_id2boss(ids[0]) == nullptr) return;
    if (status.start(holder, other != nullptr ? *other : holder) && other != nullptr) tell(*other, status, holder);
  }

  /// A trapped unit must not walk away before the trap's owner is back.
  static void await(block_list& holder, const Reader& value) {
    constexpr t_tick until_next_attempt = 200;
    const auto definition = status_db.find(Status::decode(value).type);
    if (definition == nullptr || !definition->state[SCS_NOMOVE]) return;
    t_tick& free_at = unit_bl2ud(&holder)->canmove_tick;
    free_at = std::max(free_at, gettick() + until_next_attempt);
  }

  /// Each half of Marionette Control would last without the other, for example if one player has logged in anew.
  static void end_unpaired(block_list& holder) {
    const auto partner = [](block_list* unit, sc_type type) -> block_list* {
      status_change* statuses = unit != nullptr ? status_get_sc(unit) : nullptr;
      const status_change_entry* entry = statuses != nullptr ? statuses->getSCE(type) : nullptr;
      return entry != nullptr ? map_id2bl(entry->val1) : nullptr;
    };
    for (const auto& [own, other] :
         {std::pair(SC_MARIONETTE, SC_MARIONETTE2), std::pair(SC_MARIONETTE2, SC_MARIONETTE)}) {
      if (partner(partner(&holder, own), other) != &holder) status_change_end(&holder, own);
    }
  }

 private:
  /// What the skill has noted in the other unit.
  static void tell(block_list& other, const Status& status, block_list& holder) {
    if (status.type == SC_BLADESTOP) return clif_bladestop(either(holder), other.id, true);
    if (status.type == SC_CURSEDCIRCLE_TARGET) return clif_bladestop(either(other), holder.id, true);
    if (status.type == SC_DEVOTION) {
      object_at<s_mercenary_data>(other).devotion_flag = 1;
      return clif_devotion(&other, nullptr);
    }
    map_session_data* sd = map_id2sd(other.id);
    if (sd == nullptr) return;
    if (status.type == SC_FLASHKICK) sd->stellar_mark[status.values[1]] = holder.id;
    if (status.type == SC_SERVANT_SIGN) sd->servant_sign[status.values[1]] = holder.id;
    if (status.type == SC_SOULUNITY) sd->united_soul[status.values[2]] = holder.id;
    if (status.type == SC__SHADOWFORM) sd->shadowform_id = holder.id;
    if (status.type != SC_C_MARKER) return;
    auto* slot = std::find(std::begin(sd->c_marker), std::end(sd->c_marker), 0);
    if (slot != std::end(sd->c_marker)) *slot = holder.id;
  }
};

}  // namespace mesh
