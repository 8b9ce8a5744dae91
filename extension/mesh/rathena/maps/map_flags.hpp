// Map flags that differ from the loaded scripts, including PvP, GvG and weather.
#pragma once

#include "../../pure/records/ledger.hpp"
#include "../access/wrap.hpp"
#include "../scripts/script_values.hpp"

namespace mesh {

class MapFlags {
 public:
  void install() {
    // An instance without map flags takes a slot whose flags rAthena has never allocated.
    for (int32 slot = map_num; slot < MAX_MAP_PER_SERVER; ++slot) ::map[slot].initMapFlags();
    before_script_commands(
        {"setmapflag", "removemapflag", "setmapflagnosave", "pvpon", "pvpoff", "gvgon", "gvgoff", "gvgon3", "gvgoff3"},
        [this](script_state* st) { touch(map_named(script_getstr(st, 2))); });
    wrap_at_commands({"mapflag", "pvpon", "pvpoff", "gvgon", "gvgoff", "skillon", "skilloff", "snow", "sakura",
                      "clouds", "clouds2", "fog", "fireworks", "leaves", "clearweather"},
                     [this](const AtCall& call) {
                       if (call.sd != nullptr && block(*call.sd).m >= 0) touch(map_getmapdata(block(*call.sd).m));
                       return call.run();
                     });
  }

  void baseline() {
    for (int32 flag = 0; flag < MF_MAX; ++flag) {
      const char* constant = script_get_constant_str("MF_", flag);
      names_.push_back(constant != nullptr ? lower_case(constant) : std::to_string(flag));
    }
    touch_all();
  }

  /// Call before anything changes the map: the first call notes its loaded flags.
  void touch(map_data* map) {
    if (map == nullptr || map->cell == nullptr) return;
    const std::string place = place_of(*map);
    if (entries_.count(place) == 0) entries_.emplace(place, Entry{Flags(*map), Flags(*map)});
    touched_.insert(place);
  }

  void touch_all() {
    for (int32 id = 0; id < map_num; ++id) touch(&::map[id]);
  }

  /// Looks at a few more maps, for changes by other means than the wrapped commands.
  void scan() {
    constexpr int maps_per_scan = 4;
    for (int count = 0; count < maps_per_scan && map_num > 0; ++count) touch(&::map[cursor_ = (cursor_ + 1) % map_num]);
  }

  void collect(Origin origin) {
    for (const std::string& place : std::exchange(touched_, {})) {
      const map_data* map = find_place(place);
      const auto found = entries_.find(place);
      if (map == nullptr || found == entries_.end()) continue;
      const Flags& loaded = found->second.loaded;
      const Flags current(*map);
      const Flags recorded = std::exchange(found->second.recorded, current);
      context.has_new_map_flags |= current.values != recorded.values || current.arguments != recorded.arguments;
      for (int32 flag = 0; flag < MF_MAX; ++flag) {
        const int32 value = current.values[flag];
        if (value == recorded.values[flag]) continue;
        Writer difference;
        if (value != loaded.values[flag]) difference.flag(1, true).integer(2, value);
        ledger_.set(place, names_[flag], difference.bytes(), origin);
      }
      if (current.arguments == recorded.arguments) continue;
      Writer difference;
      if (current.arguments != loaded.arguments) difference.element(1, current.arguments);
      ledger_.set(place, arguments_name, difference.bytes(), origin);
    }
  }

  void forget_place(const std::string& place) {
    entries_.erase(place);
    ledger_.forget_map(place);
  }

  /// Sets the flags directly: rAthena applies their effects, such as PvP ranks, to each player who enters the map.
  void restore(Restoration& restoration, World world) {
    ledger_.restore(restoration, world, [&](const std::string& place, const std::string& name, const Reader& value) {
      map_data& map = require_place(place);
      touch(&map);
      const Flags& loaded = entries_.at(place).loaded;
      if (name == arguments_name) return apply_arguments(map, Reader(value.has(1) ? value.bytes(1) : loaded.arguments));
      const auto flag = static_cast<int32>(std::find(names_.begin(), names_.end(), name) - names_.begin());
      require(flag < MF_MAX, "the map flag is unknown");
      map.setMapFlag(flag, value.flag(1) ? value.integer<int32>(2) : loaded.values[flag]);
    });
  }

 private:
  static constexpr const char* arguments_name = "arguments";

