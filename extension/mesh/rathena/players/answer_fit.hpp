// Decides whether rAthena's handler of an answer would give a player exactly the answer's value.
#pragma once

#include "../access/context.hpp"

namespace mesh {

/// The handlers rely on checks that were made at the request, possibly days ago or by a volunteer.
class AnswerFit {
 public:
  enum Verdict {
    fits,
    /// The handler would drop items or zeny.
    needs_room,
    must_wait,
    /// There is nothing left to give, and the handler would damage the companion that the player has.
    is_obsolete,
  };

  /// Throws `BadRecord`. rAthena would read any further bytes as another frame.
  static void check_size(const Frame& answer) {
    const auto has_length = [&](std::size_t size) { return answer.size() == size && answer.u16(2) == size; };
    const auto is_whole = [&] {
      switch (answer.command()) {
        case command::guild_created: return answer.size() == 10;
        case command::attachment: return has_length(16 + sizeof(Attachments));
        case command::mail_sent: return has_length(4 + sizeof(mail_message));
        case command::auction_opened: return has_length(4 + sizeof(auction_data));
        case command::bid_placed: return answer.size() == 11;
        case command::reward: return answer.size() == 14;
        case command::mercenary: return has_length(5 + sizeof(s_mercenary));
        case command::elemental: return has_length(5 + sizeof(s_elemental));
        case command::pet_created: return answer.size() == 12;
        case command::pet: return has_length(9 + sizeof(s_pet));
        case command::homunculus_created:
        case command::homunculus: return has_length(9 + sizeof(s_homunculus));
        default: return false;
      }
    };
    require(is_whole(), "it does not have the expected size");
  }

  /// For a loaded player, after `check_size`. Throws `BadRecord` if this map-server cannot give the answer at all.
  static Verdict of(const Frame& answer, map_session_data& sd) {
    switch (answer.command()) {
      case command::guild_created: return of_guild(static_cast<int32>(answer.u32(6)), sd);
      case command::attachment: return of_goods(present(read<Attachments>(answer, 16)), answer.u32(12), sd);
      case command::mail_sent: return of_mail(read<mail_message>(answer, 4), sd);
      case command::auction_opened: return of_auction(read<auction_data>(answer, 4), sd);
      case command::bid_placed: return of_goods({}, answer.u32(6), sd);
      case command::reward: return answer.u32(10) == 0 ? fits : of_reward(static_cast<int32>(answer.u32(6)), sd);
      case command::mercenary: return answer.u8(4) == 0 ? is_obsolete : of_mercenary(read<s_mercenary>(answer, 5), sd);
      case command::elemental: return answer.u8(4) == 0 || sd.ed != nullptr ? is_obsolete : fits;
      case command::pet_created: return answer.u32(8) == 0 ? fits : of_egg(answer.u16(6), sd);
      case command::pet: return answer.u8(8) != 0 ? is_obsolete : of_pet(read<s_pet>(answer, 9), sd);
      default: return answer.u8(8) == 0 ? is_obsolete : of_homunculus(answer, sd);
    }
  }

 private:
  using Attachments = std::array<item, MAIL_MAX_ITEM>;

  template <typename Record>
  static Record read(const Frame& answer, std::size_t offset) {
    Record record{};
    std::memcpy(&record, answer.data() + offset, sizeof record);
    return record;
  }

  template <typename Slots>
  static std::vector<item> present(const Slots& slots) {
    std::vector<item> items;
    std::copy_if(std::begin(slots), std::end(slots), std::back_inserter(items),
                 [](const item& slot) { return slot.nameid != 0 && slot.amount > 0; });
    return items;
  }

  static Verdict of_guild(int32 id, const map_session_data& sd) {
    return id == 0 || sd.status.guild_id == 0 || sd.status.guild_id == id ? fits : must_wait;
  }

  /// A refusal returns the fees with the zeny.
  static Verdict of_mail(const mail_message& mail, map_session_data& sd) {
    if (mail.id != 0) return fits;
    const std::vector<item> items = present(mail.item);
    const int64 zeny = mail.zeny;
    const int64 postage = static_cast<int64>(items.size()) * battle_config.mail_attachment_price;
    return of_goods(items, zeny == 0 ? 0 : zeny + zeny * battle_config.mail_zeny_fee / 100 + postage, sd);
  }

  static Verdict of_auction(const auction_data& auction, map_session_data& sd) {
    if (auction.auction_id != 0) return fits;
    return of_goods({auction.item}, int64{auction.hours} * battle_config.auction_feeperhour, sd);
  }

