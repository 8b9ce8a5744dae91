/// What stands at home beside the bridge: a char-server and all that it needs.
protocol LabHome: AnyObject {
  /// rAthena's root, for all hosts.
  var root: String { get }
  /// Players start on the first one.
  var towns: [String] { get }
  /// As `mesh-ctl world build --shards` takes it; each of `towns` is a shard of its own.
  var shards: String { get }
  /// Where clients find the char-server: the char door, at 127.0.0.1.
  var doorPort: UInt16 { get }
  /// Until all map-servers have loaded, in seconds.
  var loadingLimit: Double { get }
  /// Of the node that is the bridge.
  var bridgeSettings: [String] { get }
  /// How players of `mesh-standin` get in; each run of them has a number from 1.
  func loginOptions(run: Int) -> [String]
  func startCharServer() throws(LabError)
  /// Of all characters together, as the char-server has it.
  func savedZeny() throws(LabError) -> Int
  /// As a crash does.
  func killCharServer()
  func stop()
}

/// The stand-ins of rAthena: no database, no scripts, a world of four small towns.
package final class StandInHome: LabHome {
  /// First account of the players; the stand-in takes any.
  private static let firstAccount = 2_000_000

  package let root: String
  let towns: [String] = LabPlay.maps
  let shards = "per-map"
  let loadingLimit = 30.0
  private let folder: String
  private let program: String
  let doorPort: UInt16
  private let port: UInt16
  private var charServer: LabProcess?

  /// - Parameter port: of the char-server; the next one is the door's.
  package init(folder: String, binaries: String, port: UInt16) throws(LabError) {
    self.folder = folder
    program = binaries + "/mesh-standin"
    root = folder + "/rathena"
    self.port = port
    doorPort = port + 1
    let options = LabPlay.maps.flatMap { ["--map", $0] }
    try LabCommand.demand([program, "install", root] + options, folder: folder)
    try startCharServer()
  }

  var bridgeSettings: [String] { ["bridge.char_server=127.0.0.1:\(port)"] }

  func loginOptions(run: Int) -> [String] { ["--account", "\(StandInHome.firstAccount + 1_000 * run)"] }

  func startCharServer() throws(LabError) {
    charServer = try LabProcess(
      name: "char-server", executable: program,
      arguments: ["char-server", "--port", "\(port)", "--data", folder + "/characters"],
      logPath: folder + "/char-server.log")
  }

  /// The last line about a character counts.
  func savedZeny() -> Int {
    var zeny: [Double: Int] = [:]
    for line in LabFiles.text(folder + "/characters").split(separator: "\n") {
      guard let character = LabPlay.number("character", in: line), let amount = LabPlay.number("zeny", in: line) else {
        continue
      }
      zeny[character] = Int(amount)
    }
    return zeny.values.reduce(0, +)
  }

  func killCharServer() { charServer?.kill() }
  package func stop() { killCharServer() }
}
