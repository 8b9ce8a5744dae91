// Traps, walls, songs and all other skills that lie on the ground.
#pragma once

#include "../scripts/places.hpp"
#include "references.hpp"

namespace mesh {

class GroundSkills {
  template <typename Group>
  static auto numbers_of(Group& group) {
    return std::tie(group.skill_id, group.skill_lv, group.unit_id, group.limit, group.interval, group.target_flag,
                    group.bl_flag, group.val1, group.val2, group.val3, group.item_id, group.party_id, group.guild_id,
                    group.bg_id);
  }

 public:
  static void collect(block_list& caster, std::vector<Tie>& ties) {
    for (const auto& group : unit_bl2ud(&caster)->skillunits) {
      // rAthena creates a guild master's auras at each entry.
      if (group->state.guildaura) continue;
      ties.push_back({encode(*group),
                      {References::to_unit(victim_of(*group)), References::to_ground_skill(group->link_group_id)}});
    }
  }

  /// The id of the unit that a trap has caught, or 0.
  static int32 victim_of(const s_skill_unit_group& group) {
    constexpr uint16 traps[] = {HT_ANKLESNARE, SC_ESCAPE, RA_ELECTRICSHOCKER, SC_MANHOLE, PF_SPIDERWEB, GN_THORNS_TRAP};
    return std::count(std::begin(traps), std::end(traps), group.skill_id) != 0 ? group.val2 : 0;
  }

  /// One that has expired meanwhile is created too, because rAthena then gives a trap back. Throws `BadRecord`.
  static void resume(block_list& caster, const Reader& value, const Tie::Ids& ids) {
    const map_data* map = find_place(value.text(place, Key::longest_name));
    if (map == nullptr) return;
    s_skill_unit_group plan{};
    value.integers(numbers, numbers_of(plan));
    const std::vector<Cell> cells = read_cells(value, *map);
    check(plan, cells.size());
    const std::string words = value.text(text, MESSAGE_SIZE - 1);
    const auto state = value.number<unsigned>(flags);
    const std::int64_t start_time = value.time(start);
    if (victim_of(plan) != 0) {
      // A trap whose victim is gone must still count as used.
      plan.val2 = ids[0] != 0 ? ids[0] : std::numeric_limits<int32>::max();
      // Only the victim has been away.
      if (auto* same = References::find_ground_skill(caster, plan.skill_id, start_time))
        return void(same->val2 = plan.val2);
    }
    const auto group = skill_initunitgroup(&caster, static_cast<int32>(cells.size()), plan.skill_id, plan.skill_lv,
                                           plan.unit_id, plan.limit, plan.interval);
    numbers_of(*group) = numbers_of(plan);
    group->map = map->m;
    group->tick = to_tick(start_time);
    group->link_group_id = ids[1];
    group->state.ammo_consume = state & 1;
    group->state.song_dance = state >> 1 & 3;
    if (plan.skill_id == HT_TALKIEBOX || plan.skill_id == RG_GRAFFITI) {
      group->valstr = static_cast<char*>(aCalloc(MESSAGE_SIZE, 1));
      words.copy(group->valstr, words.size());
    }
    for (std::size_t index = 0; index < cells.size(); ++index) create(group, static_cast<int32>(index), cells[index]);
    // Maelstrom may have taken all cells.
    if (group->alive_count == 0) return void(skill_delunitgroup(group));
    const auto step_in = [](block_list* unit, va_list) -> int32 { return skill_unit_move(unit, gettick(), 1); };
    for (const Cell& cell : cells) map_foreachincell(step_in, map->m, cell.x, cell.y, BL_CHAR);
  }

 private:
  enum Field : std::uint32_t { place = 1, start, flags, text, run, numbers };
  /// A run is a list of cells that differ only in their place.
  enum RunField : std::uint32_t { places = 1, first_trait };

  /// `limit`, `val1`, `val2`, `range` and `hidden`.
  using Traits = std::tuple<t_tick, int32, int32, int16, uint8>;

  struct Cell {
    int16 x;
    int16 y;
    Traits traits;
  };

  static constexpr uint16 highest_level = 100;
  static constexpr int16 widest_range = 50;

