/// A report in which an extension says that the game is near one of its limits, or beyond one.
package struct LimitReport: Hashable, Sendable {
  private static let nearStart: [UInt8] = Array("Near a limit: ".utf8)
  private static let beyondStart: [UInt8] = Array("Beyond a limit: ".utf8)

  package let isBeyond: Bool
  /// Names the variable, script or player. Printable ASCII.
  package let subject: String

  /// Nil for another report.
  package init?(_ report: some Collection<UInt8>) {
    isBeyond = report.starts(with: Self.beyondStart)
    guard isBeyond || report.starts(with: Self.nearStart) else { return nil }
    subject = report.dropFirst((isBeyond ? Self.beyondStart : Self.nearStart).count).reportSubject
  }
}

extension Collection<UInt8> {
  /// At most 300 printable ASCII characters.
  var reportSubject: String {
    String(decoding: prefix(300).map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
  }
}