  struct Flags {
    explicit Flags(const map_data& map) : arguments(encode_arguments(map)) {
      for (int32 flag = 0; flag < MF_MAX; ++flag) values[flag] = map.getMapFlag(flag);
    }

    std::array<int32, MF_MAX> values;
    std::string arguments;
  };

  struct Entry {
    Flags loaded;
    Flags recorded;
  };

  static Writer encode_damage(uint16 skill, const s_skill_damage& damage) {
    Writer value;
    value.number(1, skill).number(2, damage.caster);
    for (int32 target = 0; target < SKILLDMG_MAX; ++target) value.integer(3 + target, damage.rate[target]);
    return value;
  }

  static s_skill_damage decode_damage(const Reader& value) {
    s_skill_damage damage{};
    damage.caster = value.number<uint16>(2);
    for (int32 target = 0; target < SKILLDMG_MAX; ++target) {
      damage.rate[target] = value.integer<int32>(3 + target, -100, 100000);
    }
    return damage;
  }

  static std::string encode_arguments(const map_data& map) {
    Writer value;
    if (map.save.map != 0) value.text(1, mapindex_id2name(map.save.map));
    value.integer(2, map.save.x).integer(3, map.save.y).number(4, map.zone);
    value.message(5, encode_damage(0, map.damage_adjust));
    for (const auto& [skill, damage] : std::map(map.skill_damage.begin(), map.skill_damage.end())) {
      value.message(6, encode_damage(skill, damage));
    }
    for (const auto& [skill, percent] : std::map(map.skill_duration.begin(), map.skill_duration.end())) {
      value.message(7, Writer().number(1, skill).integer(2, percent));
    }
    for (const s_drop_list& drop : map.drop_list) {
      value.message(8, Writer().integer(1, drop.drop_id).integer(2, drop.drop_per).number(3, drop.drop_type));
    }
    for (const auto& [flag, parameters] : flag_parameters_of(map)) {
      Writer entry = Writer().number(1, flag);
      for (const int32 parameter : parameters) entry.message(2, Writer().integer(1, parameter));
      value.message(9, entry);
    }
    return value.bytes();
  }

  static void apply_arguments(map_data& map, const Reader& value) {
    point save{};
    if (value.has(1)) {
      save.map = mapindex_name2idx(context.renames.apply(value.text(1, MAP_NAME_LENGTH - 1)).c_str(), nullptr);
      require(save.map != 0, "the map of the save point is unknown");
    }
    save.x = value.integer<decltype(save.x)>(2);
    save.y = value.integer<decltype(save.y)>(3);
    const auto zone = value.number<uint32>(4);
    const s_skill_damage overall = decode_damage(value.message(5));
    decltype(map.skill_damage) damages;
    for (const Reader& entry : value.messages(6, MAX_SKILL)) damages[entry.number<uint16>(1)] = decode_damage(entry);
    decltype(map.skill_duration) durations;
    for (const Reader& entry : value.messages(7, MAX_SKILL)) {
      durations[entry.number<uint16>(1)] = entry.integer<int32>(2, 0, UINT16_MAX);
    }
    std::vector<s_drop_list> drops;
    for (const Reader& entry : value.messages(8, MAX_DROP_PER_MAP)) {
      const auto type = static_cast<e_nightmare_drop_type>(entry.number(3, 0, NMDT_ALL));
      drops.push_back({entry.integer<int32>(1, -1), entry.integer<int32>(2), type});
    }
    FlagParameters parameters;
    for (const Reader& entry : value.messages(9, MF_MAX)) {
      std::vector<int32>& list = parameters[entry.number<int32>(1, 0, MF_MAX - 1)];
      for (const Reader& parameter : entry.messages(2, UINT8_MAX)) list.push_back(parameter.integer<int32>(1));
    }
    set_flag_parameters(map, parameters);
    map.save = save;
    map.zone = zone;
    map.damage_adjust = overall;
    map.skill_damage = std::move(damages);
    map.skill_duration = std::move(durations);
    map.drop_list = std::move(drops);
  }

  Ledger ledger_{context.records, RecordType::map, "flag\t"};
  /// The names of the script constants, by flag. The numbers differ between versions of rAthena.
  std::vector<std::string> names_;
  std::unordered_map<std::string, Entry> entries_;
  std::set<std::string> touched_;
  int32 cursor_ = 0;
};

}  // namespace mesh
