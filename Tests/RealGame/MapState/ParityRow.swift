import MeshLab

/// What happens to the mesh between a scene's preparation and its rows. The single map-server is never disturbed.
enum Disturbance: String, CaseIterable {
  /// First, because a planned move records more than a crash can rely on.
  case kill
  case move
  case killHost = "kill-host"
  case newWorld = "new-world"
  /// Last, because it ends all sessions.
  case restart
  /// The host with all players' door is drained, or its node is stopped. The shard stays on another host.
  case drainDoor = "drain-door"
  case stopDoor = "stop-door"
  /// The same host also has the shard, so players change doors during a planned move, or during a failover.
  case drainOwner = "drain-owner"
  case killDrained = "kill-drained"

  /// These are played on a mesh of their own, in which every host is a door.
  static let ofDoors: Set<Disturbance> = [.drainDoor, .stopDoor, .drainOwner, .killDrained]
  static let ofShards: Set<Disturbance> = Set(allCases).subtracting(ofDoors)
  /// These need no second host. On the bench, a move is the planned stop and a restore.
  static let ofBench: Set<Disturbance> = [.kill, .move]
  /// Over within seconds, so that a short timer is still running afterwards.
  static let brief: Set<Disturbance> = [.move, .kill, .killHost]
  static let keepingSessions: Set<Disturbance> = brief.union([.newWorld]).union(ofDoors)
  static let orderly: Set<Disturbance> = [.move, .newWorld, .restart, .drainDoor, .stopDoor, .drainOwner]
}

/// One thing that must be the same on a single map-server and on the mesh.
struct ParityRow {
  typealias Text = () throws -> String
  typealias Number = () throws -> Double

  enum Probe {
    /// Read after the disturbance. Both servers must give the same text.
    case text(Text)
    /// Read after the disturbance. The servers may differ by the tolerance.
    case number(tolerance: Double, unit: String, Number)
    /// For random values: read before and after the disturbance, and unchanged on both servers.
    case kept(Text)
    /// The same for a number. Its change on the two servers may differ by the tolerance.
    case steady(tolerance: Double, unit: String, Number)
    /// For effects of the disturbance itself, which the single map-server cannot show.
    case expected(String, Text)
  }

  let name: String
  let title: String
  let disturbances: Set<Disturbance>
  /// The probe waits for a timer, so it runs after all others.
  let waits: Bool
  let probe: Probe

  init(
    _ name: String, _ title: String, after disturbances: Set<Disturbance> = Set(Disturbance.allCases),
    waits: Bool = false, _ probe: Probe
  ) {
    (self.name, self.title, self.disturbances, self.waits, self.probe) = (name, title, disturbances, waits, probe)
  }

  /// Takes the reading before the disturbance, if the probe has one. The returned closure completes the observation.
  func begin(isReference: Bool) -> () -> ParityValue {
    switch probe {
    case .text(let read): return { ParityValue { .text(try read()) } }
    case .number(let tolerance, let unit, let read):
      return { ParityValue { .number(try read(), tolerance: tolerance, unit: unit) } }
    case .kept(let read):
      let before = Result(catching: read)
      return { ParityValue { .change(from: try before.get(), to: try read()) } }
    case .steady(let tolerance, let unit, let read):
      let before = Result(catching: read)
      return { ParityValue { .number(try read() - before.get(), tolerance: tolerance, unit: unit) } }
    case .expected(let text, let read): return { ParityValue { .text(isReference ? text : try read()) } }
    }
  }
}

/// What one server gave for a row.
enum ParityValue: CustomStringConvertible {
  case text(String)
  case number(Double, tolerance: Double, unit: String)
  case change(from: String, to: String)
  case failure(String)

  init(_ read: () throws -> ParityValue) {
    do { self = try read() } catch { self = .failure("\(error)") }
  }

  /// Two failures or two changes do not match: such a row would check nothing.
  func matches(_ other: ParityValue) -> Bool {
    switch (self, other) {
    case (.text(let left), .text(let right)): left == right
    case (.number(let left, let tolerance, _), .number(let right, _, _)): abs(left - right) <= tolerance
    case (.change(let first, let second), .change(let third, let fourth)): first == second && third == fourth
    default: false
    }
  }

  var description: String {
    switch self {
    case .text(let text): text
    case .number(let value, let tolerance, let unit):
      "\(value < 0 ? "-" : "")\(abs(value).shown) \(unit) (±\(tolerance.shown))"
    case .change(let before, let after): before == after ? "kept: \(after)" : "was \(before), is \(after)"
    case .failure(let reason): "failed: \(reason)"
    }
  }
}

/// A row on both servers.
struct ParityResult {
  let name: String
  let title: String
  let single: ParityValue
  let mesh: ParityValue

  func record(in game: Game, tolerating lines: [KnownLine] = []) {
    let text = "\(title): the single map-server gives `\(single)`, the mesh `\(mesh)`"
    Report.note("\(name): \(text)")
    // The tree lacks what the row needs, or has other rules.
    if case .failure(let reason) = single { return game.skip(name, because: "on the single map-server: \(reason)") }
    game.record(name, problems: single.matches(mesh) ? [] : [text], tolerating: lines)
  }
}
