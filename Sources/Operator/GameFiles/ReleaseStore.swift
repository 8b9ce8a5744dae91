package import Control
import Glibc
package import Hashing
import KeyStore
import RathenaTree
import SystemPackage
package import Wire
import WorldData

/// Releases and their files on a node's disk. All methods block.
///
/// ```
/// data/game-files/       0700
///   7.release            the signed list of a version
///   objects/ADDRESS      the content of a file
///   installed            the version in this host's tree
///   *.analysis           at home, the cached analyses of the tree's files
///   staging/             the rules of one release, as links to objects
///   live/ live-version   at home, the `DeployedTree` and its release
/// ```
package struct ReleaseStore: Sendable {
  package static let releasesKept: Int = 10
  private static let suffix: String = ".release"

  package let folder: String
  private let network: NetworkID
  private let verify: SignedRelease.Verification

  package init(dataFolder: String, network: NetworkID, verify: @escaping SignedRelease.Verification) {
    (folder, self.network, self.verify) = (ReleaseStore.folder(in: dataFolder), network, verify)
  }

  package static func folder(in dataFolder: String) -> String { dataFolder + "/game-files" }

  package func create() throws(Fault) {
    for path in [folder, folder + "/objects"] { try PrivateFile.makeFolder(path) }
  }

  // MARK: Releases

  /// Newest first.
  package func versions() -> [UInt64] {
    ((try? FolderWalk.names(in: folder)) ?? []).filter { $0.hasSuffix(ReleaseStore.suffix) }
      .compactMap { UInt64($0.dropLast(ReleaseStore.suffix.count)) }.sorted(by: >)
  }

  package func release(_ version: UInt64) throws(Fault) -> SignedRelease? {
    try TreePath.content(path(of: version), in: ".", limit: SignedRelease.sizeLimit).map(verified)
  }

  /// The newest release with these rules, up to the version of their world. Damaged ones count as missing.
  package func release(forWorld version: UInt64, rules: Digest) -> SignedRelease? {
    for stored in versions() where stored <= version {
      if let found = try? release(stored), found.release.rules == rules { return found }
    }
    return nil
  }

  package func verified(_ bytes: [UInt8]) throws(Fault) -> SignedRelease {
    try SignedRelease(bytes, of: network, verify: verify)
  }

  package func add(_ signed: SignedRelease) throws(Fault) {
    try PrivateFile.replace(path(of: signed.release.version), with: signed.bytes)
  }

  /// Forgets all but the newest releases, and the files that only those had.
  package func prune() throws(Fault) {
    let all = versions()
    guard all.count > ReleaseStore.releasesKept else { return }
    for version in all.dropFirst(ReleaseStore.releasesKept) { unlink(path(of: version)) }
    let kept = Set(all.flatMap { (try? release($0))?.release.files.map(\.address) ?? [] })
    for name in try FolderWalk.names(in: folder + "/objects") where Digest(hex: name).map(kept.contains) != true {
      unlink("\(folder)/objects/\(name)")
    }
  }

  private func path(of version: UInt64) -> String { "\(folder)/\(version)\(ReleaseStore.suffix)" }

  // MARK: Objects

  package func path(of address: Digest) -> String { "\(folder)/objects/\(address.hex)" }

  package func has(_ file: Release.File) -> Bool {
    var status = stat()
    return stat(path(of: file.address), &status) == 0 && status.st_size == file.size
  }

  /// Not synced, because every use verifies the content.
  package func add(_ content: [UInt8], as file: Release.File) throws(Fault) {
    try content.withUnsafeBytes { bytes in
      Result { () throws(Fault) in
        try PrivateFile.write(path(of: file.address), bytes, replacing: .always, isDurable: false)
      }
    }.get()
  }

  /// Removes a damaged object, so that it is fetched or stored again.
  package func content(of file: Release.File) throws(Fault) -> [UInt8] {
    let path = path(of: file.address)
    if let content = try TreePath.content(path, in: ".", limit: Release.fileSizeLimit),
      Digest(ofFile: content) == file.address
    {
      return content
    }
    unlink(path)
    throw Fault(.releaseRefused, ["reason": "the stored copy of \(file.path) is missing or damaged"], at: path)
  }

  /// Gives the objects their paths in a folder, where these are free. Their content is not verified.
  func link(_ files: [Release.File], into root: String) throws(Fault) {
    var folders: Set<String> = []
    for file in files {
      let place: String = "\(root)/\(file.path)"
      let parent: String = PrivateFile.folder(of: place)
      if folders.insert(parent).inserted { try PrivateFile.makeFolder(parent) }
      guard Glibc.link(path(of: file.address), place) != 0, errno != EEXIST else { continue }
      let fault: Fault = .unwritable(place)
      _ = try content(of: file)
      throw fault
    }
  }

  /// `nil` unless the object has all of these bytes.
  func read(_ piece: FilePiece) -> [UInt8]? {
    let bytes = try? FileDescriptor.reading(path(of: piece.address), .noFollow) {
      try $0.bytes(upTo: piece.count, at: piece.offset)
    }
    return bytes?.count == piece.count ? bytes : nil
  }

  // MARK: The host's tree

  /// 0 before the first installation.
  package func installedVersion() -> UInt64 {
    (try? TreePath.content("installed", in: folder, limit: 32)).flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
      ?? 0
  }

  func setInstalledVersion(_ version: UInt64) throws(Fault) {
    try PrivateFile.replace(folder + "/installed", with: Array("\(version)".utf8))
  }
}
