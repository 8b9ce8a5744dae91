import Glibc
import MeshLab

/// A part of the game that stops while players buy. The raw values name the tests.
enum Stop: String, CaseIterable {
  case homeFrozen = "home.frozen"
  case homeKilled = "home.killed"
  /// Its standby too.
  case shardFrozen = "shard.frozen"
  case shardKilled = "shard.killed"
  case shardMoved = "shard.moved"
  case databaseFrozen = "database.frozen"
  case databaseStopped = "database.stopped"
  /// The shard's node and map-servers. Such a host then gets no shard for a minute.
  case hostFrozen = "host.frozen"

  /// Whether the test decides how long it lasts.
  var hasLength: Bool { self != .shardKilled && self != .shardMoved }

  /// Home then gets no shard for minutes, which would delay the recovery from later stops.
  var isOfHome: Bool { self == .homeFrozen || self == .homeKilled }

  /// What the servers may correctly report.
  var lines: [KnownLine] {
    switch self {
    case .shardKilled, .shardMoved: []
    case .shardFrozen, .hostFrozen: [.finalStateUnsent]
    case .homeFrozen, .homeKilled, .databaseFrozen: [.bridgeLost, .finalStateUnsent]
    case .databaseStopped: [.bridgeLost, .databaseUnreachable, .startWithoutDatabase]
    }
  }

  /// Returns when the part runs again.
  ///
  /// - Parameters:
  ///   - shard: one that home does not serve.
  ///   - pause: runs during a stop that has a length.
  func play(in mesh: Mesh, on shard: String, meanwhile pause: () throws -> Void) throws {
    func freeze(_ process: pid_t?) throws {
      guard let process else { throw LabError("the process to freeze does not run") }
      kill(process, SIGSTOP)
      defer { kill(process, SIGCONT) }
      try pause()
    }
    if isOfHome {
      mesh.distrusted = mesh.home
      try mesh.unpin(ShardLayout.townNames[0])
    }
    switch self {
    case .homeFrozen: try freeze(mesh.home.node)
    case .homeKilled:
      guard let node = mesh.home.node else { throw LabError("home has no node") }
      kill(node, SIGKILL)
      try pause()
      try mesh.home.startNode()
    case .shardFrozen: try mesh.whileFrozen(shard, pause)
    case .shardKilled:
      let process: pid_t = try mesh.mapServer(of: shard)
      kill(process, SIGKILL)
      try mesh.wait(for: "a successor for \(shard)") { (try? mesh.mapServer(of: shard)).map { $0 != process } ?? false }
    case .shardMoved: try mesh.move(shard)
    case .databaseFrozen: try freeze(mesh.rathena.databaseProcess)
    case .databaseStopped:
      try mesh.rathena.stopDatabase()
      try pause()
      try mesh.rathena.startDatabase()
    case .hostFrozen:
      guard let owner = mesh.serving(shard) else { throw LabError("no host serves \(shard)") }
      let resume: () -> Void = owner.machine.freeze()
      defer { resume() }
      try pause()
    }
  }
}
