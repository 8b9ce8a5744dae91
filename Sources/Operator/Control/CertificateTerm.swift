import Wire

extension Timestamp {
  package static let never: Timestamp = Timestamp(seconds: Expiry.never)

  /// For the end of a certificate: `for 6d`, or `until it is revoked`.
  package func term(from now: Timestamp) -> String {
    self == .never ? "until it is revoked" : "for \(Figures.coarse(seconds(since: now)))"
  }
}
