// What `@clone`, `@clonestat` and `@cloneequip` read of a player.
#pragma once

#include "../access/client_packets.hpp"
#include "../access/item_codec.hpp"
#include "../monsters/monster_stats.hpp"

namespace mesh {

class PlayerLikeness {
 public:
  /// Only the part that the command reads.
  static Writer encode(map_session_data& sd, std::string_view command) {
    return command == "cloneequip" ? equipment_of(sd) : command == "clonestat" ? points_of(sd) : body_of(sd);
  }

  /// Throws `BadRecord`.
  static void apply(const Reader& value, std::string_view command, map_session_data& proxy) {
    command == "cloneequip"  ? equip(value, proxy)
    : command == "clonestat" ? set_points(value, proxy)
                             : embody(value, proxy);
  }

 private:
  enum BodyField : std::uint32_t { stats = 1, look, options, skill };

  static Writer equipment_of(map_session_data& sd) {
    Writer value;
    for (int slot = 0; slot < EQI_MAX; ++slot) {
      const int16 index = sd.equip_index[slot];
      if (index < 0) continue;
      value.message(
          1, Writer().number(1, slot).number(2, index).message(3, encode_item(sd.inventory.u.items_inventory[index])));
    }
    return value;
  }

  static void equip(const Reader& value, map_session_data& proxy) {
    for (const Reader& entry : value.messages(1, EQI_MAX)) {
      const auto index = entry.number<int16>(2, 0, MAX_INVENTORY - 1);
      const item worn = decode_item(entry.message(3));
      require(item_db.find(worn.nameid)->equip != 0, "the item cannot be worn");
      proxy.equip_index[entry.number(1, 0, EQI_MAX - 1)] = index;
      proxy.inventory.u.items_inventory[index] = worn;
    }
  }

  static int32 type_of(int point) { return point < PARAM_POW ? SP_STR + point : SP_POW + point - PARAM_POW; }

  static Writer points_of(map_session_data& sd) {
    Writer value;
    for (int point = 0; point < PARAM_MAX; ++point) value.number(point + 1, pc_getstat(&sd, type_of(point)));
    return value;
  }

  static void set_points(const Reader& value, map_session_data& proxy) {
    for (int point = 0; point < PARAM_MAX; ++point) pc_setstat(&proxy, type_of(point), value.number<int16>(point + 1));
  }

  /// Stats are encoded as their difference from these, which are valid.
  static status_data least_stats() {
    status_data least{};
    least.max_hp = least.ele_lv = 1;
    return least;
  }

  /// A clone gets the skills that the player could cast now.
  static Writer body_of(map_session_data& sd) {
    Writer value;
    value.message(stats, encode_monster_stats(sd.base_status, least_stats()));
    value.message(look, encode_monster_look(look_of(sd.vd))).number(options, sd.sc.option);
    const PacketTap refusals(sd.fd);
    for (const s_skill& known : sd.status.skill) {
      if (known.id == 0 || known.lv == 0 || !skill_check_condition_castbegin(either(sd), known.id, known.lv)) continue;
      value.message(skill, Writer().number(1, known.id).number(2, known.lv));
    }
    return value;
  }

  static void embody(const Reader& value, map_session_data& proxy) {
    proxy.battle_status = proxy.base_status = decode_monster_stats(value.message(stats), least_stats());
    set_look(proxy.vd, decode_monster_look(value.message(look)));
    proxy.sc.option = value.number<uint32>(options);
    proxy.castrate = 100;
    proxy.permissions.set(PC_PERM_SKILL_UNCONDITIONAL);
    for (const Reader& entry : value.messages(skill, MAX_SKILL)) {
      const auto id = entry.number<uint16>(1);
      require(skill_db.exists(id), "the skill is not in the skill database");
      s_skill& known = proxy.status.skill[skill_get_index(id)];
      known.id = id;
      known.lv = entry.number<uint8>(2, 1, MAX_SKILL_LEVEL);
    }
  }
};

}  // namespace mesh
