// The cash shop's limited sales, with one stock for all shards.
#pragma once

#include <map/cashshop.hpp>

#include "../access/client_packets.hpp"
#include "../scripts/other_shards.hpp"

#if PACKETVER_SUPPORTS_SALES

/// clif.cpp exports this without a declaration.
void clif_parse_cashshop_buy(int32 fd, map_session_data* sd);

namespace mesh {

/// Only the leader changes a stock. A buyer's shard reserves the items there, and returns what it could not sell.
class SharedSales : public Module {
 public:
  void install() override {
    context.relay.serve(Topic::sale_stock, [](const RelayMessage& message) {
      Quantities wanted;
      for (const Reader& entry : Reader(message.body).messages(1, most_items)) {
        wanted[entry.number<t_itemid>(1)] = entry.integer<int32>(2, -most_pieces, most_pieces);
      }
      return std::string(context.relay.is_leader() && take(wanted) ? "1" : "");
    });
  }

  void baseline() override {
    wrap_client_packet(&clif_parse_cashshop_buy, [this](PacketHandler original, int32 fd, map_session_data* sd) {
      if (!context.other_shards.exist() || !reserve(*sd, received_packet(fd))) original(fd, sd);
    });
  }

  void scan(const Budget&) override {
    if (!context.relay.is_ready() || !context.other_shards.exist()) return;
    std::set<t_itemid> items;
    for (uint32 index = 0; index < sale_items.count; ++index) items.insert(sale_items.item[index]->nameid);
    for (const auto& [item, end] : known_) items.insert(item);
    for (const std::string& key : context.shared_values.keys(prefix)) {
      items.insert(strtoul(&key[strlen(prefix)], nullptr, 10));
    }
    for (const t_itemid item : items) {
      if (reservations_.count(item) == 0) reconcile(item);
    }
    has_reconciled_ = true;
  }

 private:
  using Header = PACKET_CZ_SE_PC_BUY_CASHITEM_LIST;
  using Line = PACKET_CZ_SE_PC_BUY_CASHITEM_LIST_sub;
  /// A negative quantity is returned.
  using Quantities = std::map<t_itemid, int32>;

  static constexpr const char* prefix = "sale\t";
  static constexpr std::size_t most_items = 100;
  static constexpr int32 most_pieces = 99 * most_items;

  /// Its end identifies a sale of an item.
  struct Sale {
    time_t start = 0;
    time_t end = 0;
    int32 amount = 0;

    static Sale of(t_itemid item) {
      try {
        const Reader value(context.shared_values.get(prefix + std::to_string(item)));
        return {value.number<int32>(1), value.number<int32>(2), value.number<int32>(3, 0, INT32_MAX - most_pieces)};
      } catch (const BadRecord& error) {
        report(std::string("Ignored a shared cash shop sale: ") + error.what());
        return {};
      }
    }

    void write(t_itemid item) const {
      context.shared_values.write(prefix + std::to_string(item),
                                  Writer().number(1, start).number(2, end).number(3, amount).bytes());
    }
  };

  /// All or nothing.
  static bool take(const Quantities& wanted) {
    for (const auto& [item, quantity] : wanted) {
      if (Sale::of(item).end == 0 || Sale::of(item).amount < quantity) return false;
    }
    for (const auto& [item, quantity] : wanted) {
      Sale sale = Sale::of(item);
      sale.amount -= quantity;
      sale.write(item);
    }
    return true;
  }

  static std::string encode(const Quantities& quantities) {
    Writer body;
    for (const auto& [item, quantity] : quantities) body.message(1, Writer().number(1, item).integer(2, quantity));
    return body.bytes();
  }

  /// Returns false if rAthena can handle the packet by itself.
  bool reserve(map_session_data& sd, std::string_view packet) {
    if (packet.size() < sizeof(Header)) return false;
    const auto& header = *reinterpret_cast<const Header*>(packet.data());
    if (packet.size() != sizeof(Header) + header.count * sizeof(Line)) return false;
    std::vector<Line> lines(header.count);
    if (!lines.empty()) memcpy(lines.data(), packet.data() + sizeof(Header), lines.size() * sizeof(Line));
    Quantities wanted;
    for (const Line& line : lines) {
      if (line.tab != CASHSHOP_TAB_SALE) continue;
      if (line.amount > 99 || sale_find_item(line.itemId, true) == nullptr) return false;
      wanted[static_cast<t_itemid>(line.itemId)] += line.amount;
    }
    if (wanted.empty()) return false;
    for (const auto& [item, quantity] : wanted) reservations_.insert(item);
    const auto finish = [this, wanted, lines, buyer = sd.status.char_id, points = uint32{header.kafraPoints}](
                            bool is_granted) { sell(map_charid2sd(buyer), points, lines, wanted, is_granted); };
    const auto on_answers = [finish](const Answers& answers) {
      const auto grants = [](const RelayMessage& reply) { return !reply.body.empty(); };
      finish(std::any_of(answers.replies.begin(), answers.replies.end(), grants));
    };
    if (context.relay.is_leader() ||
        !context.relay.ask(Topic::sale_stock, Destination::all(), encode(wanted), 0, on_answers)) {
      finish(context.relay.is_leader() && context.relay.is_ready() && take(wanted));
    }
    return true;
  }