  static Writer encode(const s_skill_unit_group& group) {
    Writer value;
    value.text(place, place_of(static_cast<int16>(group.map))).number(start, to_unix(group.tick));
    value.number(flags, group.state.ammo_consume | group.state.song_dance << 1).integers(numbers, numbers_of(group));
    if (group.valstr != nullptr) value.text(text, group.valstr);
    std::map<Traits, std::string> runs;
    for (const skill_unit* cell = group.unit; cell != group.unit + group.unit_count; ++cell) {
      // A song can reach beyond the map's edge.
      if (!cell->alive || block(*cell).prev == nullptr) continue;
      runs[Traits(cell->limit, cell->val1, cell->val2, cell->range, cell->hidden != 0)] +=
          little_endian(block(*cell).x | block(*cell).y << 16);
    }
    for (const auto& [traits, list] : runs)
      value.message(run, Writer().text(places, list).integers(first_trait, traits));
    return value;
  }

  static std::vector<Cell> read_cells(const Reader& value, const map_data& map) {
    std::vector<Cell> cells;
    for (const Reader& entry : value.messages(run, MAX_SKILL_UNIT_COUNT)) {
      Traits traits;
      entry.integers(first_trait, traits);
      require(std::get<int16>(traits) <= widest_range, "a ground skill reaches too far");
      for (std::string_view list = entry.bytes(places); list.size() >= 4; list.remove_prefix(4)) {
        const std::uint32_t both = read_little_endian(list);
        const int x = both & 0xffff;
        const int y = both >> 16;
        require(x < map.xs && y < map.ys, "a ground skill is outside its map");
        cells.push_back({static_cast<int16>(x), static_cast<int16>(y), traits});
      }
    }
    return cells;
  }

  /// A volunteer may have written the values, and each cell of a trap turns into an item.
  static void check(const s_skill_unit_group& plan, std::size_t cells) {
    const auto skill = skill_db.find(plan.skill_id);
    require(skill != nullptr && skill->unit_id != 0 && plan.skill_lv >= 1 && plan.skill_lv <= highest_level,
            "a ground skill is not in the skill database");
    // These two have a look for each element.
    const int looks = plan.skill_id == GS_GROUNDDRIFT || plan.skill_id == KO_ZENKAI ? 5 : 1;
    require((plan.unit_id >= skill->unit_id && plan.unit_id < skill->unit_id + looks) ||
                plan.unit_id == skill->unit_id2 || plan.unit_id == UNT_USED_TRAPS,
            "a ground skill has another skill's look");
    require(plan.interval != 0 || skill->unit_interval == 0, "a ground skill has no interval");
    require(plan.item_id == 0 || plan.item_id == ITEMID_TRAP || plan.item_id == ITEMID_TRAP_ALLOY,
            "a trap is made of another item");
    const bool has_one_cell = skill->inf2[INF2_ISTRAP] && skill->unit_layout_type[0] == 0;
    require(cells >= 1 && cells <= (has_one_cell ? 1 : MAX_SKILL_UNIT_COUNT), "a ground skill has a wrong size");
  }

  static void create(const std::shared_ptr<s_skill_unit_group>& group, int32 index, const Cell& cell) {
    skill_unit& unit = group->unit[index];
    // Older versions take no range and limit, but show the range to clients.
    uint8 is_hidden = 0;
    std::tie(unit.limit, unit.val1, unit.val2, unit.range, is_hidden) = cell.traits;
    // What the cell becomes again when the wall melts.
    if (group->skill_id == WZ_ICEWALL) unit.val2 = map_getcell(group->map, cell.x, cell.y, CELL_GETTYPE);
    first_valid(
        group,
        [&](auto& all) -> std::decay_t<decltype(skill_initunit(all, 0, 0, 0, 0, 0, false))> {
          return skill_initunit(all, index, cell.x, cell.y, unit.val1, unit.val2, is_hidden);
        },
        [&](auto& all) {
          return skill_initunit(all, index, cell.x, cell.y, unit.val1, unit.val2, is_hidden, unit.range, unit.limit);
        });
  }
};

}  // namespace mesh