  static Verdict of_reward(int32 id, const map_session_data& sd) {
    require(achievement_db.exists(id), "its achievement is unknown");
    const auto* first = sd.achievement_data.achievements;
    const auto is_claimed = [id](const auto& entry) { return entry.achievement_id == id; };
    return std::any_of(first, first + sd.achievement_data.count, is_claimed) ? fits : must_wait;
  }

  /// A second contract begins when the first has ended.
  static Verdict of_mercenary(const s_mercenary& hired, const map_session_data& sd) {
    require(mercenary_db.exists(hired.class_), "its mercenary is unknown");
    if (sd.status.mer_id == hired.mercenary_id) return sd.md == nullptr ? fits : is_obsolete;
    return sd.status.mer_id == 0 && sd.md == nullptr ? fits : must_wait;
  }

  static Verdict of_egg(uint16 monster, map_session_data& sd) {
    const auto kind = pet_db.find(monster);
    if (kind == nullptr) throw BadRecord("its pet is unknown");
    item egg{};
    egg.nameid = kind->EggID;
    egg.amount = 1;
    return of_goods({egg}, 0, sd);
  }

  /// An egg that does not hatch stays as it is.
  static Verdict of_pet(const s_pet& pet, map_session_data& sd) {
    if (sd.pd != nullptr) return is_obsolete;
    require(pet_db.exists(pet.class_), "its pet is unknown");
    if (pet.incubate != 1) return sd.status.pet_id == 0 || sd.status.pet_id == pet.pet_id ? fits : is_obsolete;
    return sd.status.pet_id == 0 && pet_egg_search(&sd, pet.pet_id) >= 0 ? fits : is_obsolete;
  }

  /// An entry loads the homunculus too, and its data are newer.
  static Verdict of_homunculus(const Frame& answer, const map_session_data& sd) {
    const auto data = read<s_homunculus>(answer, 9);
    const bool is_new = answer.command() == command::homunculus_created;
    if (sd.hd != nullptr || sd.status.hom_id != (is_new ? 0 : data.hom_id)) return is_obsolete;
    require(homunculus_db.homun_search(data.class_) != nullptr, "its homunculus is unknown");
    require(std::memchr(data.name, 0, sizeof data.name) != nullptr, "its homunculus has a malformed name");
    return fits;
  }

  static Verdict of_goods(const std::vector<item>& items, int64 zeny, map_session_data& sd) {
    require(zeny >= 0 && zeny <= MAX_ZENY, "it has more zeny than a character can hold");
    int64 weight = sd.weight;
    int slots = 0;
    std::map<t_itemid, int32> totals;
    for (const item& added : items) {
      const auto kind = item_db.find(added.nameid);
      if (kind == nullptr || added.amount <= 0) throw BadRecord("it has an unknown item");
      const int32 total = totals[kind->nameid] += added.amount;
      const bool stacks = itemdb_isstackable2(kind.get()) && (!kind->flag.guid || added.unique_id != 0);
      const int32 held = stacks ? amount_in_stack(added, sd) : 0;
      const int32 most = kind->stack.inventory ? std::min<int32>(kind->stack.amount, MAX_AMOUNT) : MAX_AMOUNT;
      weight += static_cast<int64>(kind->weight) * added.amount;
      if (held == 0) ++slots;
      if (weight > sd.max_weight || (stacks ? held + total : added.amount) > most) return needs_room;
      if (pc_checkadditem(&sd, added.nameid, total) == CHKADDITEM_OVERAMOUNT) return needs_room;
    }
    return slots <= pc_inventoryblank(&sd) && sd.status.zeny + zeny <= MAX_ZENY ? fits : needs_room;
  }

  /// `pc_checkadditem` takes any stack of the same kind for a match, even one that the item cannot join.
  static int32 amount_in_stack(const item& added, const map_session_data& sd) {
    const auto& inventory = sd.inventory.u.items_inventory;
    const item* stack = std::find_if(std::begin(inventory), std::end(inventory), [&](const item& held) {
      return held.nameid == added.nameid && held.bound == added.bound && held.unique_id == added.unique_id &&
             held.expire_time == 0 && added.expire_time == 0 &&
             std::memcmp(held.card, added.card, sizeof held.card) == 0;
    });
    return stack != std::end(inventory) ? stack->amount : 0;
  }
};

}  // namespace mesh
