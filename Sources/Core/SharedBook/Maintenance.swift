/// Whether the operator has stopped the game, as the book says.
///
/// The operator's order and the bridge's answers have a key each, so a late answer cannot undo a start.
package struct Maintenance: Equatable, Sendable {
  private static let orderKey: String = BookKey.maintenance + "order"
  private static let emptiedKey: String = BookKey.maintenance + "emptied"
  private static let savedKey: String = BookKey.maintenance + "saved"
  private static let startKey: String = BookKey.maintenance + "start"

  /// In Unix seconds: from when on nobody plays. Nil while the game is to run.
  package let closingTime: UInt64?
  /// The operator's words for the players.
  package let message: String
  /// The players have logged out, so no host runs a map-server.
  package let isStopped: Bool
  /// The database has everything, and the game will not write to it before the next start.
  package let isSaved: Bool
  /// Changes with each start of a stopped game, and is 0 before the first.
  package let start: UInt64

  package init(_ book: Book) {
    let order: [UInt8] = book[Maintenance.orderKey] ?? []
    let time: ArraySlice<UInt8> = order.prefix { $0 != 0x20 }
    closingTime = UInt64(String(decoding: time, as: UTF8.self))
    message = String(decoding: order.dropFirst(time.count + 1), as: UTF8.self)
    isStopped = closingTime != nil && book[Maintenance.emptiedKey] == order
    isSaved = isStopped && book[Maintenance.savedKey] == order
    start = book.entries(under: Maintenance.startKey).first?.stamp ?? 0
  }

  package func isClosed(at seconds: UInt64) -> Bool { isStopped || closingTime.map { $0 <= seconds } == true }

  /// A game that is closed already stays so. Its order is written again, to overrule a start that this copy has missed.
  package static func stop(in book: inout Book, after delay: UInt64, message: String, at milliseconds: UInt64) {
    let present: Maintenance = Maintenance(book)
    guard !present.isClosed(at: milliseconds / 1_000) else {
      if present.isStopped { noteEmptied(in: &book, at: milliseconds) }
      return book.set(orderKey, to: book[orderKey] ?? [], at: milliseconds)
    }
    book.set(orderKey, to: Array("\(milliseconds / 1_000 + delay) \(message)".utf8), at: milliseconds)
  }

  package static func noteEmptied(in book: inout Book, at milliseconds: UInt64) {
    book.set(emptiedKey, to: book[orderKey] ?? [], at: milliseconds)
  }

  package static func noteSaved(in book: inout Book, at milliseconds: UInt64) {
    book.set(savedKey, to: book[orderKey] ?? [], at: milliseconds)
  }

  /// Also overrules an earlier stop that this copy has missed.
  package static func start(in book: inout Book, at milliseconds: UInt64) {
    let present = Maintenance(book)
    if present.isStopped { book.set(startKey, to: Array("\(milliseconds)".utf8), at: milliseconds) }
    book.set(orderKey, to: [], at: milliseconds)
  }
}
