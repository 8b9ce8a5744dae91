import Backups
import Control
import GameFiles
import KeyStore
import MeshNode
import Messenger
import NodeRuntime
import SecureChannel
import Testing
import Wire

/// `mesh-ctl backup` and `backup status`, and disks that damage or lose the last backup.
final class BackupCommands: Activity {
  private unowned let world: ServiceWorld
  /// Of the last backup that the command has reported.
  private var reported: Timestamp?

  init(_ world: ServiceWorld) { self.world = world }

  func command() throws {
    if world.time.chance.happens(0.5), try damage() { return }
    let machine = world.time.pick(world.operators)
    world.time.note("backup at \(machine.name)")
    let result: Result<BackupStatusReply, Fault> = SimulatedClient.ask(BackupNowRequest(), at: machine, in: world)
    guard case .success(let reply) = result, let made = reply.lastAttempt, made.path != nil else { return }
    reported = made.at
    world.counts["backup", default: 0] += 1
    try requireIntact(made)
  }

  func checkSettled() throws {
    for machine in world.operators {
      let reply: BackupStatusReply = try SimulatedClient.ask(BackupStatusRequest(), at: machine, in: world).get()
      if let reported, reply.lastBackup.map({ $0.at >= reported }) != true {
        throw Violation(.falseBackup, "\(machine.name) does not know the last backup")
      }
      guard let last = reply.lastBackup else { continue }
      let kept = [last] + (reply.copies ?? []).filter { $0.at == last.at && $0.path != nil }
      let sound = kept.filter { result in !(reply.flaws ?? []).contains { $0.path == result.path } }
      // All hosts have the same book, so one look at the disks is enough.
      if machine === world.operators[0] { for result in sound { try requireIntact(result) } }
      guard sound.count == kept.count, kept.count >= min(3, world.operators.count) else {
        throw Violation(.missingCopy, "\(machine.name) lists \(kept.count) and \(reply.flaws?.map(\.text) ?? [])")
      }
    }
  }

  private func requireIntact(_ result: BackupResult) throws {
    let machine = world.machines.first { $0.name == result.host?.name }
    guard let path = result.path, let machine, path.hasPrefix(machine.folder + "/"), isIntact(path) else {
      throw Violation(.falseBackup, "\(result.path ?? "?") is listed, but not intact")
    }
  }

  private func isIntact(_ folder: String) -> Bool { (try? Backup(at: folder).verify()) != nil }

  /// Leaves another host with an intact copy.
  private func damage() throws -> Bool {
    let all = world.operators.flatMap { $0.shelf.managed }
    let newest = all.map(\.manifest.at).max()
    let intact = all.filter { $0.manifest.at == newest && isIntact($0.folder) }
    guard intact.count > 1 else { return false }
    let backup = world.time.pick(intact)
    if world.time.chance.happens(0.5) {
      world.time.note("\(backup.folder) is lost")
      try FolderRemoval.remove(backup.folder)
    } else {
      world.time.note("\(backup.folder) is damaged")
      var content = try backup.content(of: .records)
      content[0] ^= 1
      try PrivateFile.replace(backup.path(of: .records), with: content)
    }
    world.counts["damaged backup", default: 0] += 1
    return true
  }
}

/// Stands in for `mesh-ctl backup run`. Its files are small, but one takes two pieces.
final class SimulatedBackupMaker: BackupMaker {
  private(set) var isRunning = false
  private unowned let node: SimulatedNode

  init(_ node: SimulatedNode) { self.node = node }

  var isHome: Bool { node.isActiveBridge }

  func run(isExtra: Bool, ended: @escaping (_ problem: String) -> Void) {
    isRunning = true
    node.later(1_000...2_000) { [self] in
      var path: String?
      do { path = try write() } catch { Issue.record(error) }
      let result = BackupResult(at: now, path: path, problem: nil)
      let client = SimulatedClient { [self] in
        node.later(1...20) { [self] in
          isRunning = false
          ended("the simulated command has ended")
        }
      }
      node.answer(BackupResultRequest(result, daily: true), for: client)
    }
  }

  func stop() {}

  private var now: Timestamp { Timestamp(nanoseconds: node.loop.now.wall) }

  private func write() throws -> String {
    let (shelf, network) = (node.machine.shelf, node.identity.network)
    try PrivateFile.makeFolder(shelf.folder)
    var manifest = BackupManifest(network: network.name, host: node.machine.name, at: now, settings: [:])
    manifest.origin = BackupOrigin(installation: network.installation, kind: .extra)
    let entry = #"{"host":"h","port":1,"name":"d","was_on_this_machine":true,"accounts":[],"files":[]}"#
    manifest.databases = [try #require(JSONLine.decode(BackupManifest.Database.self, from: entry.utf8))]
    let draft = try BackupDraft(manifest, on: shelf)
    let mark = Array("\(now.seconds)".utf8)
    try draft.add(mark + [UInt8](repeating: 0, count: MessengerCore.pieceSize), as: .records)
    try draft.add(mark, as: .mapState)
    for part in [BackupPart.tree, .releases, .world] { try draft.add([1, 2, 3], as: part) }
    return try draft.finish(keeping: BackupRetention(.standard)).folder
  }
}

extension SimulatedMachine {
  fileprivate var shelf: BackupShelf {
    BackupShelf("\(NodeFolder(folder).data)/\(NodeFolder.backups)", of: identity.network)
  }
}
