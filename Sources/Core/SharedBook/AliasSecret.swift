/// The secret from which doors compute the aliases of players' addresses.
///
/// Every host draws one for its own book. Those of class 0 exchange their books, and so agree on the oldest.
extension Book {
  /// Stamps count down from here, so that a new host changes no alias.
  private static let firstAliasStamp: UInt64 = 1 << 62

  package var aliasSecret: [UInt8]? { self[BookKey.aliasSecret] }

  package mutating func offer(aliasSecret: [UInt8], drawnAt milliseconds: UInt64) {
    guard self.aliasSecret == nil else { return }
    merge(Entry(key: BookKey.aliasSecret, stamp: Book.firstAliasStamp - milliseconds, value: aliasSecret))
  }
}
