// The items that a pet has picked up. rAthena saves them nowhere.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../access/item_codec.hpp"

namespace mesh {

/// Only a crash needs this: before a planned stop or a crossing, the owner gets the items.
class PetLoot {
 public:
  static Writer encode(const map_session_data& sd) {
    Writer value;
    const pet_loot* bag = bag_of(sd);
    for (int index = 0; bag != nullptr && index < bag->count; ++index) value.message(1, encode_item(bag->item[index]));
    return value;
  }

  static void add_signs(const map_session_data& sd, Fingerprint& signs) {
    if (const pet_loot* bag = bag_of(sd)) signs.add_bytes(bag->item, bag->count * sizeof(item));
  }

  /// Once the map has loaded. What the pet can no longer carry falls to the ground.
  static void give_back(map_session_data& sd, const Reader& value) {
    pet_loot* bag = bag_of(sd);
    for (const Reader& entry : value.messages(1, MAX_PETLOOT_SIZE)) {
      item found = decode_item(entry);
      if (bag != nullptr && bag->count < bag->max) {
        bag->item[bag->count++] = found;
        bag->weight += itemdb_weight(found.nameid) * found.amount;
      } else {
        require(put_on_ground(found, block(sd).m, block(sd).x, block(sd).y, 0) != nullptr, "a pet's loot has no room");
      }
    }
  }

 private:
  static pet_loot* bag_of(const map_session_data& sd) { return sd.pd != nullptr ? sd.pd->loot : nullptr; }
};

}  // namespace mesh
