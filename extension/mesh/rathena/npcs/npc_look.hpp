// An NPC's visibility, place, sprite and name.
#pragma once

#include "../scripts/places.hpp"

namespace mesh {

class NpcLook {
 public:
  explicit NpcLook(npc_data& npc) : map_id_(block(npc).m), name_(npc.name) {
    // A walk is recorded once, as its destination.
    const bool is_walking = map_id_ >= 0 && block(npc).prev != nullptr && npc.ud.walktimer != INVALID_TIMER;
    numbers_[x] = is_walking ? npc.ud.to_x : block(npc).x;
    numbers_[y] = is_walking ? npc.ud.to_y : block(npc).y;
    numbers_[direction] = npc.ud.dir;
    numbers_[disabled] = npc.is_invisible;
    numbers_[hidden] = (npc.sc.option & OPTION_HIDE) != 0;
    numbers_[cloaked] = (npc.sc.option & OPTION_CLOAK) != 0;
    numbers_[sprite] = npc.class_;
    numbers_[size] = npc.size;
    numbers_[speed] = npc.speed;
    numbers_[emblem] = npc.subtype == NPCTYPE_SCRIPT ? npc.u.scr.guild_id : 0;
    numbers_[sex] = npc.vd.sex;
    numbers_[posture] = npc.vd.dead_sit;
    std::size_t index = first_garment;
    each_garment(npc.vd, [&](auto& garment) { numbers_[index++] = static_cast<int32>(garment); });
  }

  /// Only what differs from `loaded`, so that an operator's changes to the rest take effect.
  std::string encode(const NpcLook& loaded) const {
    Writer value;
    for (std::uint32_t index = 0; index < count; ++index) {
      // Zero would read as absent, so values from zero up are shifted by one.
      const int64 number = numbers_[index];
      if (number != loaded.numbers_[index]) value.integer(first_number_field + index, number + (number >= 0));
    }
    if (name_ != loaded.name_) value.element(name_field, name_);
    if (map_id_ != loaded.map_id_) value.text(place_field, place_of(map_id_));
    return value.bytes();
  }

  /// Gives `npc` this look with the differences in `value`. No player is there to be told.
  void apply(npc_data& npc, const Reader& value) const {
    NpcLook wanted = *this;
    for (std::uint32_t index = 0; index < count; ++index) {
      const auto shifted = value.integer<int64>(first_number_field + index, INT32_MIN, int64{INT32_MAX} + 1);
      if (shifted != 0) wanted.numbers_[index] = static_cast<int32>(shifted - (shifted > 0));
    }
    if (value.has(name_field)) wanted.name_ = value.text(name_field, NPC_NAME_LENGTH);
    if (value.has(place_field)) {
      require(map_id_ >= 0, "the NPC is on no map");
      wanted.map_id_ = require_place(value.text(place_field, Key::longest_name)).m;
    }
    wanted.validate(*this);
    wanted.place(npc);
    wanted.dress(npc);
  }

  static bool is_sprite(int32 id) {
    return id == JT_FAKENPC || (id >= 0 && id <= INT16_MAX &&
                                (npcdb_checkid(id) || mobdb_checkid(id) != 0 || pcdb_checkid(id) || homdb_checkid(id)));
  }

 private:
  enum Number : std::uint32_t {
    disabled,
    hidden,
    cloaked,
    x,
    y,
    direction,
    sprite,
    size,
    speed,
    emblem,
    sex,
    posture,
    first_garment,
    count = first_garment + 10,
  };

  static constexpr std::uint32_t name_field = 1;
  static constexpr std::uint32_t place_field = 2;
  static constexpr std::uint32_t first_number_field = 3;

  template <typename Visit>
  static void each_garment(view_data& view, Visit visit) {
    std::apply([&](auto&... garments) { (visit(garments), ...); }, garments_of(view));
  }

  void validate(const NpcLook& loaded) const {
    const auto is_within = [&](Number index, int32 low, int32 high) {
      return numbers_[index] == loaded.numbers_[index] || (numbers_[index] >= low && numbers_[index] <= high);
    };
    if (map_id_ != loaded.map_id_ || numbers_[x] != loaded.numbers_[x] || numbers_[y] != loaded.numbers_[y]) {
      require(map_id_ >= 0, "the NPC is on no map");
      const map_data& map = *map_getmapdata(map_id_);
      require(numbers_[x] >= 0 && numbers_[x] < map.xs && numbers_[y] >= 0 && numbers_[y] < map.ys,
              "the place is outside the map");
      require(map_id_ == loaded.map_id_ || map.npc_num < MAX_NPC_PER_MAP, "the map has too many NPCs");
    }
    require(is_within(direction, 0, DIR_MAX - 1) && is_within(size, 0, 3) && is_within(posture, 0, 3) &&
                is_within(sex, 0, 1) && is_within(speed, MIN_WALK_SPEED, MAX_WALK_SPEED) &&
                is_within(emblem, 0, INT32_MAX),
            "a number is out of range");
    require(numbers_[sprite] == loaded.numbers_[sprite] || is_sprite(numbers_[sprite]), "the sprite is unknown");
  }

  void place(npc_data& npc) const {
    block_list& unit = block(npc);
    if (unit.m < 0 || unit.prev == nullptr) return;
    if (npc.ud.walktimer != INVALID_TIMER) unit_stop_walking(&unit, USW_FORCE_STOP);
    if (unit.m != map_id_) {
      unit_warp(&unit, map_id_, numbers_[x], numbers_[y], CLR_OUTSIGHT);
    } else if (unit.x != numbers_[x] || unit.y != numbers_[y]) {
      npc_movenpc(&npc, numbers_[x], numbers_[y]);
    }
    npc.ud.dir = numbers_[direction];
  }

  void dress(npc_data& npc) const {
    npc.is_invisible = numbers_[disabled] != 0;
    npc.sc.option &= ~(OPTION_HIDE | OPTION_CLOAK);
    if (numbers_[hidden] != 0) npc.sc.option |= OPTION_HIDE;
    if (numbers_[cloaked] != 0) npc.sc.option |= OPTION_CLOAK;
    safestrncpy(npc.name, name_.c_str(), sizeof npc.name);
    if (npc.class_ != numbers_[sprite]) {
      npc.class_ = numbers_[sprite];
      if (npc.class_ != JT_FAKENPC) status_set_viewdata(&block(npc), npc.class_);
    }
    npc.size = numbers_[size];
    npc.speed = numbers_[speed];
    npc.vd.sex = numbers_[sex];
    npc.vd.dead_sit = numbers_[posture];
    std::size_t index = first_garment;
    each_garment(npc.vd, [&](auto& garment) { garment = numbers_[index++]; });
    if (npc.subtype == NPCTYPE_SCRIPT && npc.u.scr.guild_id != numbers_[emblem]) {
      npc.u.scr.guild_id = numbers_[emblem];
      if (numbers_[emblem] != 0) {
        guild_flag_add(&npc);
      } else {
        guild_flag_remove(&npc);
      }
    }
  }

  std::array<int32, count> numbers_{};
  int16 map_id_;
  std::string name_;
};

}  // namespace mesh
