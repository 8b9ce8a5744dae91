import ArgumentParser
import Glibc
import MeshLab

struct CrowdCommand: ParsableCommand {
  enum Part: String, CaseIterable, ExpressibleByArgument { case door, bridge, flood }

  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "crowd",
    abstract:
      "A door's CPU time per packet beside HAProxy, a crowd on one bridge, and players beside flooding clients.",
    discussion: "Players and rAthena's servers are fakes. Needs root, because other users may not read a node's memory."
  )

  /// More would need more than the 28,000 local ports that Linux has by default.
  private static let playerLimit: Int = 8_000

  @Option(help: "The folder with mesh-node, mesh-ctl and mesh-standin.") var binaries: String
  @Option(help: "The folder into which Debian's haproxy was unpacked.") var peers: String
  @Option(help: "Players on the bridge.") var players: Int = 5_000
  @Option(help: "The length of each measurement, in seconds.") var seconds: Double = 30
  @Option(help: "Run one part only.") var only: Part?
  @Flag(help: "Print JSON.") var json: Bool = false

  func validate() throws {
    guard (1...CrowdCommand.playerLimit).contains(players) else {
      throw ValidationError("--players is a number from 1 to \(CrowdCommand.playerLimit)")
    }
    guard (2...3_600).contains(seconds) else { throw ValidationError("--seconds is a number from 2 to 3600") }
    guard !runs(.door) || access(peers + "/usr/sbin/haproxy", X_OK) == 0 else {
      throw ValidationError("\(peers) has no usr/sbin/haproxy; use --only bridge to do without")
    }
  }

  func run() throws {
    try raiseFileLimit()
    BenchInterrupt.watch()
    var rows: [BenchRow] = []
    if runs(.door) { rows += try DoorCost(binaries: binaries, peers: peers, seconds: seconds).rows() }
    if runs(.bridge) { rows += try BridgeCapacity(binaries: binaries, players: players, seconds: seconds).rows() }
    if runs(.flood) { rows += try ClientFlood(binaries: binaries, seconds: seconds).rows() }
    try BenchOutput.print(rows, json: json)
  }

  private func runs(_ part: Part) -> Bool { only == nil || only == part }

  /// Child processes inherit the limit.
  private func raiseFileLimit() throws(LabError) {
    let (resource, needed) = (__rlimit_resource_t(RLIMIT_NOFILE.rawValue), rlim_t(max(players, 4_000) + 1_000))
    var limit = rlimit()
    getrlimit(resource, &limit)
    limit.rlim_cur = limit.rlim_max
    guard limit.rlim_max >= needed, setrlimit(resource, &limit) == 0 else {
      throw LabError("the crowd needs \(needed) open files, and `ulimit -Hn` allows \(limit.rlim_max)")
    }
  }
}
