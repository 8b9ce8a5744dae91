import Database
import RathenaTree
package import Wire

/// An open vending shop or buying store: its rows, with whatever columns the shard's tables have.
package struct Shop: Equatable {
  package enum Kind: UInt8, CaseIterable, Sendable {
    case vending, buying

    /// The column of an item that names its shop.
    var link: String { self == .vending ? "vending_id" : "buyingstore_id" }

    func tables(of all: ShopTables) -> (shops: String, items: String) {
      self == .vending ? (all.vendings, all.vendingItems) : (all.buyingStores, all.buyingStoreItems)
    }
  }

  package struct Key: Hashable, Comparable, Sendable {
    package let kind: Kind
    package let account: UInt32
    package let character: UInt32

    package init(_ kind: Kind, account: UInt32, character: UInt32) {
      (self.kind, self.account, self.character) = (kind, account, character)
    }

    package static func < (left: Key, right: Key) -> Bool {
      (left.character, left.account, left.kind.rawValue) < (right.character, right.account, right.kind.rawValue)
    }
  }

  struct Rows: Equatable {
    var columns: [String]
    /// `nil` is NULL.
    var cells: [[[UInt8]?]] = []
  }

  static let sizeLimit: Int = 4 << 10
  static let itemLimit: Int = 100
  static let columnLimit: Int = 64
  /// Of one shard.
  package static let countLimit: Int = 5_000

  let codePage: CodePage
  /// One row.
  let head: Rows
  let items: Rows

  /// `nil` beyond the limits.
  package var bytes: [UInt8]? {
    let cells = [head, items].reduce(0) { $0 + $1.columns.count * ($1.cells.count + 1) }
    let bytes = written(32 + cells * (Cell.sizeLimit + 2)) { writer in
      writer.text(codePage.rawValue)
      for rows in [head, items] {
        writer.columnNames(rows.columns)
        writer.varint(UInt64(rows.cells.count))
        for cell in rows.cells.joined() {
          writer.varint(cell.map { UInt64($0.count + 1) } ?? 0)
          writer.append(cell ?? [])
        }
      }
    }
    // The copy frees the unused room.
    return bytes.count <= Shop.sizeLimit && items.cells.count <= Shop.itemLimit
      ? bytes.withUnsafeBytes { Array($0) } : nil
  }
}

extension Shop {
  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      try Shop(
        codePage: reader.codePage(), head: Shop.rows(&reader, atMost: 1),
        items: Shop.rows(&reader, atMost: Shop.itemLimit))
    }
    guard head.cells.count == 1 else { throw .invalid }
  }

  private static func rows(_ reader: inout Reader, atMost limit: Int) throws(WireError) -> Rows {
    var rows = Rows(columns: try reader.columnNames(atMost: columnLimit))
    for _ in 0..<(try reader.count(atMost: limit)) {
      var row: [[UInt8]?] = []
      for _ in rows.columns {
        let size = try reader.count(atMost: Cell.sizeLimit + 1)
        row.append(size == 0 ? nil : Array(try reader.take(size - 1)))
      }
      rows.cells.append(row)
    }
    return rows
  }
}
