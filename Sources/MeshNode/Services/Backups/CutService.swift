import Configuration
import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// At the bridge, makes the cuts that `mesh-ctl backup` asks for, and collects their map state into a file.
final class CutService: Service {
  private enum Phase {
    case beginning(ControlConnection)
    case ready(ControlConnection)
    case ending(ControlConnection, collects: Bool)
    case collecting(ControlConnection, RecordCollection)
    case writing
  }

  unowned let shell: Shell
  private let disk: Lane
  private var cut: UInt64 = 0
  private var phase: Phase?
  /// Monotonic.
  private var hold: (start: UInt64, end: UInt64) = (0, 0)

  init(_ shell: Shell) { (self.shell, disk) = (shell, shell.loop.lane(atOnce: 1, waiting: 1)) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch (request, phase) {
    case (is BeginCutRequest, nil):
      guard shell.isActiveBridge else { throw CutFailure.unlinked.fault }
      (cut, phase) = (max(cut + 1, loop.now.wall / 1_000_000), .beginning(connection))
      gather(.rathena(.beginCut(cut)))
    case (is BeginCutRequest, _): throw CutFailure.underWay.fault
    case (let request as EndCutRequest, .ready) where request.cut == cut:
      phase = .ending(connection, collects: request.collects)
      gather(.rathena(.endCut(cut)))
    case (is EndCutRequest, _): throw CutFailure.tooSlow.fault
    default: return nil
    }
    return .later
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.bridge(.cut(cut, let event))): follow(event)
    case .rathena(.bridge(.request(.records, let host, let bytes))):
      guard case .collecting(_, let collection) = phase else { return }
      collection.receive(bytes, from: host)
      finishCollecting()
    default: break
    }
  }

  func tick(_ count: UInt64) {
    switch phase {
    case .ready(let connection) where !connection.isOpen: gather(.rathena(.endCut(cut)))
    case .collecting(let connection, _) where !connection.isOpen: phase = nil
    case .collecting(_, let collection):
      collection.tick()
      finishCollecting()
    default: break
    }
  }

  private var worldShards: [WorldShard] { activeWorld()?.world.shards ?? [] }
  private var holdSeconds: Double { Double(hold.end &- hold.start) / 1e9 }

  private func follow(_ event: CutEvent) {
    switch (event, phase) {
    case (.began, _): hold.start = loop.now.monotonic
    case (.ready(let shards, let hasMailInFlight), .beginning(let connection)):
      phase = .ready(connection)
      let isComplete = !hasMailInFlight && worldShards.allSatisfy { shards.contains($0.id) }
      connection.send(CutReply(cut: cut, isComplete: isComplete).line())
    case (.ended(.failure(let failure)), .beginning(let connection)),
      (.ended(.failure(let failure)), .ending(let connection, _)):
      phase = nil
      connection.send(failure.fault.line())
    case (.ended(.success(let content)), .ending(let connection, let collects)):
      (hold.end, phase) = (loop.now.monotonic, nil)
      guard collects else { return connection.send(CutStateReply(holdSeconds: holdSeconds).line()) }
      let collection = RecordCollection(content, of: cut) { [unowned self] question, host in
        gather(.rathena(.reply(topic: .records, to: host, question.bytes)))
      }
      phase = .collecting(connection, collection)
      finishCollecting()
    case (.ended, _): phase = nil
    case (.ready, _): break
    }
  }

  private func finishCollecting() {
    guard case .collecting(let connection, let collection) = phase, let collected = collection.result else { return }
    phase = .writing
    let (path, own) = (settings.node.dataDirectory + "/backup-state", identity.host)
    let shards = worldShards.map { (id: $0.id, name: $0.name.text) }
    var reply = CutStateReply(holdSeconds: holdSeconds)
    (reply.file, reply.variables) = (path, collected.content.variableCount)
    if collected.content.keptOwners > 0 { reply.keptOwners = collected.content.keptOwners }
    let write: @Sendable () throws(UVError) -> [SavedShard] = { () throws(UVError) in
      let game = collected.game
      try Files.replace(path, with: game.bytes)
      return shards.map { collected.describe($0.id, named: $0.name, in: game, home: own) }
    }
    disk.run({ Result(catching: write) }) { [weak self] result in
      self?.phase = nil
      switch result {
      case .success(let shards):
        reply.shards = shards
        connection.send(reply.line())
      case .failure(let error):
        connection.send(Fault(.cannotWrite, ["file": path, "reason": error.message], at: path).line())
      case nil: break
      }
    }
  }
}

extension CutFailure {
  fileprivate var fault: Fault {
    let reason =
      switch self {
      case .underWay: "another backup is being made"
      case .unlinked: "this host is not the serving bridge, or has no link to the char-server"
      case .tooSlow: "the char-server or the database was too slow, so saves went on"
      }
    return Fault(.backupFailed, ["reason": reason])
  }
}
