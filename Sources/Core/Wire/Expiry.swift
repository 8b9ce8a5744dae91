package enum Expiry {
  /// The end of a certificate or world that does not expire: the start of the year 2400, in Unix seconds.
  package static let never: UInt64 = 13_569_465_600
}
