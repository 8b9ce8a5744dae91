// The stock of markets and barter shops. rAthena keeps it in tables, which the next host may not share.
#pragma once

#include "../../pure/base/fingerprint.hpp"
#include "../../pure/records/ledger.hpp"
#include "../scripts/npc_directory.hpp"
#include "../scripts/npc_goods.hpp"

namespace mesh {

class Markets {
 public:
  explicit Markets(NpcDirectory& directory) : directory_(directory) {}

  /// Before scripts are loaded. rAthena then rewrites the whole table, and deletes the markets of other shards, so it gets a copy.
  void protect_table() {
#if PACKETVER >= 20131223
    if (!table_.empty()) return;
    // After a power loss, reading makes the database repair the table, and `LIKE` does not.
    const bool is_copied =
        Sql_Query(mmysql_handle, "DO (SELECT 1 FROM `%s` LIMIT 1)", market_table) == SQL_SUCCESS &&
        Sql_Query(mmysql_handle, "CREATE TEMPORARY TABLE `%s` LIKE `%s`", copy_name, market_table) == SQL_SUCCESS &&
        Sql_Query(mmysql_handle, "INSERT INTO `%s` SELECT * FROM `%s`", copy_name, market_table) == SQL_SUCCESS;
    if (!is_copied) {
      return report(
          "Could not copy the table of markets, so it may lose the stock of other shards. The database user "
          "needs CREATE TEMPORARY TABLES");
    }
    table_ = market_table;
    safestrncpy(market_table, copy_name, sizeof market_table);
#endif
  }

  /// After the scripts have been loaded.
  void find_markets() {
    if (!table_.empty()) {
      safestrncpy(market_table, std::exchange(table_, {}).c_str(), sizeof market_table);
      if (Sql_Query(mmysql_handle, "DROP TEMPORARY TABLE `%s`", copy_name) != SQL_SUCCESS) Sql_ShowDebug(mmysql_handle);
    }
    each_npc([this](npc_data& npc) {
      if (npc.subtype != NPCTYPE_MARKETSHOP || !owns_goods(npc)) return;
      const NpcName& name = directory_.name_of(npc);
      const Key key{RecordType::market, name.place, name.name};
      markets_[key] = {block(npc).id};
      if (playing()) plan_rows(key, npc);
    });
  }

  /// Purchases pass through no script, so every stock is compared.
  void collect() {
    erase_where(markets_, [this](auto& entry) {
      auto& [key, market] = entry;
      const npc_data* npc = map_id2nd(market.id);
      if (npc == nullptr) {
        context.records.erase(key);
      } else if (const std::uint64_t checksum = checksum_of(*npc); market.checksum != checksum) {
        if (std::exchange(market.checksum, checksum) != 0) played_.insert(key);
        context.records.put(key, encode_goods(*npc) + played_flag(key));
      }
      return npc == nullptr;
    });
    collect_barters();
  }

  void restore(Restoration& restoration, World world) {
    restoration.each(RecordType::market, [&](const Key& key, const Reader& value) {
      if (value.flag(played_field)) played_.insert(key);
      if (key.map.empty() && begins_with(key.name, barter_prefix)) return restore_barter(key, value);
      require(markets_.count(key) > 0, "the market does not exist");
      restore_market(directory_.require_npc({key.map, key.name}), value, world);
    });
    for (const auto& [key, market] : markets_) {
      if (const npc_data* npc = map_id2nd(market.id)) plan_rows(key, *npc);
    }
  }

  /// Brings the tables up to date with the restored stock, a few rows at a time.
  void scan(const Budget& budget) {
    while (write_one_row() && !budget.spent()) {
    }
    if (!unwritten_.empty()) keep_awake();
  }

  /// A reload reads the tables again, and so does plain rAthena after a stop.
  void write_tables() {
    while (write_one_row()) {
    }
  }

 private:
  static constexpr std::string_view barter_prefix = "barter\t";
  static constexpr const char* copy_name = "mesh_market_copy";
  static constexpr std::uint32_t played_field = 2;
  static constexpr t_tick listing_interval = 5000;

  struct Market {
    int32 id;
    std::uint64_t checksum = 0;
  };

  std::string played_flag(const Key& key) const { return Writer().flag(played_field, played_.count(key) > 0).bytes(); }

  /// An NPC without a map is on every shard, and an untouched copy must not overwrite the rows of the one that has sold.
  bool owns_rows(const Key& key, int16 map_id) const { return map_id >= 0 || played_.count(key) > 0; }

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
    const Goods recorded = decode_goods(value, npc);
    set_goods(npc, world == World::same ? recorded : merge(npc, recorded), directory_.duplicates_of(npc));
  }

  /// All rows, because the table may have changed since this process read it.
  void plan_rows(const Key& key, const npc_data& npc) {
    if (owns_rows(key, block(npc).m)) unwritten_.push_back([id = block(npc).id] { write_market_rows(id); });
  }

