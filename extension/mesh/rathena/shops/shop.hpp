// A vending shop or buying store: the value of a shop record, and how to open it again.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/players/player_key.hpp"
#include "shop_mod.hpp"

namespace mesh {

class Shop {
 public:
  static bool is_open(const map_session_data& sd) { return sd.state.vending || sd.state.buyingstore; }

  /// Changes whenever `encode` would. The items of an open shop can only be sold, which changes the amounts.
  static std::uint64_t fingerprint(const map_session_data& sd) {
    Fingerprint print;
    print.add(sd.vender_id, sd.buyer_id, sd.state.autotrade, sd.ud.dir, sd.head_dir, pc_issit(&sd), sd.mapindex);
    std::apply([&](auto... member) { (print.add(member), ...); }, ShopMembers::of(sd));
    if (sd.state.vending) return print.add_bytes(sd.vending, sd.vend_num * sizeof sd.vending[0]).value();
    return print.add_bytes(&sd.buyingstore, sizeof sd.buyingstore).value();
  }

  static Writer encode(const map_session_data& sd, ShopColumns& columns) {
    Writer value;
    value.number(Field::account, sd.status.account_id).number(Field::sex, sd.status.sex).text(Field::title, sd.message);
    value.flag(Field::is_buying, sd.state.buyingstore).flag(Field::is_autotrade, sd.state.autotrade);
    value.number(Field::direction, sd.ud.dir).number(Field::head, sd.head_dir).flag(Field::sits, pc_issit(&sd));
    value.text(Field::map, map_getmapdata(block(sd).m)->name);
    if (!sd.state.autotrade) value.number(Field::login, login_digest(sd.status.char_id, sd.login_id1));
    value.message(Field::members, ShopMembers::encode(sd));
    for (const auto& [name, cells] : columns.of(sd))
      value.message(Field::column, Writer().text(1, name).text(2, cells));
    const auto add = [&](item goods, int amount, uint32 price) {
      goods.amount = static_cast<int16>(amount);
      if (amount > 0) value.message(Field::offer, Writer().message(1, encode_item(goods)).number(2, price));
    };
    if (sd.state.vending) {
      for (int index = 0; index < sd.vend_num; ++index) {
        const s_vending& offer = sd.vending[index];
        add(sd.cart.u.items_cart[offer.index], offer.amount, offer.value);
      }
    } else {
      value.number(Field::budget, sd.buyingstore.zenylimit);
      for (int index = 0; index < sd.buyingstore.slots; ++index) {
        item wanted{};
        wanted.nameid = sd.buyingstore.items[index].nameid;
        add(wanted, sd.buyingstore.items[index].amount, sd.buyingstore.items[index].price);
      }
    }
    return value;
  }

  /// Throws `BadRecord`.
  Shop(std::uint32_t character, const Reader& value)
      : account_(value.number<uint32>(Field::account, START_ACCOUNT_NUM, END_ACCOUNT_NUM)),
        character_(character),
        sex_(value.number<uint8>(Field::sex, SEX_FEMALE, SEX_MALE)),
        login_(value.number<std::uint8_t>(Field::login)),
        is_buying_(value.flag(Field::is_buying)),
        is_autotrade_(value.flag(Field::is_autotrade)),
        direction_(value.number<uint8>(Field::direction, 0, DIR_MAX - 1)),
        head_(value.number<uint8>(Field::head)),
        sits_(value.flag(Field::sits)),
        budget_(value.number<int32>(Field::budget)),
        title_(value.text(Field::title, MESSAGE_SIZE - 1)),
        map_(value.text(Field::map, MAP_NAME_LENGTH_EXT)),
        members_(value.bytes(Field::members)),
        is_plain_(value.has(Field::members) && members_.empty()) {
    require_map(map_);
    for (const Reader& column : value.messages(Field::column, ShopColumns::most)) {
      columns_[column.text(1, ShopColumns::longest)] = column.text(2, ShopColumns::longest);
      is_plain_ &= !column.has(2);
    }
    for (const Reader& offer : value.messages(Field::offer, is_buying_ ? MAX_BUYINGSTORE_SLOTS : MAX_VENDING)) {
      offers_.push_back({decode_item(offer.message(1)), offer.number<uint32>(2, 0, MAX_ZENY)});
    }
    require(!offers_.empty(), "the shop is empty");
  }

  std::uint32_t account() const { return account_; }
  bool is_autotrade() const { return is_autotrade_; }

  bool belongs_to(const map_session_data& sd) const {
    if (sd.status.char_id != character_ || (sd.state.autotrade != 0) != is_autotrade_) return false;
    return is_autotrade_ || login_digest(character_, sd.login_id1) == login_;
  }

  /// Asks the char-server for the character of a shop without a client. rAthena owns and frees the new object.
  void request_entry() const {
    auto* sd = new (aCalloc(1, sizeof(map_session_data))) map_session_data();
    pc_setnewpc(sd, account_, character_, 0, gettick(), sex_, 0);
    mark_as_autotrader(*sd, is_buying_);
    if (battle_config.autotrade_monsterignore) sd->state.block_action |= PCBLOCK_IMMUNE;
    chrif_authreq(sd, true);
  }

