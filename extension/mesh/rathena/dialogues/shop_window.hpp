// The window of an NPC shop that a player has open.
#pragma once

#include "dialogue_record.hpp"

namespace mesh {

class ShopWindow {
 public:
  /// Only ordinary shops have more than a `list`.
  enum class Kind : std::uint8_t { choice, buying, selling, list };

  ShopWindow(const map_session_data& sd, const npc_data& shop, Kind kind)
      : shop_(block(shop).id),
        kind_(shop.subtype == NPCTYPE_SHOP ? kind : Kind::list),
        is_known_to_server_(sd.npc_shopid == shop_),
        place_(place(sd)) {}

  /// Throws `BadRecord`.
  static npc_data& shop_in(const Reader& value, const NpcDirectory& directory) {
    npc_data& shop = require_partner(value.message(1), directory);
    require(is_shop(shop) || shop.subtype == NPCTYPE_BARTER, "the NPC is no shop");
    return shop;
  }

  /// Shows the shop with its present goods and prices. Throws `BadRecord`.
  static ShopWindow reopen(map_session_data& sd, npc_data& shop, const Reader& value) {
    const auto kind = static_cast<Kind>(value.number(2, 0, static_cast<std::uint8_t>(Kind::list)));
    const bool is_known_to_server = value.flag(3);
    sd.state.callshop = value.flag(4);
    show(sd, shop, kind);
    if (is_known_to_server) sd.npc_shopid = block(shop).id;
    return {sd, shop, kind};
  }

  /// As if the client had closed it.
  void forget(map_session_data& sd) const {
    const npc_data* shop = map_id2nd(shop_);
    if (shop != nullptr && shop->subtype == NPCTYPE_MARKETSHOP) sd.state.trading = 0;
    sd.state.barter_open = sd.state.barter_extended_open = false;
    sd.npc_shopid = 0;
  }

  /// rAthena does not note the choice between buying and selling after a click. A player who moves has declined it.
  bool is_open(const map_session_data& sd) const {
    if (map_id2nd(shop_) == nullptr) return false;
    return is_known_to_server_ ? sd.npc_shopid == shop_ : place(sd) == place_ && sd.npc_id == 0 && sd.npc_shopid == 0;
  }

  int32 shop_id() const { return shop_; }

  Writer encode(const map_session_data& sd, NpcDirectory& directory) const {
    Writer value;
    value.message(1, encode_partner(*map_id2nd(shop_), directory)).number(2, static_cast<std::uint8_t>(kind_));
    return value.flag(3, is_known_to_server_).flag(4, sd.state.callshop);
  }

 private:
  using Place = std::tuple<int16, int16, int16>;

  static Place place(const map_session_data& sd) { return {block(sd).m, block(sd).x, block(sd).y}; }

  static void show(map_session_data& sd, npc_data& shop, Kind kind) {
    if (shop.subtype == NPCTYPE_BARTER) {
      shop.u.barter.extended ? clif_barter_extended_open(sd, shop) : clif_barter_open(sd, shop);
    } else if (shop.subtype == NPCTYPE_MARKETSHOP) {
      clif_npc_market_open(either(sd), either(shop));
    } else if (shop.subtype != NPCTYPE_SHOP) {
      clif_cashshop_show(either(sd), either(shop));
    } else if (kind == Kind::buying || kind == Kind::selling) {
      npc_buysellsel(&sd, block(shop).id, kind == Kind::selling ? 1 : 0);
    } else {
      first_valid(
          sd, [&](auto& player) -> decltype(clif_npcbuysell(player, shop)) { return clif_npcbuysell(player, shop); },
          [&](auto& player) { return clif_npcbuysell(&player, block(shop).id); });
    }
  }

  int32 shop_;
  Kind kind_;
  bool is_known_to_server_;
  Place place_;
};

}  // namespace mesh
