package import Hashing

/// A file of the game client, as the operator distributes it.
package struct ClientFile: Hashable, Sendable {
  package static let pathLimit: Int = 255
  private static let forbiddenBytes: Set<UInt8> = Set(#"\:*?"<>|"#.utf8)
  private static let devices: Set<[UInt8]> = Set(
    (["con", "prn", "aux", "nul", "conin$", "conout$"] + (0...9).flatMap { ["com\($0)", "lpt\($0)"] })
      .map { Array($0.utf8) })

  /// Relative to the game's folder, with `/` between the parts.
  package var path: String
  package var size: UInt64
  /// BLAKE2b-256 of the content.
  package var hash: Digest

  package init(path: String, size: UInt64, hash: Digest) {
    (self.path, self.size, self.hash) = (path, size, hash)
  }

  /// Why a path does not name a regular file inside the game's folder on both Windows and Linux.
  package static func problem(ofPath path: String) -> String? {
    let bytes = lowercased(path)
    guard bytes.count <= pathLimit else { return "its path is longer than \(pathLimit) bytes" }
    guard ClientCatalogue.isShortLine(path), forbiddenBytes.isDisjoint(with: bytes) else {
      return #"its path contains a control character or one of \ : * ? " < > |"#
    }
    let (dot, space) = (UInt8(ascii: "."), UInt8(ascii: " "))
    for part in bytes.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
      guard !part.isEmpty, part != [dot, dot] else { return "its path does not stay inside the game's folder" }
      guard part.last != dot, part.last != space else { return "Windows drops a dot or space at the end of a name" }
      let stem = part.prefix { $0 != dot }.reversed().drop { $0 == space }.reversed()
      guard !devices.contains(Array(stem)) else { return "Windows reserves its name for a device" }
    }
    return nil
  }

  /// The order of a catalogue: by the bytes of the paths.
  package static func precedes(_ left: ClientFile, _ right: ClientFile) -> Bool {
    left.path.utf8.lexicographicallyPrecedes(right.path.utf8)
  }

  /// ASCII only, so that hosts with different Unicode tables accept the same worlds.
  static func lowercased(_ path: String) -> [UInt8] { path.utf8.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 } }
}