  void sell(map_session_data* sd, uint32 points, std::vector<Line> lines, const Quantities& wanted, bool is_granted) {
    for (const auto& [item, quantity] : wanted) reservations_.erase(reservations_.find(item));
    if (!is_granted) {
      if (sd != nullptr) clif_cashshop_result(sd, wanted.begin()->first, CASHSHOP_RESULT_ERROR_UNKNOWN);
      return;
    }
    Quantities before;
    for (const auto& [item, quantity] : wanted) {
      // Another buyer of this shard may hold a reservation, so the sale must not end here yet.
      const int32 amount = Sale::of(item).amount + quantity + static_cast<int32>(reservations_.count(item));
      if (sale_item_data* local = sale_find_item(item, false)) local->amount = before[item] = amount;
    }
    if (sd != nullptr) cashshop_buylist(sd, points, static_cast<int32>(lines.size()), lines.data());
    Quantities unsold;
    for (const auto& [item, quantity] : wanted) {
      const sale_item_data* local = sale_find_item(item, false);
      const int32 sold = before[item] - (local != nullptr ? local->amount : 0);
      if (sold < quantity) unsold[item] = sold - quantity;
      if (local == nullptr) known_.erase(item);
    }
    if (unsold.empty()) return;
    context.relay.is_leader() ? take(unsold)
                              : context.relay.send(Topic::sale_stock, Destination::all(), encode(unsold));
  }

  void reconcile(t_itemid item) {
    Sale shared = Sale::of(item);
    sale_item_data* local = sale_find_item(item, false);
    const auto known = known_.find(item);
    const bool is_new = local != nullptr && (known == known_.end() || known->second != local->end);
    if (is_new && local->end != shared.end && (has_reconciled_ || local->end > shared.end)) {
      shared = {local->start, local->end, static_cast<int32>(local->amount)};
      shared.write(item);
    } else if (local == nullptr && known != known_.end() && known->second == shared.end && shared.amount > 0) {
      shared.amount = 0;
      shared.write(item);
    }
    const bool is_open = shared.amount > 0 && shared.end > time(nullptr) + 1;
    if (local != nullptr && (shared.amount == 0 || local->end != shared.end)) {
      sale_remove_item(item);
      local = nullptr;
    }
    if (local == nullptr && is_open) local = add(item, shared);
    if (local == nullptr) return static_cast<void>(known_.erase(item));
    known_[item] = local->end;
    if (std::exchange(local->amount, shared.amount) == static_cast<uint32>(shared.amount)) return;
    query("UPDATE `" + std::string(sales_table) + "` SET `amount`=" + std::to_string(shared.amount), item);
    if (local->timer_end != INVALID_TIMER) clif_sale_amount(local, nullptr, ALL_CLIENT);
  }

  /// rAthena adds only a sale that is not in the table and starts in the future.
  static sale_item_data* add(t_itemid item, const Sale& sale) {
    if (cash_shop_db.findItemInTab(CASHSHOP_TAB_SALE, item) == nullptr) return nullptr;
    // A host's map-servers share the table, and all hear of a sale at the same moment.
    run("/*mesh-local*/SELECT GET_LOCK('athena-mesh sales', 2)");
    query("DELETE FROM `" + std::string(sales_table) + "`", item);
    const auto result = sale_add_item(item, sale.amount, std::max(sale.start, time(nullptr) + 1), sale.end);
    run("/*mesh-local*/SELECT RELEASE_LOCK('athena-mesh sales')");
    if (result != SALE_ADD_SUCCESS) return nullptr;
    sale_item_data* local = sale_find_item(item, false);
    local->start = sale.start;
    return local;
  }

  static void query(const std::string& statement, t_itemid item) {
    run(statement + " WHERE `nameid`=" + std::to_string(item));
  }

  static void run(const std::string& statement) {
    if (Sql_QueryStr(mmysql_handle, statement.c_str()) == SQL_ERROR) Sql_ShowDebug(mmysql_handle);
    Sql_FreeResult(mmysql_handle);
  }

  /// The end of each sale that this process had at the last scan.
  std::map<t_itemid, time_t> known_;
  std::multiset<t_itemid> reservations_;
  bool has_reconciled_ = false;
};

}  // namespace mesh

#else

namespace mesh {

/// This client version has no sales.
class SharedSales : public Module {};

}  // namespace mesh

#endif
