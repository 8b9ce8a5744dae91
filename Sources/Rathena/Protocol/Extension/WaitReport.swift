/// A report in which an extension says what its scripts have been waiting for. It comes every 5 s while that lasts.
package struct WaitReport: Hashable, Sendable {
  private static let start: [UInt8] = Array("Waiting: ".utf8)

  /// Names the cause and the first script. Printable ASCII.
  package let subject: String

  /// Nil for another report.
  package init?(_ report: some Collection<UInt8>) {
    guard report.starts(with: Self.start) else { return nil }
    subject = report.dropFirst(Self.start.count).reportSubject
  }
}
