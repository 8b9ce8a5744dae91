package import Control
package import Hashing

/// Brings the release of one world and its missing files into a host's store, one question at a time. Blocks.
package struct ReleaseFetch: Sendable {
  private enum Stage {
    case finding
    case list(FileDownload)
    case files(FileDownload, SignedRelease)
  }

  package let world: UInt64
  private let rules: Digest
  private let installer: ReleaseInstaller
  private var stage: Stage = .finding

  package init(world: UInt64, rules: Digest, for installer: ReleaseInstaller) {
    (self.world, self.rules, self.installer) = (world, rules, installer)
  }

  package var progress: (fetched: Int, wanted: Int) {
    if case .files(let download, _) = stage { (download.fetchedBytes, download.wantedBytes) } else { (0, 0) }
  }

  /// Set once everything is in the store.
  package var complete: Release? {
    if case .files(let download, let signed) = stage, download.nextPieces.isEmpty { signed.release } else { nil }
  }

  package func question(number: UInt32) -> FileMessage {
    switch stage {
    case .finding: .wantRelease(number: number, world: world, rules: rules)
    case .list(let download), .files(let download, _): .wantPieces(number: number, download.nextPieces)
    }
  }

  /// Uses a release of this very version that is stored already, so that a restart needs no bridge.
  package mutating func resume() throws(Fault) {
    guard let signed = try? installer.store.release(world), signed.release.rules == rules else { return }
    try begin(signed)
  }

  package mutating func take(_ answer: FileMessage) throws(Fault) {
    switch (stage, answer) {
    case (.finding, .release(_, let address, let size)):
      stage = .list(FileDownload([Release.File(path: "the list of files", size: size, address: address)]))
    case (.finding, _):
      throw Fault(.releaseRefused, ["reason": "the bridge has none for world \(world); run `mesh-ctl deploy` at home"])
    case (.list(var download), .pieces(_, let content)):
      let arrived = try download.take(content)
      stage = .list(download)
      if let list = arrived.first { try begin(installer.store.verified(list.content)) }
    case (.files(var download, let signed), .pieces(_, let content)):
      for (file, bytes) in try download.take(content) { try installer.store.add(bytes, as: file) }
      stage = .files(download, signed)
    default: throw Fault(.releaseRefused, ["reason": "the bridge lacks some of them; run `mesh-ctl deploy` at home"])
    }
  }

  private mutating func begin(_ signed: SignedRelease) throws(Fault) {
    let (release, store) = (signed.release, installer.store)
    // An older release with the same rules could bring back an older program.
    guard release.rules == rules, release.version >= store.installedVersion(), release.version <= world else {
      throw Fault(.releaseRefused, ["reason": "release \(release.version) does not belong to world \(world)"])
    }
    try store.create()
    try store.add(signed)
    stage = .files(FileDownload(try installer.missingFiles(of: release)), signed)
  }
}
