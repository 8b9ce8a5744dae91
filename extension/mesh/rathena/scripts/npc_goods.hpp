// The list of items that a shop NPC sells.
#pragma once

#include "../access/context.hpp"

namespace mesh {

using Goods = std::vector<npc_item_list>;

inline bool is_shop(const npc_data& npc) {
  return npc.subtype == NPCTYPE_SHOP || npc.subtype == NPCTYPE_CASHSHOP || npc.subtype == NPCTYPE_ITEMSHOP ||
         npc.subtype == NPCTYPE_POINTSHOP || npc.subtype == NPCTYPE_MARKETSHOP;
}

/// Duplicates share their source's list, except in Pandas.
inline bool owns_goods(const npc_data& npc) { return is_shop(npc) && (npc.src_id == 0 || duplicates_own_goods); }
/// Markets have records of their own.
inline bool has_plain_goods(const npc_data& npc) { return owns_goods(npc) && npc.subtype != NPCTYPE_MARKETSHOP; }

inline Goods goods_of(const npc_data& npc) { return {npc.u.shop.shop_item, npc.u.shop.shop_item + npc.u.shop.count}; }

/// Calls `visit(npc)` for each NPC in the process.
template <typename Visit>
void each_npc(Visit visit) {
  each_unit(BL_NPC, [&](const block_list& unit) { visit(*map_id2nd(unit.id)); });
}

inline void set_goods(npc_data& npc, const Goods& goods, const std::vector<npc_data*>& duplicates) {
  auto& shop = npc.u.shop;
  const npc_item_list* const earlier = shop.shop_item;
  if (goods.size() > shop.count) {
    // rAthena's commands leave duplicates with a freed list, so those that no longer share it are left alone.
    RECREATE(shop.shop_item, npc_item_list, goods.size());
  }
  std::copy(goods.begin(), goods.end(), shop.shop_item);
  shop.count = static_cast<uint16>(goods.size());
  for (npc_data* duplicate : duplicates) {
    if (!is_shop(*duplicate) || duplicate->u.shop.shop_item != earlier) continue;
    duplicate->u.shop.shop_item = shop.shop_item;
    duplicate->u.shop.count = shop.count;
  }
}

/// The longest list that fits into the packets of every kind of shop.
inline constexpr std::size_t most_goods = 1500;

inline std::string encode_goods(const npc_data& npc) {
  Writer list;
  for (uint16 index = 0; index < npc.u.shop.count; ++index) {
    const npc_item_list& good = npc.u.shop.shop_item[index];
    Writer entry;
    entry.number(1, good.nameid).number(2, good.value);
#if PACKETVER >= 20131223
    if (npc.subtype == NPCTYPE_MARKETSHOP) entry.integer(3, good.qty).flag(4, (good.flag & 1) != 0);
#endif
    list.message(1, entry);
  }
  return list.bytes();
}

/// Items that no longer exist are reported and left out.
inline Goods decode_goods(const Reader& list, const npc_data& npc) {
  Goods goods;
  for (const Reader& entry : list.messages(1, most_goods)) {
    npc_item_list good{};
    good.nameid = entry.number<t_itemid>(1);
    good.value = entry.number<uint32>(2, 0, INT32_MAX);
#if PACKETVER >= 20131223
    good.qty = entry.integer<int32>(3, -1);
    good.flag = entry.flag(4);
#endif
    if (item_db.exists(good.nameid)) {
      goods.push_back(good);
    } else {
      report("Dropped unknown item " + std::to_string(good.nameid) + " from the shop '" + npc.exname + "'");
    }
  }
  return goods;
}

}  // namespace mesh