  /// Two statements for a whole market, where rAthena's own function takes one for each item.
  static void write_market_rows(int32 id) {
    const npc_data* npc = map_id2nd(id);
    if (npc == nullptr) return;
    const std::string name = sql_text(npc->exname);
    std::string rows;
    std::string items = "0";
    for (const npc_item_list& good : goods_of(*npc)) {
      rows += (rows.empty() ? "(" : ",(") + name + "," + std::to_string(good.nameid) + "," +
              std::to_string(good.value) + "," + std::to_string(good.qty) + "," + std::to_string(good.flag) + ")";
      items += "," + std::to_string(good.nameid);
    }
    const std::string table = std::string("`") + market_table + "`";
    const auto run = [](const std::string& text) { return Sql_QueryStr(mmysql_handle, text.c_str()) == SQL_SUCCESS; };
    if ((rows.empty() || run("REPLACE INTO " + table + " (`name`,`nameid`,`price`,`amount`,`flag`) VALUES " + rows)) &&
        run("DELETE FROM " + table + " WHERE `name` = " + name + " AND `nameid` NOT IN (" + items + ")")) {
      return;
    }
    Sql_ShowDebug(mmysql_handle);
    report(std::string("Could not write the stock of the market '") + npc->exname + "' to its table");
  }
#else
  static std::uint64_t checksum_of(const npc_data&) { return 0; }
  void restore_market(npc_data&, const Reader&, World) { throw BadRecord("this client version has no markets"); }
  void plan_rows(const Key&, const npc_data&) {}
#endif

  /// Few of the thousands of offers have a stock. A reload replaces all shops, and a fork may limit an offer later.
  void list_limited_offers() {
    if (!listed_barter_.expired() && gettick() < next_listing_) return;
    next_listing_ = gettick() + listing_interval;
    limited_offers_.clear();
    for (const auto& barter : barter_db) {
      listed_barter_ = barter.second;
      for (const auto& offer : barter.second->items) {
        if (offer.second->stockLimited) limited_offers_.push_back(offer.second);
      }
    }
  }

  void collect_barters() {
    list_limited_offers();
    Fingerprint checksum;
    for (const auto& offer : limited_offers_) checksum.add(offer->nameid, offer->stock, offer->stockLimited);
    if (std::exchange(barter_checksum_, checksum.value()) == checksum.value()) return;
    std::set<Key> limited;
    for (const auto& [name, barter] : barter_db) {
      Writer list;
      for (const auto& [index, offer] : barter->items) {
        if (!offer->stockLimited) continue;
        list.message(1, Writer().number(1, index).number(2, offer->nameid).number(3, offer->stock));
      }
      if (list.empty()) continue;
      const Key& key = *limited.insert({RecordType::market, {}, std::string(barter_prefix) + name}).first;
      const auto [known, is_new] = barter_stocks_.try_emplace(name, list.bytes());
      if (!is_new && std::exchange(known->second, list.bytes()) != list.bytes()) played_.insert(key);
      context.records.put(key, list.bytes() + played_flag(key));
    }
    for (const Key& key : context.records.keys(RecordType::market, {})) {
      if (begins_with(key.name, barter_prefix) && limited.count(key) == 0) context.records.erase(key);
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
      offer->stock = stock;
      if (!owns_rows(key, barter->m)) continue;
      unwritten_.push_back([name = barter->name, offer = offer] { write_barter_row(name, *offer); });
    }
  }

  static std::string sql_text(const std::string& text) {
    std::string escaped(2 * text.size() + 1, '\0');
    escaped.resize(Sql_EscapeStringLen(mmysql_handle, escaped.data(), text.data(), text.size()));
    return "'" + escaped + "'";
  }

  static void write_barter_row(const std::string& name, const s_npc_barter_item& offer) {
    if (Sql_Query(mmysql_handle, "REPLACE INTO `%s` SET `name` = %s, `index` = %u, `amount` = %u", barter_table,
                  sql_text(name).c_str(), unsigned{offer.index}, unsigned{offer.stock}) != SQL_SUCCESS) {
      Sql_ShowDebug(mmysql_handle);
      report("Could not write the stock of the barter shop '" + name + "' to its table");
    }
  }

  NpcDirectory& directory_;
  std::map<Key, Market> markets_;
  std::vector<std::shared_ptr<s_npc_barter_item>> limited_offers_;
  std::weak_ptr<s_npc_barter> listed_barter_;
  t_tick next_listing_ = 0;
  std::uint64_t barter_checksum_ = 0;
  /// As last recorded, by name.
  std::map<std::string, std::string> barter_stocks_;
  /// Markets and barter shops whose stock has changed on this shard.
  std::set<Key> played_;
  /// The operator's table, while rAthena works on the copy.
  std::string table_;
  std::deque<std::function<void()>> unwritten_;
};

}  // namespace mesh
