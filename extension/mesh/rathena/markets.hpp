// The stock of markets and barter shops. rAthena keeps it in tables, which the next host may not share.
#pragma once

#include "../fingerprint.hpp"
#include "../ledger.hpp"
#include "npc_directory.hpp"
#include "npc_goods.hpp"

namespace mesh {

class Markets {
 public:
  explicit Markets(NpcDirectory& directory) : directory_(directory) {}

  /// After the scripts have been loaded.
  void find_markets() {
    each_npc([this](npc_data& npc) {
      if (npc.subtype != NPCTYPE_MARKETSHOP || !owns_goods(npc)) return;
      const NpcName& name = directory_.name_of(npc);
      markets_[{RecordType::market, name.place, name.name}] = {block(npc).id};
    });
  }

  /// Purchases pass through no script, so every stock is compared.
  void collect() {
    for (auto market = markets_.begin(); market != markets_.end();) {
      if (const npc_data* npc = map_id2nd(market->second.id)) {
        const std::uint64_t checksum = checksum_of(*npc);
        if (market->second.checksum != checksum) records.put(market->first, encode_goods(*npc));
        market->second.checksum = checksum;
        ++market;
      } else {
        records.erase(market->first);
        market = markets_.erase(market);
      }
    }
    collect_barters();
  }

  void restore(Restoration& restoration, World world) {
    restoration.each(RecordType::market, [&](const Key& key, const Reader& value) {
      if (key.map.empty() && begins_with(key.name, barter_prefix)) return restore_barter(key, value);
      require(markets_.count(key) > 0, "the market does not exist");
      restore_market(directory_.require_npc({key.map, key.name}), value, world);
    });
  }

  /// Brings the tables up to date with the restored stock, a few rows at a time.
  void scan(const Budget& budget) {
    while (write_one_row() && !budget.spent()) {
    }
  }

  /// A reload reads the tables again.
  void before_reload() {
    while (write_one_row()) {
    }
  }

 private:
  static constexpr std::string_view barter_prefix = "barter\t";

  struct Market {
    int32 id;
    std::uint64_t checksum = 0;
  };

  bool write_one_row() {
    if (unwritten_.empty()) return false;
    unwritten_.front()();
    unwritten_.pop_front();
    return true;
  }

#if PACKETVER >= 20131223
  static std::uint64_t checksum_of(const npc_data& npc) {
    Fingerprint checksum;
    for (uint16 index = 0; index < npc.u.shop.count; ++index) {
      const npc_item_list& good = npc.u.shop.shop_item[index];
      checksum.add(std::uint64_t{good.nameid} << 32 | good.value).add(std::uint64_t(good.qty) << 8 | good.flag);
    }
    return checksum.value();
  }

  template <typename List>
  static auto* find_good(List& goods, t_itemid item) {
    const auto found = std::find_if(goods.begin(), goods.end(), [&](auto& good) { return good.nameid == item; });
    return found != goods.end() ? &*found : nullptr;
  }

  /// As when rAthena reads its table: the script decides what is sold and what is limited, and the record how much is
  /// left. Items that a command has added stay.
  static Goods merge(const npc_data& npc, const Goods& recorded) {
    Goods goods = goods_of(npc);
    for (const npc_item_list& earlier : recorded) {
      if (npc_item_list* good = find_good(goods, earlier.nameid)) {
        if (earlier.flag != 0) *good = earlier;
        if (good->qty >= 0 && earlier.qty >= 0) good->qty = earlier.qty;
      } else if (earlier.flag != 0) {
        goods.push_back(earlier);
      } else {
        report("Dropped item " + std::to_string(earlier.nameid) + " from the market '" + npc.exname +
               "': the script no longer lists it");
      }
    }
    return goods;
  }

