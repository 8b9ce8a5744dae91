import Control
import EventLoop
import Hashing
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// Worlds at the control socket.
final class WorldService: Service {
  unowned let shell: Shell
  private let voters: VoterService
  private let deploy: DeployService
  private var worldRequests: [UInt64: (WorldOutcome) -> Void] = [:]
  private var lastWorldRequest: UInt64 = 0

  init(_ shell: Shell, voters: VoterService, deploy: DeployService) {
    self.shell = shell
    self.voters = voters
    self.deploy = deploy
  }

  func replied(_ reply: WorldOutcome, to request: UInt64) { worldRequests.removeValue(forKey: request)?(reply) }

  /// Requests that wait; each is one operator's command.
  static let worldRequestLimit = 16

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case is WorldRequest:
      let voter = WorldVoter(host: identity.host, store: shell.shards.store)
      var reply = WorldReply(shell.worlds, voter: voter, now: loop.now)
      // `deploy` gives up on a world that waits, but this one's files are on their way.
      if deploy.isCopying, !reply.versions.isEmpty { reply.versions[0].waits = nil }
      if reply.active == nil { reply.suggestedVoters = voters.suggestedVoters }
      return .line(reply.line())
    case let request as WorldDocumentRequest:
      let version: UInt64 = request.version
      guard let document = shell.worlds.store[version: version] else {
        throw Fault(.worldUnknown, ["version": "\(version)"])
      }
      return .line(WorldDocumentReply(version: version, document: document.bytes).line())
    case let request as WorldActivateRequest:
      return try askWorlds(.activate(request.version), version: request.version, for: connection)
    case let request as WorldPublishRequest: return try publish(request.file, for: connection)
    default: return nil
    }
  }

  /// Read, examined, its maps written, and then taken: each step only after the one before.
  private func publish(_ file: String, for connection: ControlConnection) throws(Fault) -> ControlAnswer {
    let begun = shell.worldDisk.read(file, askedBy: connection.user) { [weak self] result in
      guard let self else { return }
      switch result {
      case .failure(let fault): connection.send(fault.line())
      case .success(let bundle):
        self.prepare(bundle, for: connection)
      }
    }
    guard begun else { throw busy }
    return .later
  }

  private var busy: Fault { Fault(.badRequest, ["reason": "this node is busy with other worlds; ask again"]) }

  private func prepare(_ bundle: WorldBundle, for connection: ControlConnection) {
    let version = bundle.document.mark.version
    let asked = askWorlds(.prepare(bundle.document.bytes)) { [weak self] reply in
      guard let self else { return }
      guard case .prepared = reply else { return self.send(reply, version: version, to: connection) }
      let begun = self.shell.worldDisk.keep(bundle.objects) { fault in
        if let fault { return connection.send(fault.line()) }
        let command = WorldCommand.publish(bundle.document.bytes, objects: bundle.objects.map(\.address))
        let asked = self.askWorlds(command) { self.send($0, version: version, to: connection) }
        if !asked { connection.send(self.busy.line()) }
      }
      if !begun { connection.send(self.busy.line()) }
    }
    if !asked { connection.send(busy.line()) }
  }

  private func askWorlds(
    _ command: WorldCommand, version: UInt64, for connection: ControlConnection
  ) throws(Fault) -> ControlAnswer {
    let asked = askWorlds(command) { [weak self] in self?.send($0, version: version, to: connection) }
    guard asked else { throw busy }
    return .later
  }

  private func askWorlds(_ command: WorldCommand, then done: @escaping (WorldOutcome) -> Void) -> Bool {
    guard worldRequests.count < WorldService.worldRequestLimit else { return false }
    lastWorldRequest &+= 1
    worldRequests[lastWorldRequest] = done
    shell.give(.world(.command(command, request: lastWorldRequest)))
    return true
  }

  private func send(_ reply: WorldOutcome, version: UInt64, to connection: ControlConnection) {
    let at = Timestamp(nanoseconds: loop.now.wall)
    switch reply {
    case .prepared(let mark):
      connection.send(
        WorldChangeReply(
          at: at, version: mark.version, root: mark.root.hex, state: .incomplete, missing: 0
        ).line())
    case .published(let mark, let missing):
      let isActive = shell.worlds.store.state.active == mark
      connection.send(
        WorldChangeReply(
          at: at, version: mark.version, root: mark.root.hex,
          state: isActive ? .active : missing == 0 ? .complete : .incomplete, missing: missing
        ).line())
    case .activated(let mark):
      connection.send(
        WorldChangeReply(at: at, version: mark.version, root: mark.root.hex, state: .active, missing: 0).line())
    case .refused(let refusal):
      let maps = shell.worlds.store[version: version]?.world.maps.count ?? 0
      connection.send(refusal.fault(version: version, network: identity.network.name, maps: maps).line())
    case .storeFailed:
      connection.send(
        Fault(.stateNotWritten, ["file": shell.worldDisk.files.folder, "reason": "the write failed"]).line())
    }
  }
}
