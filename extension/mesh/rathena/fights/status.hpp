// One status change of a player, a monster or a companion.
#pragma once

#include "status_rules.hpp"

namespace mesh {

struct Status {
  sc_type type;
  std::array<int32, 4> values;
  /// When its timer fires next; 0 for a permanent status.
  std::int64_t deadline;

  static Status of(sc_type type, const status_change_entry& entry) {
    Status status{type, {entry.val1, entry.val2, entry.val3, entry.val4}, timer_deadline(entry.timer)};
    // A monster pays no SP for these, so newer versions leave the interval empty.
    if ((type == SC_CLOAKING || type == SC_MAXIMIZEPOWER) && entry.val2 == 0) status.values[1] = 10000;
    return status;
  }

  static Status decode(const Reader& value) {
    Status status{static_cast<sc_type>(value.number<int>(1, 1, SC_MAX) - 1), {}, value.time(2)};
    value.integers(3, status.values);
    return status;
  }

  Writer encoded() const { return Writer().number(1, type + 1).number(2, deadline).integers(3, values); }

  bool is_safe_for(bl_type holder) const {
    const StatusRules::Rule& rule = StatusRules::of(type);
    const auto holds = [&](const auto& limit) {
      const int32 value = values[limit.index];
      return (value >= limit.low && value <= limit.high) || (value == 0 && limit.may_be_zero);
    };
    const int32 level = rule.skill ? values[*rule.skill + 1] : 0;
    if (level < 0 || (rule.skill && level > highest_safe_level(values[*rule.skill]))) return false;
    return status_db.exists(type) && (holder == BL_PC || !rule.needs_player) &&
           std::all_of(rule.limits.begin(), rule.limits.end(), holds);
  }

  /// Returns false if rAthena refuses it, for example because the map forbids it.
  bool start(block_list& holder, block_list& source) const {
    // A timer that is overdue may belong to a periodic status, so rAthena decides whether the status has ended.
    const t_tick left = deadline == 0 ? INFINITE_TICK : std::max<t_tick>(deadline - unix_now(), 1);
    // The unit had its status changes together, so none may refuse or end another.
    s_status_change_db& definition = *status_db.find(type);
    auto rivals = std::tie(definition.fail, definition.endonstart, definition.endreturn);
    const auto hidden = std::apply([](auto&... lists) { return std::make_tuple(std::exchange(lists, {})...); }, rivals);
    status_change_start(&source, &holder, type, 10000, values[0], values[1], values[2], values[3],
                        std::min<t_tick>(left, INT32_MAX),
                        SCSTART_NOAVOID | SCSTART_NOTICKDEF | SCSTART_LOADED | SCSTART_NORATEDEF);
    rivals = hidden;
    status_change_entry* entry = status_get_sc(&holder)->getSCE(type);
    if (entry == nullptr) return false;
    // rAthena recalculates a few of them even when it loads them.
    std::tie(entry->val1, entry->val2, entry->val3, entry->val4) = std::tuple_cat(values);
    if (entry->timer != INVALID_TIMER) delete_timer(entry->timer, status_change_timer);
    entry->timer = deadline == 0 ? INVALID_TIMER : add_timer(gettick() + left, status_change_timer, holder.id, type);
    return true;
  }
};

/// Calls `visit(type, entry)` for each status change. Older versions have an array instead of a map.
template <typename Visit>
void each_status(block_list& unit, Visit visit) {
  status_change* statuses = status_get_sc(&unit);
  if (statuses == nullptr) return;
  const auto visit_running = [&](sc_type type, const status_change_entry& entry) {
    const TimerData* timer = get_timer(entry.timer);
    if (timer == nullptr || (timer->func != nullptr && timer->type != 0)) visit(type, entry);
  };
  first_valid(
      *statuses,
      [&](auto& all) -> std::void_t<decltype(all.begin())> {
        for (const auto& [type, entry] : all) visit_running(type, entry);
      },
      [&](auto& all) {
        for (int type = 0, left = all.count; left > 0 && type < SC_MAX; ++type) {
          const status_change_entry* entry = all.getSCE(static_cast<sc_type>(type));
          if (entry == nullptr) continue;
          visit_running(static_cast<sc_type>(type), *entry);
          --left;
        }
      });
}

}  // namespace mesh
