/// A release series of MariaDB, such as 10.11. A server can use the files of an older series, but not those of a newer one.
package struct DatabaseSeries: Hashable, Comparable, Sendable, CustomStringConvertible {
  private let major: UInt8
  private let minor: UInt8

  /// From a series, or from a version such as `10.11.6-MariaDB`.
  package init?(_ text: some StringProtocol) {
    let numbers: [UInt8?] = text.split(separator: ".").prefix(2).map { UInt8($0) }
    guard numbers.count == 2, let major = numbers[0], let minor = numbers[1] else { return nil }
    (self.major, self.minor) = (major, minor)
  }

  package var description: String { "\(major).\(minor)" }

  package static func < (left: DatabaseSeries, right: DatabaseSeries) -> Bool {
    (left.major, left.minor) < (right.major, right.minor)
  }
}
