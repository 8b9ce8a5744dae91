import MeshNode
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// Runs the real services of several hosts in virtual time. A run has some rounds of commands under faults. After each,
/// the faults end, and the hosts must come to agree with each other and with what the commands have reported.
///
/// The services, their messages and their files are real. Links, the choice of the bridge, the spread of
/// worlds and the game are models.
final class ServiceWorld {
  /// The first ones may be home. Each mesh also has a volunteer with a door, and one without.
  private static let layouts = [
    (homes: 3, others: 0), (homes: 3, others: 0), (homes: 3, others: 1), (homes: 1, others: 1),
  ]

  let time: Timeline
  let planted: ServiceBugs
  let network: TestNetwork
  let machines: [SimulatedMachine]
  let links: SimulatedLinks
  let home: SimulatedHome
  let game: SimulatedGame
  /// How often each thing has happened that a test wants to have seen.
  var counts: [String: Int] = [:]
  /// In memory, so that a sync costs nothing.
  let folder = ScratchFolder(in: "/dev/shm")
  /// Services do not own their shell, and pending work may outlast a crash.
  private var lives: [SimulatedNode] = []

  init(seed: UInt64, planted: ServiceBugs = []) throws {
    self.planted = planted
    let time = Timeline(seed: seed)
    let network = try TestNetwork(seed: seed)
    let layout = time.pick(ServiceWorld.layouts)
    var hosts = [(Roles, UInt8)](repeating: ([.host, .door, .bridge, .home], 0), count: layout.homes)
    for _ in 0..<layout.others { hosts.append(([.host, .door], 0)) }
    hosts += [([.host, .door], 1), (.host, 1)]
    let root = folder.path
    machines = try hosts.enumerated().map { index, host in
      try SimulatedMachine(index, roles: host.0, trustClass: host.1, in: network, under: root, time)
    }
    for machine in machines {
      for name in ["map", "inter"] { folder.write("\(machine.name)/rathena/conf/\(name)_athena.conf", "") }
      for other in machines { _ = machine.identity.roster.adopt(other.identity.first) }
    }
    self.time = time
    self.network = network
    links = SimulatedLinks(machines, time)
    home = SimulatedHome(machines, links, time)
    game = SimulatedGame(machines, links, home, time)
  }

  /// Breaks the reference cycles.
  deinit {
    time.clear()
    for node in lives { node.services = nil }
  }

  var nodes: [SimulatedNode] { machines.compactMap(\.node) }
  var operators: [SimulatedMachine] { machines.filter(\.isOperators) }

  /// - Parameter only: leaves out the other commands, so that a planted bug shows sooner.
  func run(only: (any Activity.Type)? = nil) throws {
    let stops = StopCommands(self)
    let all: [any Activity] = [try SettingCommands(self), stops, BackupCommands(self), DeployCommands(self)]
    func isChosen(_ activity: any Activity) -> Bool { only.map { $0 == type(of: activity) } ?? true }
    let activities = all.filter(isChosen)
    let faults = ServiceFaults(self)
    try bootAll()
    advance()
    for _ in 0..<3 {
      for _ in 0..<6 {
        time.run(for: time.span(1_000...3_000))
        try bootAll(withChance: 0.3)
        faults.strikeAroundCommand()
        try time.pick((all + [stops]).filter(isChosen)).command()
        faults.strikeAfterCommand()
        try stops.checkRest()
      }
      faults.end()
      try bootAll()
      try settle(activities)
    }
    try stops.stopAndStart()
    counts["change of home"] = home.changes - 1
  }

  func crash(_ machine: SimulatedMachine) {
    guard let node = machine.node.take() else { return }
    node.loop.end()
    time.note("\(machine.name) crashes")
    counts["crash", default: 0] += 1
  }

  private func bootAll(withChance chance: Double = 1) throws {
    for machine in machines where machine.node == nil && time.chance.happens(chance) {
      time.note("\(machine.name) starts")
      let node = try SimulatedNode(on: machine, in: self)
      lives.append(node)
      machine.node = node
      node.start()
    }
  }

  private func advance() {
    links.advance()
    home.advance()
    game.advance()
    SimulatedWorlds(world: self).advance()
    time.after(250...250) { [unowned self] in advance() }
  }

  /// The first seconds let lost links end. The bridge repeats its settings to a volunteer once a minute at least.
  private func settle(_ activities: [any Activity]) throws {
    time.note("the faults end")
    time.run(forSeconds: 10)
    func check() throws {
      try checkBooks()
      for activity in activities { try activity.checkSettled() }
    }
    for _ in 0..<60 {
      do {
        return try check()
      } catch let violation as Violation where violation.kind != .falseDeploy && violation.kind != .falseStop {
        time.run(forSeconds: 3)
      }
    }
    try check()
  }

  private func checkBooks() throws {
    let keepers = operators.compactMap(\.node)
    for node in keepers.dropFirst() {
      let entries = Set(node.book.entries(under: "")).symmetricDifference(keepers[0].book.entries(under: ""))
      let keys = Set(entries.map(\.key)).sorted() + (node.aliasSecret == keepers[0].aliasSecret ? [] : ["the door"])
      guard keys.isEmpty else { throw Violation(.differentBooks, "\(node.machine.name) differs in \(keys)") }
    }
  }
}

/// One subject of the world: its commands, and what they promise.
protocol Activity {
  /// Gives one command, waits for its end, and checks what it reports.
  func command() throws
  /// Must pass some time after the faults have ended.
  func checkSettled() throws
}

struct Violation: Error, CustomStringConvertible {
  enum Kind {
    case differentBooks, differentSettings, differentPhases, differentFiles
    /// These reports of a command are not true.
    case falseSetting, falseStatus, falseStop, falseStart, falseBackup, falseDeploy
    /// The last backup has too few intact copies.
    case missingCopy
    /// A volunteer has a setting that it must not get.
    case leak
    /// A command fails in a mesh without faults.
    case stuck
  }

  let kind: Kind
  let detail: String

  init(_ kind: Kind, _ detail: String) {
    self.kind = kind
    self.detail = detail
  }

  var description: String { "\(kind): \(detail)" }
}