  /// Opens the shop as the client would, so rAthena checks skills, stock and limits. Returns false if it refuses.
  bool open(map_session_data& sd, ShopColumns& columns) const {
    if (is_open(sd) || map_ != map_getmapdata(block(sd).m)->name) return false;
    if (!restore_members(sd)) return false;
    pc_setdir(&sd, direction_, head_);
    clif_changed_dir(either(block(sd)), AREA_WOS);
    if (sits_ && !pc_issit(&sd)) {
      pc_setsit(&sd);
      skill_sit(&sd, true);
      clif_sitting(either(block(sd)));
    }
    remember_shop_posture(sd);
    return (is_buying_ ? open_buying_store(sd) : open_vending(sd)) && keep_if_unchanged(sd, columns);
  }

 private:
  struct Field {
    enum : std::uint32_t {
      account = 1,
      sex,
      title,
      is_buying,
      is_autotrade,
      direction,
      head,
      sits,
      map,
      login,
      budget,
      offer,
      members,
      column,
    };
  };

  struct Offer {
    item goods;
    uint32 price;
  };

  static std::string identity(item goods) {
    goods.amount = 1;
    goods.favorite = 0;
    return encode_item(goods).bytes();
  }

  /// The node shows a line with this beginning in `status`.
  static void report_loss(const std::string& what) { report("Closed a shop that has lost " + what); }

  bool restore_members(map_session_data& sd) const {
    try {
      if (!is_plain_) ShopMembers::restore(sd, Reader(members_));
      return true;
    } catch (const BadRecord& error) {
      report_loss(std::string("a mod's value: ") + error.what());
      return false;
    }
  }

  /// Without a mod's value, the shop could sell at a wrong price. No customer has had a turn yet.
  bool keep_if_unchanged(map_session_data& sd, ShopColumns& columns) const {
    if (columns_.empty() || ShopMembers::are_listed) return true;
    ShopColumns::Values present = columns.of(sd);
    for (const auto& [name, cells] : columns_) {
      if (present[name] == cells && cells != ShopColumns::unread) continue;
      report_loss("the value of its column " + name);
      vending_closevending(either(sd));
      buyingstore_close(either(sd));
      return false;
    }
    return true;
  }

  /// Slots and row ids change when a cart is loaded, so each offer looks for an item with exactly its properties.
  bool open_vending(map_session_data& sd) const {
    struct Request {
      uint16 client_index;
      uint16 amount;
      uint32 price;
    };
    static_assert(sizeof(Request) == 8, "rAthena reads these as the bytes of the client's packet");
    std::vector<Request> requests;
    std::bitset<MAX_CART> is_taken;
    for (const Offer& offer : offers_) {
      for (uint16 slot = 0; slot < MAX_CART; ++slot) {
        const item& held = sd.cart.u.items_cart[slot];
        if (is_taken[slot] || held.nameid != offer.goods.nameid || identity(held) != identity(offer.goods)) continue;
        is_taken[slot] = true;
        const int amount = std::min<int>(+held.amount, +offer.goods.amount);
        requests.push_back({static_cast<uint16>(slot + 2), static_cast<uint16>(amount), offer.price});
        break;
      }
    }
    // While `prevend` is set, the receipt of a cart save would reload the cart and move its items.
    sd.state.prevend = 1;
    vending_openvending(either(sd), title_.c_str(), reinterpret_cast<const uint8*>(requests.data()),
                        static_cast<int32>(requests.size()), nullptr);
    sd.state.prevend = 0;
    return sd.state.vending;
  }

  bool open_buying_store(map_session_data& sd) const {
    std::vector<PACKET_CZ_REQ_OPEN_BUYING_STORE_sub> requests(offers_.size());
    for (std::size_t index = 0; index < offers_.size(); ++index) {
      requests[index].itemId = offers_[index].goods.nameid;
      requests[index].amount = offers_[index].goods.amount;
      requests[index].price = offers_[index].price;
    }
    // rAthena's own set-up would also open the window for choosing items.
    sd.buyingstore.slots = static_cast<unsigned char>(requests.size());
    buyingstore_create(&sd, std::min(budget_, sd.status.zeny), 1, title_.c_str(), requests.data(),
                       static_cast<uint32>(requests.size()), nullptr);
    if (!sd.state.buyingstore) sd.buyingstore.slots = 0;
    return sd.state.buyingstore;
  }

  std::uint32_t account_;
  std::uint32_t character_;
  uint8 sex_;
  std::uint8_t login_;
  bool is_buying_;
  bool is_autotrade_;
  uint8 direction_;
  uint8 head_;
  bool sits_;
  int32 budget_;
  std::string title_;
  std::string map_;
  std::string members_;
  /// It has no value of a mod, so it also suits a program that has got one since. A record of 0.2.0 does not tell.
  bool is_plain_;
  ShopColumns::Values columns_;
  std::vector<Offer> offers_;
};

}  // namespace mesh
