import Control

/// A host's version and commit, as the other hosts learn them.
///
/// A host's signed facts have a fixed size, which hosts of version 0.1.0 insist on. The stamp therefore replaces the last
/// ten bytes of the settings' hash: a marker 3, major, minor and patch version 1 each, and the commit 4 (0 if unknown).
package struct ReleaseStamp: Equatable {
  private static let marker: [UInt8] = Array("ver".utf8)
  private static let hashSize: Int = 6
  private static let size: Int = 16

  static var own: ReleaseStamp { ReleaseStamp(version: ProductVersion.text, commit: ProductVersion.commit) }

  package let version: String
  package let commit: String?

  package init(version: String, commit: String?) { (self.version, self.commit) = (version, commit) }

  /// Only version 0.1.0 sends a hash without a stamp.
  package init(in bytes: [UInt8]) {
    guard ReleaseStamp.isStamped(bytes) else {
      self.init(version: "0.1.0", commit: nil)
      return
    }
    let commit = Array(bytes.suffix(4))
    self.init(
      version: bytes.suffix(7).prefix(3).map { "\($0)" }.joined(separator: "."),
      commit: commit == [0, 0, 0, 0] ? nil : MembersReport.digits(commit))
  }

  package func stamping(_ hash: [UInt8]) -> [UInt8] {
    let numbers = version.split(separator: ".").compactMap { UInt8($0) }
    precondition(numbers.count == 3 && hash.count == ReleaseStamp.size)
    let commit = commit.flatMap { UInt32($0, radix: 16) } ?? 0
    return Array(hash.prefix(ReleaseStamp.hashSize)) + ReleaseStamp.marker + numbers
      + withUnsafeBytes(of: commit.bigEndian) { [UInt8]($0) }
  }

  /// With zeros in place of the stamp, so that equal settings compare as equal in different builds.
  package static func hash(in bytes: [UInt8]) -> [UInt8] {
    isStamped(bytes) ? Array(bytes.prefix(hashSize)) + [UInt8](repeating: 0, count: size - hashSize) : bytes
  }

  private static func isStamped(_ bytes: [UInt8]) -> Bool {
    bytes.count == size && bytes.dropFirst(hashSize).starts(with: marker)
  }
}
