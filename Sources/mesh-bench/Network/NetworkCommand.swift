import ArgumentParser
import MeshLab

/// Ends with 1 when a scene goes wrong.
struct NetworkCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "network",
    abstract: "What nine players of a real rAthena notice on a network with delay, loss, NAT and outages.",
    discussion: "Needs root for network namespaces, a tree in which `make server` has run, and MariaDB of Debian.")

  @Option(help: "The folder with mesh-node, mesh-ctl and mesh-standin.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(help: "Between any two sites, in milliseconds.") var roundTrip: Double = 40
  @Option(help: "Of packets in each direction, in percent.") var loss: Double = 1
  @Option(parsing: .upToNextOption, help: ArgumentHelp("Only these scenes.", valueName: "scene"))
  var scenes: [NetworkScene] = []
  @Flag(help: "Each player uses mesh-connect, so nobody may be disconnected.") var connect: Bool = false
  @Flag(help: "Set bridge.door_choice to fixed, so that doors and owners are different hosts.") var fixedDoors: Bool =
    false
  @Flag(help: "Keep the folder with logs and data.") var keep: Bool = false

  func validate() throws {
    guard (0...1_000).contains(roundTrip) else { throw ValidationError("--round-trip is a number from 0 to 1000") }
    guard (0...20).contains(loss) else { throw ValidationError("--loss is a number from 0 to 20") }
  }

  func run() throws {
    let scratch = try Lab.scratchFolder()
    defer { Lab.removeScratch(scratch) }
    guard LabInternet.isPossible(folder: scratch) else {
      throw LabError("this needs root, /dev/net/tun, and Debian's iproute2 and nftables")
    }
    BenchInterrupt.watch()
    let internet = try LabInternet(roundTrip: roundTrip / 1_000, loss: loss / 100, folder: scratch)
    let mesh = try NetworkMesh(
      on: internet, binaries: binaries, tree: tree, hasFixedDoors: fixedDoors, keepsFolder: keep)
    defer { mesh.stop() }
    let stage = NetworkStage(mesh, try NetworkPlayers(on: internet, mesh, usesConnect: connect))
    BenchNote.say("starting the mesh ...")
    try mesh.start()
    var outcomes: [NetworkOutcome] = []
    defer { print(NetworkOutcome.table(outcomes)) }
    for scene in NetworkScene.allCases where (scenes.isEmpty || scenes.contains(scene)) && !BenchInterrupt.came {
      BenchNote.say("\(scene.rawValue) ...")
      let played = try stage.play(scene)
      for outcome in played { BenchNote.say(outcome.row) }
      outcomes += played
    }
    if !BenchInterrupt.came { outcomes += try stage.compareWithStock() }
    if outcomes.contains(where: { !$0.faults.isEmpty }) { throw ExitCode.failure }
  }
}

enum NetworkScene: String, CaseIterable, ExpressibleByArgument {
  case ping, memory, drain
  case cutHome = "cut-home"
  case killHome = "kill-home"
  case killHosts = "kill-hosts"
  case lan, nat, address
}

struct NetworkOutcome {
  let what: String
  let seen: String
  /// What should not have happened.
  let faults: [String]

  /// - Parameter demands: each with the fault to report if it does not hold.
  init(_ what: String, _ seen: String, demands: [(holds: Bool, fault: String)] = []) {
    (self.what, self.seen) = (what, seen)
    faults = demands.filter { !$0.holds }.map(\.fault)
  }

  var row: String { "| \(what) | \(seen) | \(faults.isEmpty ? "yes" : "**no**: " + faults.joined(separator: "; ")) |" }

  static func table(_ outcomes: [NetworkOutcome]) -> String {
    (["| what | seen | right |", "|---|---|---|"] + outcomes.map(\.row)).joined(separator: "\n")
  }
}
