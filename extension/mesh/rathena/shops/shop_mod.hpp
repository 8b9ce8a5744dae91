// What a mod adds to a shop, such as its currency: members of the character, and columns of the shop's rows.
#pragma once

#include "../access/item_codec.hpp"

namespace mesh {

/// The numbers that a mod keeps in the character. Both common versions of Extended Vending keep an item's id.
class ShopMembers {
 public:
#ifdef MESH_SHOP_MEMBERS
  static constexpr bool are_listed = true;

  template <typename Character>
  static auto of(Character& sd) {
    return std::tie(MESH_SHOP_MEMBERS(sd));
  }
#else
  static constexpr bool are_listed = false;

  template <typename Character>
  static auto of(Character& sd) {
    return first_valid(
        sd, [](auto& s) -> std::tuple<decltype((s.vend_loot))> { return std::tie(s.vend_loot); },
        [](auto& s) -> std::tuple<decltype((s.extended_vend.nameid))> { return std::tie(s.extended_vend.nameid); },
        [](auto&) { return std::tie(); });
  }
#endif

  /// Their count, then each. Empty without a mod.
  static Writer encode(const map_session_data& sd) {
    return Writer().number(1, std::tuple_size_v<decltype(of(sd))>).integers(2, of(sd));
  }

  /// Throws `BadRecord`, and then changes nothing.
  static void restore(map_session_data& sd, const Reader& value) {
    auto numbers = std::apply([](auto... member) { return std::make_tuple(member...); }, of(sd));
    require(value.number(1) == std::tuple_size_v<decltype(numbers)>, "the record has other members");
    value.integers(2, numbers);
    require(are_listed || value.integer(2) == 0 || item_db.exists(value.integer<t_itemid>(2)), "it is no item");
    of(sd) = numbers;
  }
};

/// Reads a mod's columns of an open shop. They show whether the mod has reopened the shop as it was.
class ShopColumns {
 public:
  /// By the column's name. For a column of the items, the values of all rows.
  using Values = std::map<std::string, std::string>;

  static constexpr std::size_t most = 64;
  static constexpr std::size_t longest = 255;
  /// Stands for a column that could not be read. Any other short value is empty or ends with a comma.
  static constexpr const char* unread = "?";

  Values of(const map_session_data& sd) {
    Values values;
    // The operator's list is complete, and other columns may differ, as a counter does.
    if (ShopMembers::are_listed) return values;
    if (sd.state.vending) {
      read(vendings_table, "", "`id` = " + std::to_string(sd.vender_id), values);
      read(vending_items_table, "items.", "`vending_id` = " + std::to_string(sd.vender_id), values);
    } else {
      read(buyingstores_table, "", "`id` = " + std::to_string(sd.buyer_id), values);
      read(buyingstore_items_table, "items.", "`buyingstore_id` = " + std::to_string(sd.buyer_id), values);
    }
    return values;
  }

 private:
  /// Spares a game without a mod nearly all statements.
  static constexpr t_tick stock_memory = 5000;

  using Cells = std::vector<std::string>;

  struct Table {
    /// Those of a mod, as last read.
    Cells names;
    t_tick stock_until = 0;
  };

  void read(const std::string& table, const char* prefix, const std::string& condition, Values& values) {
    for (const std::string& name : names_of(table)) {
      // This connection has written the shop's rows, so the answer includes them.
      const std::optional<Cells> cells =
          first_column(mmysql_handle, "SELECT `" + name + "` FROM `" + table + "` WHERE " + condition + " ORDER BY 1");
      if ((cells && cells->empty()) || values.size() >= most) continue;
      std::string all = cells ? "" : unread;
      for (const std::string& cell : cells.value_or(Cells())) {
        if (!cell.empty() && cell != "0") all += cell + ",";
      }
      values[prefix + name] = all.substr(0, longest);
    }
  }

  const Cells& names_of(const std::string& table) {
    Table& known = tables_[table];
    if (gettick() < known.stock_until) return known.names;
    // The database itself fills times, counters and generated columns.
    const std::string query =
        "SHOW COLUMNS FROM `" + table +
        "` WHERE `Extra` = '' AND `Type` NOT LIKE 'date%' AND `Type` NOT LIKE 'time%' AND `Field` NOT LIKE '%`%' AND "
        "`Field` NOT IN ('id', 'account_id', 'char_id', 'sex', 'map', 'x', 'y', 'title', 'limit', 'autotrade', 'sit', "
        "'body_direction', 'head_direction', 'vending_id', 'buyingstore_id', 'index', 'cartinventory_id', 'item_id', "
        "'amount', 'price')";
    // On rAthena's own connection, this would wait behind the writes that a backup's lock holds up.
    known.names = first_column(qsmysql_handle, query).value_or(known.names);
    if (known.names.empty()) known.stock_until = gettick() + stock_memory;
    return known.names;
  }

  static std::optional<Cells> first_column(Sql* handle, const std::string& query) {
    if (Sql_QueryStr(handle, ("/*mesh-local*/" + query).c_str()) == SQL_ERROR) {
      Sql_ShowDebug(handle);
      return std::nullopt;
    }
    Cells cells;
    while (Sql_NextRow(handle) == SQL_SUCCESS) {
      char* cell = nullptr;
      Sql_GetData(handle, 0, &cell, nullptr);
      cells.emplace_back(cell != nullptr ? cell : "");
    }
    Sql_FreeResult(handle);
    return cells;
  }

  /// By name.
  std::map<std::string, Table> tables_;
};

}  // namespace mesh
