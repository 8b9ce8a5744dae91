// What Pandas adds to the things that the extension handles. Its operators switch each feature with a macro.
#pragma once

#include "../../pure/base/codec.hpp"
#include "adapter.hpp"

namespace mesh {

/// The bytes that lie before the character in an accepted entry, beyond rAthena's.
#ifdef Pandas_Extract_SSOPacket_MacAddress
inline constexpr std::size_t entry_frame_shift = MACADDRESS_LENGTH + IP4ADDRESS_LENGTH;
#else
inline constexpr std::size_t entry_frame_shift = 0;
#endif

/// How far the fields of the frames with a whole container (3019, 308b, 3818, 388a) lie behind a wider length.
#ifdef Pandas_Unlock_Storage_Capacity_Limit
inline constexpr std::size_t container_frame_shift = 2;
#else
inline constexpr std::size_t container_frame_shift = 0;
#endif

#ifdef Pandas_Fix_Duplicate_Shop_With_FullyShopItemList
inline constexpr bool duplicates_own_goods = true;
#else
inline constexpr bool duplicates_own_goods = false;
#endif

/// Marks a character as a shop without a client. Pandas puts it on the map only if it knows the kind of shop.
inline void mark_as_autotrader(map_session_data& sd, [[maybe_unused]] bool is_buying) {
  sd.state.autotrade = 1;
#ifdef Pandas_Struct_Autotrade_Extend
  sd.state.autotrade |= is_buying ? AUTOTRADE_BUYINGSTORE : AUTOTRADE_VENDING;
#endif
}

/// Pandas gives a shop this posture again after a recall.
inline void remember_shop_posture([[maybe_unused]] map_session_data& sd) {
#ifdef Pandas_Struct_Map_Session_Data_Autotrade_Configure
  sd.pandas.at_dir = sd.ud.dir;
  sd.pandas.at_head_dir = sd.head_dir;
  sd.pandas.at_sit = pc_issit(&sd);
#endif
}

/// rAthena never warps a shop without a client. Pandas refuses only while this is set.
inline void forbid_shop_warp([[maybe_unused]] map_session_data& sd, [[maybe_unused]] bool is_forbidden) {
#ifdef Pandas_Support_Transfer_Autotrade_Player
  sd.pandas.multitransfer = is_forbidden;
#endif
}

/// The parameters of Pandas' own map flags, by flag.
using FlagParameters = std::map<int32, std::vector<int32>>;

inline FlagParameters flag_parameters_of([[maybe_unused]] const map_data& map) {
#ifdef Pandas_Mapflags
  return {map.mapflag_values.begin(), map.mapflag_values.end()};
#else
  return {};
#endif
}

/// Throws `BadRecord` before it has any effect.
inline void set_flag_parameters([[maybe_unused]] map_data& map, const FlagParameters& parameters) {
#ifdef Pandas_Mapflags
  decltype(map.mapflag_values) checked;
  for (const auto& [flag, values] : parameters) {
    const auto definition = mapflag_config.find(static_cast<e_mapflag>(flag));
    require(definition != mapflag_config.end() && definition->second.args.size() == values.size(),
            "the parameters do not fit the map flag");
    checked[definition->first] = values;
  }
  map.mapflag_values = std::move(checked);
#else
  require(parameters.empty(), "this rAthena has no map flags with such parameters");
#endif
}

/// What `setunitdata` gives a monster only in Pandas: its own experience, and the stats that outlast a recalculation.
class MonsterExtras {
 public:
  static Writer encode([[maybe_unused]] const mob_data& monster) {
    Writer value;
#ifdef Pandas_Struct_Mob_Data_SpecialExperience
    // -1 stands for the database's value.
    value.number(1, std::clamp<int64>(monster.pandas.base_exp, -1, INT64_MAX - 1) + 1);
    value.number(2, std::clamp<int64>(monster.pandas.job_exp, -1, INT64_MAX - 1) + 1);
#endif
#ifdef Pandas_Struct_Mob_Data_Special_SetUnitData
    if (const auto* stats = monster.pandas.special_setunitdata) {
      for (const auto& [type, stat] : *stats) value.message(3, Writer().number(1, type).integer(2, stat));
    }
#endif
    return value;
  }

  MonsterExtras() = default;

  /// Throws `BadRecord`.
  explicit MonsterExtras(const Reader& value) : experience_{value.number<int64>(1) - 1, value.number<int64>(2) - 1} {
    for (const Reader& entry : value.messages(3, UINT8_MAX)) stats_[entry.number<uint16>(1)] = entry.integer(2);
  }

  void apply([[maybe_unused]] mob_data& monster) const {
#ifdef Pandas_Struct_Mob_Data_SpecialExperience
    std::tie(monster.pandas.base_exp, monster.pandas.job_exp) = experience_;
#endif
#ifdef Pandas_Struct_Mob_Data_Special_SetUnitData
    if (auto* stats = monster.pandas.special_setunitdata) *stats = stats_;
#endif
  }

 private:
  std::pair<int64, int64> experience_{-1, -1};
  std::map<uint16, int64> stats_;
};

}  // namespace mesh
