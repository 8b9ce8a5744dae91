package import Wire

/// A host's version and commit, as the other hosts learn them.
///
/// A host's signed facts have a fixed size. The stamp therefore replaces the last ten bytes of the settings' hash: a
/// marker 3, major, minor and patch version 1 each, and the commit 4 (0 if unknown).
package struct ReleaseStamp: Equatable {
  private static let marker: [UInt8] = Array("ver".utf8)
  private static let hashSize: Int = 6
  private static let size: Int = 16

  private let numbers: [UInt8]
  /// Empty if it is unknown.
  package let commit: [UInt8]

  package var version: String { numbers.map(String.init).joined(separator: ".") }
  package var level: ProtocolLevel { ProtocolLevel(major: numbers[0], minor: numbers[1]) }

  package init(version: String, commit: String? = nil) {
    numbers = version.split(separator: ".").compactMap { UInt8($0) }
    precondition(numbers.count == 3)
    let number: UInt32? = commit.flatMap { UInt32($0, radix: 16) }
    self.commit = number.map { withUnsafeBytes(of: $0.bigEndian) { [UInt8]($0) } } ?? []
  }

  /// Only version 0.1.0 sends a hash without a stamp.
  package init(in bytes: [UInt8]) {
    let isStamped: Bool = bytes.dropFirst(ReleaseStamp.hashSize).starts(with: ReleaseStamp.marker)
    numbers = isStamped ? Array(bytes.suffix(7).prefix(3)) : [0, 1, 0]
    commit = isStamped && bytes.suffix(4) != [0, 0, 0, 0] ? Array(bytes.suffix(4)) : []
  }

  package func stamping(_ hash: [UInt8]) -> [UInt8] {
    let stamp: [UInt8] = ReleaseStamp.marker + numbers + (commit.isEmpty ? [0, 0, 0, 0] : commit)
    return Array(hash.prefix(ReleaseStamp.hashSize)) + stamp
  }

  /// With zeros in place of the stamp, so that equal settings compare as equal in different builds.
  package static func hash(in bytes: [UInt8]) -> [UInt8] {
    Array(bytes.prefix(hashSize)) + [UInt8](repeating: 0, count: size - hashSize)
  }
}
