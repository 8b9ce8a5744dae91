// An item with all its properties, apart from its row id and where it is equipped.
#pragma once

#include "context.hpp"

namespace mesh {

namespace item_field {
enum : std::uint32_t {
  id = 1,
  amount,
  identified,
  refine,
  broken,
  card,
  option,
  expiry,
  bound,
  unique_id,
  grade,
  favorite,
};
}

inline Writer encode_item(const item& source) {
  Writer value;
  value.number(item_field::id, source.nameid)
      .number(item_field::amount, source.amount)
      .integer(item_field::identified, source.identify)
      .integer(item_field::refine, source.refine)
      .integer(item_field::broken, source.attribute)
      .number(item_field::expiry, source.expire_time)
      .integer(item_field::bound, source.bound)
      .number(item_field::unique_id, source.unique_id)
      .number(item_field::grade, source.enchantgrade)
      .flag(item_field::favorite, source.favorite != 0);
  for (int slot = 0; slot < MAX_SLOTS; ++slot) {
    if (source.card[slot] != 0) value.message(item_field::card, Writer().number(1, slot).number(2, source.card[slot]));
  }
  for (int slot = 0; slot < MAX_ITEM_RDM_OPT; ++slot) {
    const s_item_randomoption option = source.option[slot];
    if (option.id == 0) continue;
    value.message(item_field::option,
                  Writer().number(1, slot).integer(2, option.id).integer(3, option.value).integer(4, option.param));
  }
  return value;
}

/// Throws `BadRecord` unless this map-server's databases know the item and its cards.
inline item decode_item(const Reader& value) {
  item result{};
  result.nameid = value.number<t_itemid>(item_field::id);
  require(item_db.exists(result.nameid), "the item is not in the item database");
  result.amount = value.number<int16>(item_field::amount, 1, MAX_AMOUNT);
  result.identify = value.integer<char>(item_field::identified);
  result.refine = value.integer<char>(item_field::refine, 0, MAX_REFINE);
  result.attribute = value.integer<char>(item_field::broken);
  result.expire_time = value.number<uint32>(item_field::expiry);
  result.bound = value.integer<char>(item_field::bound, BOUND_NONE, BOUND_MAX - 1);
  result.unique_id = value.number(item_field::unique_id);
  result.enchantgrade = value.number<uint8>(item_field::grade, 0, MAX_ENCHANTGRADE);
  result.favorite = value.flag(item_field::favorite);
  for (const Reader& card : value.messages(item_field::card, MAX_SLOTS)) {
    result.card[card.number(1, 0, MAX_SLOTS - 1)] = card.number<t_itemid>(2);
  }
  // In forged and named items and in pet eggs, the card slots hold other data.
  if (!itemdb_isspecial(result.card[0])) {
    for (int slot = 0; slot < MAX_SLOTS; ++slot) {
      require(result.card[slot] == 0 || item_db.exists(result.card[slot]), "a card is not in the item database");
    }
  }
  for (const Reader& option : value.messages(item_field::option, MAX_ITEM_RDM_OPT)) {
    // rAthena keeps an option that its database lacks, and gives it no effect.
    const s_item_randomoption decoded{option.integer<int16>(2, 1), option.integer<int16>(3), option.integer<char>(4)};
    result.option[option.number(1, 0, MAX_ITEM_RDM_OPT - 1)] = decoded;
  }
  return result;
}

}  // namespace mesh
