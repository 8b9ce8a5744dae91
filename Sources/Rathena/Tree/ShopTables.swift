/// Names of the four tables that hold open shops; a map-server takes 31 bytes of each.
package struct ShopTables: Equatable, Sendable {
  package var vendings: String
  package var vendingItems: String
  package var buyingStores: String
  package var buyingStoreItems: String

  package var all: [String] { [vendings, vendingItems, buyingStores, buyingStoreItems] }

  package init(vendings: String, vendingItems: String, buyingStores: String, buyingStoreItems: String) {
    self.vendings = vendings
    self.vendingItems = vendingItems
    self.buyingStores = buyingStores
    self.buyingStoreItems = buyingStoreItems
  }

  /// Those of the shard with this id, as 16 hexadecimal digits.
  package init(shard: String) {
    self.init(
      vendings: "vendings_\(shard)", vendingItems: "vending_items_\(shard)", buyingStores: "buyingstores_\(shard)",
      buyingStoreItems: "buying_items_\(shard)")
  }

  static func belongsToShard(_ table: String) -> Bool {
    let shard = String(table.suffix(16))
    return shard.allSatisfy(\.isHexDigit) && ShopTables(shard: shard).all.contains(table)
  }

  /// Those that the operator's map-server uses, by its `inter_athena.conf`. It reads two of the names under other keys than the
  /// stock file writes them with.
  package init(_ configuration: ServerConfiguration) {
    self.init(
      vendings: configuration["vending_db"]?.value ?? "vendings",
      vendingItems: configuration["vending_items_table"]?.value ?? "vending_items",
      buyingStores: configuration["buyingstore_db"]?.value ?? "buyingstores",
      buyingStoreItems: configuration["buyingstore_items_table"]?.value ?? "buyingstore_items")
  }
}