  void restore_market(npc_data& npc, const Reader& value, World world) {
    const Goods loaded = goods_of(npc);
    const Goods recorded = decode_goods(value, npc);
    const Goods goods = world == World::same ? recorded : merge(npc, recorded);
    set_goods(npc, goods, directory_.duplicates_of(npc));
    for (const Goods* list : {&loaded, &goods}) {
      for (const npc_item_list& good : *list) {
        const npc_item_list* other = find_good(list == &loaded ? goods : loaded, good.nameid);
        if (other != nullptr && (list == &loaded || (other->qty == good.qty && other->value == good.value))) continue;
        unwritten_.push_back([id = block(npc).id, item = good.nameid] { write_market_row(id, item); });
      }
    }
  }

  static void write_market_row(int32 id, t_itemid item) {
    const npc_data* npc = map_id2nd(id);
    if (npc == nullptr) return;
    Goods goods = goods_of(*npc);
    if (npc_item_list* good = find_good(goods, item)) {
      npc_market_tosql(npc->exname, good);
    } else {
      npc_market_delfromsql_(npc->exname, item, false);
    }
  }
#else
  static std::uint64_t checksum_of(const npc_data&) { return 0; }
  void restore_market(npc_data&, const Reader&, World) { throw BadRecord("this client version has no markets"); }
#endif

  void collect_barters() {
    Fingerprint checksum;
    for (const auto& barter : barter_db) {
      for (const auto& offer : barter.second->items) {
        if (offer.second->stockLimited) checksum.add(std::uint64_t{offer.second->nameid} << 32 | offer.second->stock);
      }
    }
    if (std::exchange(barter_checksum_, checksum.value()) == checksum.value()) return;
    std::set<Key> limited;
    for (const auto& [name, barter] : barter_db) {
      Writer list;
      for (const auto& [index, offer] : barter->items) {
        if (!offer->stockLimited) continue;
        list.message(1, Writer().number(1, index).number(2, offer->nameid).number(3, offer->stock));
      }
      if (list.empty()) continue;
      records.put(*limited.insert({RecordType::market, {}, std::string(barter_prefix) + name}).first, list);
    }
    for (const Key& key : records.keys(RecordType::market, {})) {
      if (begins_with(key.name, barter_prefix) && limited.count(key) == 0) records.erase(key);
    }
  }

  void restore_barter(const Key& key, const Reader& value) {
    const std::shared_ptr<s_npc_barter> barter = barter_db.find(key.name.substr(barter_prefix.size()));
    require(barter != nullptr, "the barter shop does not exist");
    std::vector<std::pair<std::shared_ptr<s_npc_barter_item>, uint32>> stocks;
    for (const Reader& entry : value.messages(1, UINT16_MAX)) {
      const auto offer = barter->items.find(entry.number<uint16>(1));
      const auto item = entry.number<t_itemid>(2);
      if (offer != barter->items.end() && offer->second->nameid == item && offer->second->stockLimited) {
        stocks.emplace_back(offer->second, entry.number<uint32>(3));
      } else {
        report("Dropped the stock of item " + std::to_string(item) + " in the barter shop '" + barter->name +
               "': the offer has changed");
      }
    }
    for (const auto& [offer, stock] : stocks) {
      if (std::exchange(offer->stock, stock) == stock) continue;
      unwritten_.push_back([name = barter->name, offer = offer] { write_barter_row(name, *offer); });
    }
  }

  static void write_barter_row(const std::string& name, const s_npc_barter_item& offer) {
    std::string escaped(2 * name.size() + 1, '\0');
    Sql_EscapeStringLen(mmysql_handle, escaped.data(), name.data(), name.size());
    if (Sql_Query(mmysql_handle, "REPLACE INTO `%s` SET `name` = '%s', `index` = %u, `amount` = %u", barter_table,
                  escaped.c_str(), unsigned{offer.index}, unsigned{offer.stock}) != SQL_SUCCESS) {
      Sql_ShowDebug(mmysql_handle);
      report("Could not write the stock of the barter shop '" + name + "' to its table");
    }
  }

  NpcDirectory& directory_;
  std::map<Key, Market> markets_;
  std::uint64_t barter_checksum_ = 0;
  std::deque<std::function<void()>> unwritten_;
};

}  // namespace mesh
