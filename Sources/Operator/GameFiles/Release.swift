package import Hashing
package import Wire
import WorldData

/// The list of the game's files that belongs to one world. The operator signs it; files are addressed by content.
package struct Release: Hashable, Sendable {
  package struct File: Hashable, Sendable {
    package let path: String
    package let size: Int
    package let address: Digest

    package init(path: String, size: Int, address: Digest) {
      (self.path, self.size, self.address) = (path, size, address)
    }
  }

  package static let fileLimit: Int = TreeListing.fileLimit
  /// A map-server with debug information has up to 200 MB.
  package static let fileSizeLimit: Int = 512 << 20
  package static let totalSizeLimit: Int = 2 << 30
  /// Each reload pauses a map-server, so a larger change replaces it instead.
  package static let reloadLimit: Int = 32

  package var network: NetworkID
  /// The version of the world that was published with it.
  package var version: UInt64
  /// The release that a rollback restores; 0: none.
  package var previous: UInt64 = 0
  /// The digest of the game rules, as in the world.
  package var rules: Digest
  /// A template with the rules `base` reaches this release by reloading the files `reloads`, unless that is empty.
  /// So does a map-server with players, if they are scripts and texts.
  package var base: Digest
  package var reloads: [String] = []
  /// Sorted by the bytes of their paths.
  package var files: [File]

  package init(network: NetworkID, version: UInt64, rules: Digest, files: [File]) {
    (self.network, self.version, self.rules, base) = (network, version, rules, rules)
    self.files = files.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
  }

  package subscript(path: String) -> File? { files.first { $0.path == path } }

  /// The scripts among `reloads`.
  package var reloadedScripts: [String] { reloads.filter { ReloadableDatabase(path: $0) == nil } }
  /// The names of the databases that read the other files.
  package var reloadedDatabases: [String] { ReloadableDatabase.names(reading: reloads) }

  /// Turns `base` into its stored form, and back. A node that assigns the paths in `reloads` to other databases finds a
  /// base that no map-server has, and replaces its map-servers.
  private func masked(_ digest: Digest) -> Digest {
    let lines: [String] = reloads.compactMap { path in ReloadableDatabase(path: path).map { "\($0.rawValue) \(path)\n" }
    }
    guard !lines.isEmpty else { return digest }
    let mask: [UInt8] = Digest(ofFile: Array(lines.joined().utf8)).withBytes { [UInt8]($0) }
    var bytes: [UInt8] = digest.withBytes { [UInt8]($0) }
    for index in bytes.indices { bytes[index] ^= mask[index] }
    guard let result = bytes.withUnsafeBytes({ Digest(bytes: $0) }) else { preconditionFailure("the size is the same") }
    return result
  }

  /// Why no host would accept it.
  package var flaw: String? {
    if files.count > Release.fileLimit { return "there are more than \(Release.fileLimit) files" }
    if let file = files.first(where: { ReleasePath.kind(of: $0.path) == nil }) {
      return "\(file.path) is not a path for the game's files"
    }
    if let file = files.first(where: { !(0...Release.fileSizeLimit).contains($0.size) }) {
      return "\(file.path) is larger than \(Release.fileSizeLimit >> 20) MiB"
    }
    if files.reduce(0, { $0 + $1.size }) > Release.totalSizeLimit {
      return "the files are larger than \(Release.totalSizeLimit >> 30) GiB together"
    }
    if !zip(files, files.dropFirst()).allSatisfy({ $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }) {
      return "a path is listed twice or out of order"
    }
    let areRules = reloads.allSatisfy { ReleasePath.kind(of: $0) == .rule && self[$0] != nil }
    return reloads.count <= Release.reloadLimit && areRules ? nil : "a file to reload is not among the files"
  }

  package var body: [UInt8] {
    precondition(flaw == nil)
    let bound = files.reduce(128 + reloads.count * 256) { $0 + 48 + $1.path.utf8.count }
    return written(bound) { writer in
      writer.u64(network.rawValue)
      writer.u64(version)
      writer.u64(previous)
      writer.digest(rules)
      writer.digest(masked(base))
      writer.varint(UInt64(reloads.count))
      for path in reloads { writer.text(path) }
      writer.varint(UInt64(files.count))
      for file in files {
        writer.text(file.path)
        writer.varint(UInt64(file.size))
        writer.digest(file.address)
      }
    }
  }

  package init(body: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(body)
    (network, version, previous) = (NetworkID(rawValue: try reader.u64()), try reader.u64(), try reader.u64())
    (rules, base, files) = (try reader.digest(), try reader.digest(), [])
    for _ in 0..<(try reader.count(atMost: Release.reloadLimit)) {
      reloads.append(try reader.text(atMost: TreeListing.pathLimit))
    }
    for _ in 0..<(try reader.count(atMost: Release.fileLimit)) {
      files.append(
        File(
          path: try reader.text(atMost: TreeListing.pathLimit), size: try reader.count(atMost: Release.fileSizeLimit),
          address: try reader.digest()))
    }
    try reader.expectEnd()
    base = masked(base)
    guard flaw == nil else { throw .invalid }
  }
}

extension Digest {
  package init(ofFile content: [UInt8]) { self = content.withUnsafeBytes { Digest(of: $0) } }
}
